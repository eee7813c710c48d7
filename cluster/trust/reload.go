package trust

import (
	"crypto/tls"
	"io/fs"
	"os"
	"slices"
	"sync"
)

// Reloaded is a value that is read from files, and read again when they change. It is
// safe for concurrent use.
type Reloaded[T any] struct {
	read  func() (T, error)
	paths []string

	mu    sync.Mutex // guards what follows
	files []fs.FileInfo
	value T
	err   error
}

// Reload reads a value for the first time.
func Reload[T any](read func() (T, error), paths ...string) (*Reloaded[T], error) {
	r := &Reloaded[T]{read: read, paths: paths}
	_, err := r.Get()
	return r, err
}

// ReloadKeyPair reads a certificate and its private key, both in PEM.
func ReloadKeyPair(cert, key string) (*Reloaded[tls.Certificate], error) {
	return Reload(func() (tls.Certificate, error) { return tls.LoadX509KeyPair(cert, key) }, cert, key)
}

// Get returns the last value that could be read as a whole. The error reports why the
// files as they are now can't be used; the value is valid nevertheless.
func (r *Reloaded[T]) Get() (T, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	files := r.stat() // before the read: a later change is read again
	if r.err == nil && slices.EqualFunc(files, r.files, unchanged) {
		return r.value, nil
	}
	value, err := r.read()
	r.err = err
	if err == nil {
		r.value, r.files = value, files
	}
	return r.value, err
}

// stat returns what identifies the content of the files; nil for a missing one.
func (r *Reloaded[T]) stat() []fs.FileInfo {
	files := make([]fs.FileInfo, len(r.paths))
	for i, path := range r.paths {
		if info, err := os.Stat(path); err == nil {
			files[i] = info
		}
	}
	return files
}

// unchanged reports whether two looks at a path found the same file with the same
// content. A time alone does not identify it: copies may keep the time of their source.
func unchanged(a, b fs.FileInfo) bool {
	return a != nil && b != nil && os.SameFile(a, b) && a.ModTime().Equal(b.ModTime()) && a.Size() == b.Size()
}
