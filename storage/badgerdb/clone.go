package badgerdb

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

// Clone copies the tables of the engine in dir to another directory, which can then be changed
// independently. It copies files, if possible with the file system's copy-on-write, and never
// links them, because Badger truncates a table before it removes it. It fails if the engine is
// open, because its tables change. After a crash, the clone lacks the writes that were only in
// memory, like the engine itself.
func Clone(dir, to string) (err error) {
	number, err := readPointer(dir)
	if err != nil {
		return err
	}
	if number == 0 {
		return fmt.Errorf("badgerdb: no engine in %s: %w", dir, os.ErrNotExist)
	}

	release, err := lockExisting(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, release()) }()

	return cloneFiles(dir, to, duplicate)
}

// Overlay is Clone with symbolic links to the tables, so it needs little time and space. Open the result only with
// Options.Still and only to read: a compaction would truncate the tables in dir, which stays locked until release.
func Overlay(dir, to string) (release func() error, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, err
	}
	if release, err = lockExisting(dir); err != nil {
		return nil, err
	}

	if err := cloneFiles(dir, to, os.Symlink); err != nil {
		return nil, errors.Join(err, release())
	}
	return release, nil
}

// lockExisting locks a directory without creating a file in it. An open engine always has the file.
func lockExisting(dir string) (release func() error, err error) {
	if _, err := os.Stat(filepath.Join(dir, lockName)); errors.Is(err, os.ErrNotExist) {
		return func() error { return nil }, nil
	}

	lock, err := lockDir(dir)
	if err != nil {
		return nil, err
	}
	return func() error { return unlock(lock) }, nil
}

// cloneFiles clones the current generation, if there is one.
func cloneFiles(dir, to string, cloneTable func(from, to string) error) error {
	number, err := readPointer(dir)
	if err != nil {
		return err
	}
	if number == 0 {
		return checkNoTables(dir)
	}

	from, generation := generationDir(dir, number), generationDir(to, number)
	if err := os.MkdirAll(generation, 0o700); err != nil {
		return fmt.Errorf("badgerdb: clone: %w", err)
	}
	files, err := os.ReadDir(from)
	if err != nil {
		return fmt.Errorf("badgerdb: clone: %w", err)
	}
	for _, f := range files {
		switch filepath.Ext(f.Name()) {
		case ".mem", ".vlog": // the engine does not use them
		case ".sst":
			err = cloneTable(filepath.Join(from, f.Name()), filepath.Join(generation, f.Name()))
		default:
			err = duplicate(filepath.Join(from, f.Name()), filepath.Join(generation, f.Name()))
		}
		if err != nil {
			return err
		}
	}
	return writePointer(to, number)
}

func duplicate(from, to string) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return fmt.Errorf("badgerdb: clone: %w", err)
	}
	defer func() { err = errors.Join(err, in.Close()) }()
	info, err := in.Stat()
	if err == nil {
		err = checkRoom(filepath.Dir(to), info.Size())
	}
	if err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return fmt.Errorf("badgerdb: clone: %w", err)
	}
	_, err = io.Copy(out, in)
	if err = errors.Join(err, out.Close()); err != nil {
		return fmt.Errorf("badgerdb: clone: %w", err)
	}
	return nil
}
