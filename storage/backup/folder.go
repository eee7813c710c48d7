package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/fileowner"
)

// Folder stores backups in a folder, which it creates on the first Put.
type Folder struct{ Path string }

var _ Depot = Folder{}

// String implements Depot.
func (f Folder) String() string { return f.Path }

// Put implements Depot. The file is durable when Put returns. Root writes it as the owner of the folder, because a
// node must read and expire manual backups too.
func (f Folder) Put(_ context.Context, name string, content []byte) error {
	return f.explain(fileowner.Create(f.Path, filepath.FromSlash(name), func() error { return f.put(name, content) }))
}

// explain adds the fix to an error that the setup of the folder has caused.
func (f Folder) explain(err error) error {
	switch {
	case errors.Is(err, syscall.EROFS):
		return fmt.Errorf("%w; mount a writable volume there, or add it to ReadWritePaths of the systemd unit", err)
	case errors.Is(err, fs.ErrPermission) && os.Geteuid() != 0:
		return fmt.Errorf("%w; all backups must belong to the user of the nodes; if that is user %d, run as root: "+
			"chown -R %[2]d %s/", err, os.Geteuid(), f.Path)
	}
	return err
}

func (f Folder) put(name string, content []byte) error {
	path := filepath.Join(f.Path, filepath.FromSlash(name))
	// Backups contain all data, so only the owner may read them.
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return fmt.Errorf("backup: %w", err)
	}
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("backup: %s: %w", name, cmp.Or(err, fs.ErrExist))
	}
	err := atomicfile.Write(path, content, 0o600)
	for dir := filepath.Dir(filepath.FromSlash(name)); err == nil && dir != "."; { // the folders may be new
		dir = filepath.Dir(dir)
		err = atomicfile.SyncDir(filepath.Join(f.Path, dir))
	}
	if err != nil {
		return fmt.Errorf("backup: write %s: %w", name, err)
	}
	return nil
}

// Delete implements Depot. It also removes the folder of the last file.
func (f Folder) Delete(_ context.Context, name string) error {
	path := filepath.Join(f.Path, filepath.FromSlash(name))
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("backup: %w", err)
	}
	if _, ok := parseKeyringFile(name); ok { // a crash may have left the same keys in a temporary file
		if err := atomicfile.RemoveLeftovers(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("backup: %w", err)
		}
	}
	if strings.Count(name, "/") == 1 { // a concurrent backup may be about to use a folder of chunks
		_ = os.Remove(filepath.Dir(path)) // fails unless it is empty
	}
	return nil
}

// Get implements Depot.
func (f Folder) Get(_ context.Context, name string) (io.ReadCloser, error) {
	file, err := os.Open(filepath.Join(f.Path, filepath.FromSlash(name)))
	if err != nil {
		return nil, fmt.Errorf("backup: %w", f.explain(err))
	}
	return file, nil
}

// Size implements Depot.
func (f Folder) Size(_ context.Context, name string) (int64, error) {
	info, err := os.Stat(filepath.Join(f.Path, filepath.FromSlash(name)))
	if err != nil {
		return 0, fmt.Errorf("backup: %w", err)
	}
	return info.Size(), nil
}

// List implements Depot.
func (f Folder) List(context.Context) ([]string, error) {
	entries, err := os.ReadDir(f.Path)
	if err != nil {
		return nil, fmt.Errorf("backup: %w", f.explain(err))
	}
	var names []string
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// Walk implements Depot.
func (f Folder) Walk(ctx context.Context, folder string, fn func(name string)) error {
	return fs.WalkDir(os.DirFS(f.Path), folder, func(name string, e fs.DirEntry, err error) error {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("backup: list %s: %w", f, err)
		}
		if err == nil && !e.IsDir() {
			fn(name)
		}
		return ctx.Err()
	})
}
