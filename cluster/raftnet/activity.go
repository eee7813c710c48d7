package raftnet

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/wakeup"
)

// activity reports that there may be something to send to followers. The zero value is ready for use.
type activity struct {
	mu      sync.Mutex
	count   uint64
	stored  uint64 // index of the last entry that was stored
	changed wakeup.Signal
}

// Wake ends the pause of idle pipelines. It must be called after entries were applied.
func (t *Transport) Wake() {
	t.activity.mu.Lock()
	defer t.activity.mu.Unlock()
	t.activity.signal()
}

// signal wakes the pipelines. The lock is held.
func (a *activity) signal() {
	a.count++
	a.changed.Broadcast()
}

// wait returns after the next signal since there were seen signals, or after a time. It returns the number of signals. It
// does not wait if an entry after last was stored: Raft learns of it a moment later.
func (a *activity) wait(seen, last uint64, limit time.Duration) uint64 {
	a.mu.Lock()
	if a.count != seen || a.stored > last {
		defer a.mu.Unlock()
		return a.count
	}
	changed := a.changed.Next()
	a.mu.Unlock()
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-changed:
	case <-timer.C:
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.count
}

// Log returns the log of this node, which wakes idle pipelines when entries are stored.
func (t *Transport) Log(log raft.LogStore) raft.LogStore { return wakingLog{log, &t.activity} }

type wakingLog struct {
	raft.LogStore
	activity *activity
}

// IsMonotonic implements raft.MonotonicLogStore.
func (l wakingLog) IsMonotonic() bool {
	log, ok := l.LogStore.(raft.MonotonicLogStore)
	return ok && log.IsMonotonic()
}

// StoreLogs implements raft.LogStore.
func (l wakingLog) StoreLogs(logs []*raft.Log) error {
	err := l.LogStore.StoreLogs(logs)
	l.activity.mu.Lock()
	defer l.activity.mu.Unlock()
	if err == nil && len(logs) > 0 {
		l.activity.stored = logs[len(logs)-1].Index
	}
	l.activity.signal()
	return err
}
