package cluster

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage"
)

const (
	// maintainEvery is how often a node maintains its disk, its log and its connections.
	maintainEvery = time.Second
	// hugeLog is the multiple of its limit from which on the log is cut although copies of
	// the state need it.
	hugeLog = 4
	// syncsPerElection is the number of syncs that an election waits for, one after another, plus one as a margin.
	syncsPerElection = 5
	// maxElection limits the election timeout on a slow disk. Requests for votes time out before it.
	maxElection = 15 * time.Second
)

var errRaftStopped = errors.New("cluster: raft stopped by itself; the node was removed, or the process must restart")

// maintenance keeps the disk, the log and the connections of a node in order.
type maintenance struct {
	group   *raftgroup.Group
	engine  storage.Engine
	raftLog *raftlog.Log
	pins    *raftlog.Pins
	disk    *disk.Guard
	removal *membership.Removal
	syncs   *health.Latency
	// review checks the open connections again.
	review func()
	took   func(Step, time.Duration)
	fatal  func(error)
	tuning Tuning
	log    *slog.Logger

	outside bool // whether the last check found that this node is not a member
	full    bool // whether the last check found a full disk
}

func (m *maintenance) run(ctx context.Context) {
	tick := time.Tick(maintainEvery)
	for sleep.Until(ctx, tick) {
		if err := m.disk.Measure(); err != nil {
			m.log.Error("failed to measure the free disk space", "error", err)
		}
		if e, ok := m.engine.(interface{ Err() error }); ok && e.Err() != nil {
			m.fatal(e.Err()) // a read found damage
		}
		if !m.group.Started() {
			continue
		}
		if now := m.removal.Outside(); now != m.outside {
			m.outside = now
			if now {
				m.log.Warn("this node was removed from its cluster; stop it and wipe its directory")
			}
		}
		m.adaptElection()
		m.checkDisk()
		m.limitLog(ctx)
		m.review()
		if m.group.Raft.State() == raft.Shutdown {
			m.fatal(errRaftStopped)
		}
	}
}

// adaptElection extends the election timeout on a slow disk. Otherwise each election would time out before its votes
// are stored.
func (m *maintenance) adaptElection() {
	config := m.group.Raft.ReloadableConfig()
	timeout := max(m.tuning.Election, min(syncsPerElection*m.syncs.Floor(), maxElection))
	if config.ElectionTimeout == timeout {
		return
	}

	config.ElectionTimeout = timeout
	if err := m.group.Raft.ReloadConfig(config); err != nil {
		m.log.Warn("failed to change the election timeout", "error", err)
	}
}

// checkDisk flushes the engine when the disk becomes full.
func (m *maintenance) checkDisk() {
	if err := m.disk.Keep(); err != nil {
		m.log.Error("failed to check the disk", "error", err)
	}
	full := m.disk.Space().Level != disk.Roomy
	if full && !m.full {
		m.flush() // memory tables need twice their size while they are written
	}
	m.full = full
}

// limitLog has Raft cut a log that is too long: where entries are large, the usual number of
// trailing entries can be gigabytes. Requests wait for a flush, so it flushes the engine only
// if that was not enough. A machine that changes little never fills a memory table.
func (m *maintenance) limitLog(ctx context.Context) {
	size := m.raftLog.Bytes()
	if size <= m.tuning.LogBytes {
		return
	}
	// A copy for another node must not make this one degraded.
	if space := m.disk.Space(); size > hugeLog*m.tuning.LogBytes || space.Free < space.Needed+m.tuning.LogBytes/2 {
		if _, held := m.pins.Oldest(); held {
			m.log.Warn("no room to keep the log for a copy of the state", "log_bytes", size, "free_bytes", space.Free)
		}
		m.pins.Drop()
	}
	trailing, err := m.trailing(size)
	if err != nil {
		m.fatal(err)
		return
	}
	if trailing == 0 {
		return
	}
	standard := m.group.Raft.ReloadableConfig()
	short := standard
	short.TrailingLogs = trailing
	if err := m.group.Raft.ReloadConfig(short); err != nil {
		m.log.Warn("failed to shorten the log", "error", err)
	}
	defer func() { _ = m.group.Raft.ReloadConfig(standard) }() // it was valid before
	err = m.cut(ctx)
	if m.raftLog.Bytes() > m.tuning.LogBytes && m.flush() {
		err = m.cut(ctx)
	}
	if err != nil {
		m.log.Warn("failed to cut the log", "error", err)
	}
}

// trailing returns how many entries fit into half of the log's limit; 0 if all of them are
// held for copies of the state.
func (m *maintenance) trailing(size int64) (uint64, error) {
	first, err := m.raftLog.FirstIndex()
	if err != nil {
		return 0, err
	}
	last, err := m.raftLog.LastIndex()
	if err != nil {
		return 0, err
	}
	if pinned, ok := m.pins.Oldest(); ok && pinned <= first {
		return 0, nil
	}
	each := max(size/int64(last-first+1), 1)
	return min(max(uint64(m.tuning.LogBytes/2/each), 64), m.tuning.TrailingLogs), nil
}

// flush has the engine write what it holds only in memory. It reports whether there was room
// for that and it succeeded.
func (m *maintenance) flush() bool {
	if m.disk.CheckWrite() != nil {
		return false
	}
	begin := time.Now()
	err := m.engine.Flush()
	if err != nil {
		m.fatal(err)
	} else if m.took != nil {
		m.took(EngineFlush, time.Since(begin))
	}
	return err == nil
}

// cut has Raft delete the entries that the engine has flushed.
func (m *maintenance) cut(ctx context.Context) error {
	if err := raftgroup.Await(ctx, m.group.Raft.Snapshot()); err != nil && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return err
	}
	return nil
}

// Cut describes the data of a node after its log was cut.
type Cut struct {
	// Durable is the newest revision that the engine has flushed.
	Durable uint64
	// First and Last are the entries that are still in the log, Bytes its size.
	First, Last uint64
	Bytes       int64
}

// CutLog flushes the engine and has Raft cut the log, whatever its size. The usual number of
// entries remains for nodes that were away.
func (n *Node) CutLog(ctx context.Context) (c Cut, err error) {
	if !n.maintenance.flush() {
		return c, fault.New(fault.StorageFull, "the disk has no room to flush the state")
	}
	if err := n.maintenance.cut(ctx); err != nil {
		return c, err
	}
	c.Durable, c.Bytes = n.engine.Durable(), n.raftLog.Bytes()
	if c.First, err = n.raftLog.FirstIndex(); err == nil {
		c.Last, err = n.raftLog.LastIndex()
	}
	return c, err
}
