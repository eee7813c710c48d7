package blobfs

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/buffer"
)

// DirName is the folder of the chunks in a data directory.
const DirName = "files"

// leftoverAge is the age at which a temporary file counts as left by a crash.
const leftoverAge = time.Hour

// Dir is a Store on one disk. A chunk is a file in one of 256 folders, which are created when they are needed.
type Dir struct {
	path string
	// synced reports for each folder whether its name is known to be durable.
	synced [256]atomic.Bool
}

// NewDir returns the store in a folder, whose parent must exist. It does not touch the disk.
func NewDir(path string) *Dir { return &Dir{path: path} }

func (d *Dir) folder(first byte) string { return filepath.Join(d.path, fmt.Sprintf("%02x", first)) }

// File returns the path of a chunk.
func (d *Dir) File(id ChunkID) string { return filepath.Join(d.folder(id.Part[0]), id.String()) }

// Name implements Store.
func (*Dir) Name() string { return Local }

// Room implements Store. The limits of a disk are the caller's concern.
func (*Dir) Room(int64) error { return nil }

// Put implements Store. It replaces an existing chunk atomically.
func (d *Dir) Put(_ context.Context, id ChunkID, chunk []byte) error {
	err := d.write(id, chunk)
	if errors.Is(err, fs.ErrNotExist) { // the folder was removed while the process ran
		d.synced[id.Part[0]].Store(false)
		err = d.write(id, chunk)
	}
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w: %w", ErrNoRoom, err)
	}
	return err
}

func (d *Dir) write(id ChunkID, chunk []byte) error {
	if synced := &d.synced[id.Part[0]]; !synced.Load() {
		if err := os.MkdirAll(d.folder(id.Part[0]), 0o700); err != nil {
			return err
		}
		if err := errors.Join(atomicfile.SyncDir(d.path), atomicfile.SyncDir(filepath.Dir(d.path))); err != nil {
			return err
		}
		synced.Store(true)
	}
	err := atomicfile.Write(d.File(id), chunk, 0o600)
	if err == nil && len(chunk) > ChunkSize {
		evict(d.File(id))
	}
	return err
}

// Get implements Store.
func (d *Dir) Get(_ context.Context, id ChunkID) ([]byte, error) {
	chunk, err := readFile(d.File(id))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, ErrMissing
	case errors.Is(err, syscall.EIO), err == nil && !Valid(id, chunk):
		return nil, ErrDamaged
	}
	return chunk, err
}

// readFile reads at most one byte more than the largest chunk.
func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // nothing was written
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	b := buffer.Get(int(min(info.Size(), ChunkSize+Overhead+1)))
	_, err = io.ReadFull(f, b)
	return b, err
}

// Has reports whether the file of a chunk exists. It does not read it.
func (d *Dir) Has(id ChunkID) bool {
	_, err := os.Stat(d.File(id))
	return err == nil
}

// Delete implements Store. It does not sync: a chunk that returns after a crash is still unreferenced.
func (d *Dir) Delete(_ context.Context, part Part) error {
	for n := range part.Chunks() {
		if err := os.Remove(d.File(ChunkID{part.ID, n})); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// List implements Lister. It also removes the temporary files that crashes have left.
func (d *Dir) List(ctx context.Context, fn func(id ChunkID, written time.Time) error) error {
	for first := range len(d.synced) {
		folder := d.folder(byte(first))
		entries, err := os.ReadDir(folder)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for _, e := range entries {
			info, gone := e.Info()
			if gone != nil {
				continue
			}
			if id, ok := ParseChunkID(e.Name()); ok {
				if err := fn(id, info.ModTime()); err != nil {
					return err
				}
			} else if strings.HasSuffix(e.Name(), ".tmp") && time.Since(info.ModTime()) > leftoverAge {
				_ = os.Remove(filepath.Join(folder, e.Name())) // the next listing tries again
			}
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}
