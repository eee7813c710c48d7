package sim

import (
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/raftlog"
)

// disk contains the log and votes of a node that survive a crash. It implements raftlog.Store.
type disk struct {
	mu   sync.Mutex // guards all below
	logs map[uint64]*raft.Log
	low  uint64
	high uint64
	keys map[string][]byte
	nums map[string]uint64
	// synced is the end of the log that survives a crash. It is above high, unless the disk
	// loses synced entries.
	synced      uint64
	losesSynced bool
	// dead is set after the process of the node has ended.
	dead bool
	// slow returns the duration of the next sync, and whether the data survives a crash during
	// the sync.
	slow func() (wait time.Duration, kept bool)
}

var _ raftlog.Store = (*disk)(nil)

var errNoKey = errors.New("not found") // Raft compares this text

func newDisk() *disk {
	return &disk{logs: map[uint64]*raft.Log{}, keys: map[string][]byte{}, nums: map[string]uint64{}}
}

// crash ends the use of this disk and returns the one for the next process.
func (d *disk) crash() *disk {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.dead = true
	next := &disk{logs: maps.Clone(d.logs), low: d.low, high: d.high, keys: maps.Clone(d.keys), nums: maps.Clone(d.nums), synced: d.synced, losesSynced: d.losesSynced, slow: d.slow}
	if d.losesSynced && next.high > d.synced && next.high > 0 {
		next.remove(max(d.synced+1, next.low), next.high)
	}
	return next
}

// write applies a change after the disk has synced.
func (d *disk) write(change func()) error {
	d.mu.Lock()
	slow, dead := d.slow, d.dead
	d.mu.Unlock()
	wait, kept := time.Duration(0), false
	if slow != nil && !dead {
		wait, kept = slow()
	}
	if !kept && wait > 0 {
		time.Sleep(wait)
	}
	d.mu.Lock()
	change()
	d.mu.Unlock()
	if kept && wait > 0 {
		time.Sleep(wait)
	}
	return nil
}

// StoreLog implements raft.LogStore.
func (d *disk) StoreLog(l *raft.Log) error { return d.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore.
func (d *disk) StoreLogs(logs []*raft.Log) error {
	return d.write(func() {
		for _, l := range logs {
			d.logs[l.Index] = l
			if d.low == 0 {
				d.low = l.Index
			}
			d.high = max(d.high, l.Index)
		}
		if !d.losesSynced || d.high%liesFor == 0 {
			d.synced = d.high
		}
	})
}

// liesFor is the maximum number of entries that a disk with losesSynced loses.
const liesFor = 8

// DeleteRange implements raft.LogStore.
func (d *disk) DeleteRange(first, last uint64) error {
	return d.write(func() { d.remove(first, last) })
}

func (d *disk) remove(first, last uint64) {
	for i := max(first, d.low); i <= min(last, d.high); i++ {
		delete(d.logs, i)
	}
	switch {
	case len(d.logs) == 0:
		d.low, d.high = 0, 0
	case first <= d.low && last >= d.low:
		d.low = last + 1
	case last >= d.high && first <= d.high:
		d.high = first - 1
	}
	d.synced = min(d.synced, d.high)
}

// GetLog implements raft.LogStore.
func (d *disk) GetLog(index uint64, out *raft.Log) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	l, ok := d.logs[index]
	if !ok {
		return raft.ErrLogNotFound
	}
	*out = *l
	return nil
}

// FirstIndex implements raft.LogStore.
func (d *disk) FirstIndex() (uint64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.low, nil
}

// LastIndex implements raft.LogStore.
func (d *disk) LastIndex() (uint64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.high, nil
}

// Set implements raft.StableStore.
func (d *disk) Set(key, value []byte) error {
	return d.write(func() { d.keys[string(key)] = value })
}

// Get implements raft.StableStore.
func (d *disk) Get(key []byte) ([]byte, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if v, ok := d.keys[string(key)]; ok {
		return v, nil
	}
	return nil, errNoKey
}

// SetUint64 implements raft.StableStore.
func (d *disk) SetUint64(key []byte, value uint64) error {
	return d.write(func() { d.nums[string(key)] = value })
}

// GetUint64 implements raft.StableStore.
func (d *disk) GetUint64(key []byte) (uint64, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if v, ok := d.nums[string(key)]; ok {
		return v, nil
	}
	return 0, errNoKey
}

// Close keeps the content for the next process.
func (d *disk) Close() error { return nil }
