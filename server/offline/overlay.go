package offline

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/storage/badgerdb"
)

// withOverlay calls use with a temporary data directory, because opening an engine or a log changes its files. The
// directory has copies of the entries that match the patterns, and an engine that must be opened with Options.Still.
// The node cannot start meanwhile.
func withOverlay(data string, patterns []string, use func(dir string) error) (err error) {
	var unlock func() error
	dir, err := temporary(data, func(dir string) (err error) {
		if unlock, err = badgerdb.Overlay(datadir.Engine(data), datadir.Engine(dir)); err != nil {
			return err
		}
		if err := copyMatches(os.DirFS(data), patterns, dir); err != nil {
			return errors.Join(err, unlock())
		}
		return nil
	})
	if err != nil {
		return err
	}

	defer func() { err = errors.Join(err, os.RemoveAll(dir), unlock()) }()
	return use(dir)
}

// copyMatches copies the content behind links too, so that no write to the copy reaches the original.
func copyMatches(from fs.FS, patterns []string, to string) error {
	copyEntry := func(name string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() {
			return os.Mkdir(filepath.Join(to, name), 0o700)
		}
		return copyFile(from, name, filepath.Join(to, name))
	}

	for _, pattern := range patterns {
		names, _ := fs.Glob(from, pattern) // the patterns are valid
		for _, name := range names {
			if err := fs.WalkDir(from, name, copyEntry); err != nil {
				return err
			}
		}
	}
	return nil
}

func copyFile(from fs.FS, name, to string) error {
	in, err := from.Open(name)
	if err != nil {
		return err
	}

	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return errors.Join(err, in.Close())
	}

	_, err = io.Copy(out, in)
	return errors.Join(err, out.Close(), in.Close())
}
