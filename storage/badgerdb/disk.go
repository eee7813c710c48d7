package badgerdb

import (
	"fmt"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// Free returns the free bytes on the disk of the directory and their share of its size. Badger
// ends the process if the disk is full, so callers must reject writes long before.
func (d *DB) Free() (free uint64, fraction float64, err error) {
	available, total, err := measure(d.dir)
	if err != nil {
		return 0, 0, err
	}
	if total == 0 {
		return 0, 0, fmt.Errorf("badgerdb: free space: the file system reports no blocks")
	}
	return uint64(available), float64(available) / float64(total), nil
}

func measure(dir string) (free, total int64, err error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, 0, fmt.Errorf("badgerdb: free space: %w", err)
	}
	return int64(s.Bavail) * int64(s.Bsize), int64(s.Blocks) * int64(s.Bsize), nil //nolint:unconvert // Bsize differs between systems
}

// checkRoom returns ENOSPC unless the disk under the directory of a generation has room for that many
// bytes and a small margin.
func checkRoom(dir string, bytes int64) error {
	free, total, err := measure(dir)
	if err != nil || total == 0 || free >= bytes+min(64<<20, total/64) {
		return err
	}
	return fmt.Errorf("badgerdb: the state does not fit on the disk under %s; free space or use another disk: %w", filepath.Dir(dir), unix.ENOSPC)
}

// loadBudget keeps a load from filling the disk. Badger writes tables in the background, so the free
// space alone does not show whether the versions that it has received will fit.
type loadBudget struct {
	gen *generation
	// sent are the running totals after each write to Badger, from the last that is known to be on disk.
	sent []loadTotal
}

type loadTotal struct{ versions, bytes int64 }

// spend returns ENOSPC unless more versions fit on the disk.
func (b *loadBudget) spend(versions, bytes int64) error {
	last := b.sent[len(b.sent)-1]
	last = loadTotal{last.versions + versions, last.bytes + bytes}
	b.sent = append(b.sent, last)
	if checkRoom(b.gen.dir, last.bytes-b.sent[0].bytes) == nil {
		return nil
	}
	var stored int64
	for _, t := range b.gen.db.Tables() {
		stored += int64(t.KeyCount)
	}
	for len(b.sent) > 1 && b.sent[1].versions <= stored {
		b.sent = b.sent[1:]
	}
	return checkRoom(b.gen.dir, last.bytes-b.sent[0].bytes)
}

// awaitThaw waits in a system call while the file system is frozen. Badger writes to mapped files, and would wait in a
// page fault instead. Go cannot preempt such a goroutine, so the next garbage collection would stop the whole process.
func (d *DB) awaitThaw() {
	_, _ = unix.Write(int(d.lock.Fd()), nil) // writes nothing
}
