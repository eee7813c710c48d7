// Package disk watches the free space under a data directory, and keeps a reserve of it.
//
// The engine maps its files: a full disk kills the process and keeps it from starting again. So
// growth is rejected long before that. Commands that revoke rights or free space must still be
// accepted, and the engine must be able to write: for these there is the reserve, a file that is
// shortened when the disk fills up nevertheless. When the reserve is used up, nothing is written.
package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/bytesize"
	"github.com/weir-store/weir/internal/failpoint"
)

// ReserveFile is the file in the data directory that occupies the reserve.
const ReserveFile = "reserve"

// Limits define when a disk counts as full.
type Limits struct {
	// MinBytes and MinShare, from 0 to 1, are the free space below which growth is rejected; a
	// negative value disables one. MinBytes is at most a quarter of the disk.
	MinBytes int64
	MinShare float64
	// Reserve is the size of the reserve in bytes, at most a sixteenth of the disk; there is none
	// if it is not positive.
	Reserve int64
}

// Weight is the space that a command needs.
type Weight uint8

const (
	// Growth adds to what is stored.
	Growth Weight = iota
	// Relief revokes rights or frees space, or is a necessary write of the store itself, such as the
	// traces of reads.
	Relief
)

// Level is how full a disk is.
type Level uint8

const (
	// Roomy accepts everything.
	Roomy Level = iota
	// Full accepts relief only.
	Full
	// Exhausted accepts nothing: the rest is for the engine.
	Exhausted
)

func (l Level) String() string { return [...]string{"roomy", "full", "exhausted"}[l] }

// Space is the result of a measurement, in bytes.
type Space struct {
	Level Level `json:"level"`
	// Free does not include the reserve.
	Free  int64 `json:"free"`
	Total int64 `json:"total"`
	// Needed is the free space that growth must leave.
	Needed int64 `json:"needed"`
	// Reserve is the current size of the reserve; 0 if it is used up.
	Reserve int64 `json:"reserve"`
}

// Guard reports when a disk has too little free space. It is safe for concurrent use.
type Guard struct {
	dir    string
	limits Limits
	// measured is a copy of space for callers that must not wait for a hanging disk.
	measured atomic.Pointer[Space]

	mu    sync.Mutex // guards all below, and the file of the reserve
	space Space
}

// Watch returns the guard of the disk under dir. It has not measured yet.
func Watch(dir string, l Limits) *Guard { return &Guard{dir: dir, limits: l} }

// pointLook makes the disk appear broken.
var pointLook = failpoint.New("disk.look")

// Measure measures the free space. It returns an error if it cannot, not if the disk is full.
func (g *Guard) Measure() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.measure()
}

// Keep measures, and restores the reserve when there is room for it.
func (g *Guard) Keep() error {
	if err := g.Measure(); err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	wanted := min(g.limits.Reserve, g.space.Total/16)
	if s := g.space; !g.enabled() || s.Reserve >= wanted || s.Free-(wanted-s.Reserve) < s.Needed+s.Needed/8 {
		return nil
	}
	if err := g.take(wanted); err != nil {
		return fmt.Errorf("disk: allocate the reserve: %w", err)
	}
	return g.measure()
}

// enabled reports whether any limit is set.
func (g *Guard) enabled() bool { return g.limits.MinBytes >= 0 || g.limits.MinShare >= 0 }

func (g *Guard) file() string { return filepath.Join(g.dir, ReserveFile) }

// ForSmallFiles measures the disk under any directory against the limits, and sets neither Level nor Reserve. Small files can use up the
// inodes long before the bytes, so Free is at most the share of free inodes times Total.
func (g *Guard) ForSmallFiles(dir string) (Space, error) {
	s, f, err := g.stat(dir)
	if f.Files > 0 { // some file systems have no limit
		s.Free = min(s.Free, int64(float64(f.Ffree)/float64(f.Files)*float64(s.Total)))
	}
	return s, err
}

func (g *Guard) stat(dir string) (s Space, f unix.Statfs_t, err error) {
	if err := cmp.Or(pointLook.Hit(), unix.Statfs(dir, &f)); err != nil {
		return s, f, fmt.Errorf("disk: measure the free space: %w", err)
	}
	s = Space{Free: int64(f.Bavail) * f.Bsize, Total: int64(f.Blocks) * f.Bsize}
	s.Needed = max(int64(g.limits.MinShare*float64(s.Total)), min(g.limits.MinBytes, s.Total/4), 0)
	return s, f, nil
}

