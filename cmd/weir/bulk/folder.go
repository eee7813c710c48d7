package bulk

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/internal/atomicfile"
)

// filesFolder is the part of a folder with the bytes of files.
const filesFolder = "files"

const manifestFile = "manifest.json"

// folder is the output of weir user export. Only its owner can open it, and it has a temporary name until it is complete.
type folder struct {
	path, temporary string
	// existed is set if path was an empty folder. That one is filled, since it may be a mount point or the folder of a shell.
	existed bool
	// lines has the open files by kind.
	lines map[string]*lineFile
}

type lineFile struct {
	file   *os.File
	buffer *bufio.Writer
}

// newFolder starts a folder that finish moves to a path.
func newFolder(path string) (*folder, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	if err := checkFree(path); err != nil {
		return nil, err
	}
	parent := filepath.Dir(path)
	if _, err := os.Lstat(path); err == nil {
		parent = path
	}
	temporary, err := os.MkdirTemp(parent, ".user-export-")
	if err != nil {
		return nil, &failure.UsageError{Key: "--to", Problem: "can't be created: " + errors.Unwrap(err).Error(), Fix: "name a new folder in one that you can write to"}
	}
	f := &folder{path: path, temporary: temporary, existed: parent == path, lines: map[string]*lineFile{}}
	if err := os.Mkdir(f.pathOf(filesFolder), 0o700); err != nil {
		f.discard()
		return nil, err
	}
	return f, nil
}

// checkFree returns an error if a path is taken by anything but an empty folder.
func checkFree(path string) error {
	info, err := os.Lstat(path)
	if err != nil { // it is missing, or creating the folder fails with the cause
		return nil
	}
	if entries, err := os.ReadDir(path); err == nil && info.IsDir() && len(entries) == 0 {
		return nil
	}
	return &failure.UsageError{Key: "--to", Problem: "exists, and is not an empty folder", Fix: "name a new folder"}
}

// pathOf returns the path of a name with slashes in the folder.
func (f *folder) pathOf(name string) string {
	return filepath.Join(f.temporary, filepath.FromSlash(name))
}

// kindForm matches the kinds that can name a file.
var kindForm = regexp.MustCompile(`^[a-z][a-z0-9_]{0,63}$`)

// addLine adds a record to the file of its kind.
func (f *folder) addLine(kind string, record []byte) error {
	l := f.lines[kind]
	if l == nil {
		if !kindForm.MatchString(kind) {
			return fmt.Errorf("the server sent %.60q as the kind of a record", kind)
		}
		file, err := os.OpenFile(f.pathOf(kind+".jsonl"), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if err != nil {
			return err
		}
		l = &lineFile{file, bufio.NewWriter(file)}
		f.lines[kind] = l
	}
	if _, err := l.buffer.Write(record); err != nil {
		return err
	}
	return l.buffer.WriteByte('\n')
}

// finish writes the manifest, and gives the folder its name.
func (f *folder) finish(ctx context.Context, manifest any) error {
	for _, l := range f.lines {
		if err := errors.Join(l.buffer.Flush(), l.file.Sync(), l.file.Close()); err != nil {
			return err
		}
	}
	err := local.Replace(ctx, f.pathOf(manifestFile), func(_ context.Context, w io.Writer) error {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		return encoder.Encode(manifest)
	})
	if err != nil {
		return err
	}
	if f.existed {
		return f.moveEntries()
	}
	if err := checkFree(f.path); err != nil {
		return err
	}
	if err := os.Rename(f.temporary, f.path); err != nil {
		return err
	}
	return atomicfile.SyncDir(filepath.Dir(f.path))
}

// moveEntries moves the content into the existing folder, and the manifest last.
func (f *folder) moveEntries() error {
	names := []string{filesFolder}
	for kind := range f.lines {
		names = append(names, kind+".jsonl")
	}
	for _, name := range append(names, manifestFile) {
		if err := os.Rename(f.pathOf(name), filepath.Join(f.path, name)); err != nil {
			return err
		}
	}
	return atomicfile.SyncDir(f.path)
}

// discard removes the folder unless finish has moved it.
func (f *folder) discard() {
	for _, l := range f.lines {
		_ = l.file.Close() // finish may have closed it
	}
	_ = os.RemoveAll(f.temporary) // the cause of the failure is more useful than this error
}
