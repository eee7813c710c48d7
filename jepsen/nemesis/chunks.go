package nemesis

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
)

// maxFlips is the number of chunks that one fault damages.
const maxFlips = 500

// Chunks returns the paths of the chunks of files on the disk of a node.
func Chunks(disk string) []string { return onDisk(disk, "files/*/[0-9a-f]*") }

// onDisk returns the matches in the data directory, which is a folder of a small disk.
func onDisk(disk, pattern string) []string {
	plain, _ := filepath.Glob(filepath.Join(disk, pattern)) // the patterns are valid
	small, _ := filepath.Glob(filepath.Join(disk, "node", pattern))
	return slices.Concat(plain, small)
}

// replicated waits until all nodes have all chunks, so that a fault destroys at most one copy of each.
func (s *injector) replicated(ctx context.Context) error {
	limited, cancel := context.WithTimeout(ctx, recoveryTimeout)
	defer cancel()
	err := s.Means().Replicated(limited)
	if ctx.Err() == nil {
		return err
	}
	return errNotInjected
}

// emptyFiles removes the folder of the chunks of a running node.
func emptyFiles(ctx context.Context, s *injector) error {
	if err := s.replicated(ctx); err != nil {
		return err
	}
	i := s.randomNode()
	for _, folder := range onDisk(s.Means().Data(i), "files") {
		if err := os.RemoveAll(folder); err != nil && !errors.Is(err, fs.ErrExist) { // or the node has written a new chunk
			return err
		}
	}
	s.started(ctx, i)
	s.last(ctx)
	return nil
}

// flipBytes damages chunks of a running node. A repair replaces the file, so undoing the damage affects only the other chunks.
func flipBytes(ctx context.Context, s *injector) (err error) {
	if err := s.replicated(ctx); err != nil {
		return err
	}
	i := s.randomNode()
	chunks := Chunks(s.Means().Data(i))
	for _, k := range s.random.Perm(len(chunks))[:min(len(chunks), maxFlips)] {
		f, gone := os.OpenFile(chunks[k], os.O_RDWR, 0)
		if errors.Is(gone, fs.ErrNotExist) { // its upload has failed
			continue
		} else if gone != nil {
			return gone
		}
		at := s.random.Int64()
		defer func() { err = errors.Join(err, flip(f, at), f.Close()) }() //nolint:gocritic // the damage lasts until the fault ends
		if err := flip(f, at); err != nil {
			return err
		}
	}
	s.started(ctx, i)
	s.last(ctx)
	return nil
}

// flip inverts the byte at an offset, modulo the size of the file.
func flip(f *os.File, at int64) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	b := make([]byte, 1)
	at %= info.Size()
	if _, err = f.ReadAt(b, at); err == nil {
		_, err = f.WriteAt([]byte{^b[0]}, at)
	}
	return err
}