func (g *Guard) measure() error {
	s, _, err := g.stat(g.dir)
	if err != nil {
		return err
	}
	if info, err := os.Stat(g.file()); err == nil {
		s.Reserve = info.Size()
	}
	if g.enabled() {
		s.Level = s.level(g.space.Level)
	}
	g.space = s
	g.measured.Store(&s)
	return nil
}

// level returns the level of the space. A full disk stays full until some more space is free.
func (s Space) level(before Level) Level {
	switch {
	case s.Reserve == 0 && s.Free < s.spare():
		return Exhausted
	case s.Free < s.Needed, before != Roomy && s.Free < s.Needed+s.Needed/16:
		return Full
	}
	return Roomy
}

// spare returns the space that the engine must always find: enough to write a memory table, less
// on a small disk.
func (s Space) spare() int64 { return min(64<<20, s.Total/64) }

// take allocates the reserve with zeros: other processes could use the space of a sparse file.
func (g *Guard) take(size int64) error {
	f, err := os.OpenFile(g.file(), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	err = unix.Fallocate(int(f.Fd()), 0, 0, size)
	if errors.Is(err, unix.EOPNOTSUPP) {
		_, err = f.Write(make([]byte, size))
	}
	if err = errors.Join(err, f.Close()); err != nil {
		err = errors.Join(err, os.Remove(g.file()))
	}
	return err
}

// Space returns what the last measurement found.
func (g *Guard) Space() Space {
	if s := g.measured.Load(); s != nil {
		return *s
	}
	return Space{}
}

// Check returns an error while nothing at all may be written.
func (g *Guard) Check() error { return g.CheckWeight(Relief) }

// CheckWeight returns an error if the last measurement found too little space for a command.
func (g *Guard) CheckWeight(w Weight) error {
	s := g.Space()
	if s.Level == Roomy || s.Level == Full && w == Relief {
		return nil
	}
	return fault.New(fault.StorageFull, "the disk of this node is nearly full: %s; %s", s, Remedy)
}

// Remedy is the fix in the faults for a full disk.
const Remedy = "ask an operator to free some space, or to lower --min-free-share and --min-free-bytes"

// ErrNoRoom reports that a node cannot receive a state.
var ErrNoRoom = errors.New("lacks disk space for a copy of the state")

// CheckCopy returns ErrNoRoom unless the disk of a node has room for a state of that many bytes,
// and a margin. The engine's tables can be a little larger than the stream of a state. The margin is
// less than Needed, so that a node of a cluster with full disks can be replaced by an equal one.
func (s Space) CheckCopy(node string, bytes int64) error {
	needed := bytes + bytes/16 + 4*s.spare()
	if s.Free >= needed || s.Total == 0 {
		return nil
	}
	return fmt.Errorf("node %s %w: %s are needed, and %s are free", node, ErrNoRoom, bytesize.Whole(needed), bytesize.Whole(s.Free))
}

// CheckWrite measures before a write that must succeed. If there is no room for it, it releases
// a part of the reserve: not earlier and not all at once, because the process that fills the
// disk would use that too. It returns ENOSPC for a write that could use the space that the
// engine needs.
func (g *Guard) CheckWrite() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	err := g.measure()
	for err == nil && g.space.Reserve > 0 && g.space.Free < 2*g.space.spare() {
		if err = g.give(2 * g.space.spare()); err == nil {
			err = g.measure()
		}
	}
	if err == nil && g.space.Level == Exhausted {
		err = fmt.Errorf("disk: the reserve is used up, and %s: %w", g.space, unix.ENOSPC)
	}
	return err
}

// give shortens the reserve.
func (g *Guard) give(size int64) (err error) {
	if size >= g.space.Reserve {
		err = os.Remove(g.file())
	} else {
		err = os.Truncate(g.file(), g.space.Reserve-size)
	}
	if err != nil {
		return fmt.Errorf("disk: release the reserve: %w", err)
	}
	return nil
}

func (s Space) String() string {
	return fmt.Sprintf("%s of %s are free, and growth leaves %s", bytesize.Whole(s.Free), bytesize.Whole(s.Total), bytesize.Whole(s.Needed))
}
