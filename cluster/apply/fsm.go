// Package apply drives the state machine with committed log entries. It presents the machine to Raft, and publishes
// how far its state has come.
package apply

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/storage"
)

// The steps from a committed entry to its publication.
var (
	pointMachine       = failpoint.New("apply.machine")
	pointConfiguration = failpoint.New("apply.configuration")
	pointWatermark     = failpoint.New("apply.publish")
)

// Options configure an FSM.
type Options struct {
	Machine   machine.Machine
	Watermark *Watermark
	Clock     *clock.Clock
	Repeats   *snapshot.Repeats
	Watchdog  *Watchdog
	// Installed counts the states that Raft installs.
	Installed *atomic.Uint64
	// Applied is called after entries were applied.
	Applied func()
	// LimitReplay, if set, is called with the time that the machine needed for some entries.
	LimitReplay func(took time.Duration) error
	// Fatal stops the node. Raft has no way to report that an entry could not be
	// applied, so nothing may be applied after the first such error.
	Fatal func(error)
}

// FSM is the machine as Raft sees it. Raft calls it from one goroutine, and Install from another.
type FSM struct {
	Options

	mu      sync.Mutex // held while the machine changes; guards what follows
	stopped error
	// ahead is true from a successful Install until Restore. Entries that arrive meanwhile were queued
	// before the install, which would have overwritten their effects.
	ahead bool
}

var errReplaced = errors.New("cluster: the state was replaced before the entry was applied")

// NewFSM returns an FSM that drives a machine.
func NewFSM(o Options) *FSM { return &FSM{Options: o} }

var (
	_ raft.BatchingFSM = (*FSM)(nil)
	_ snapshot.State   = (*describer)(nil)
)

// ApplyBatch applies entries and publishes them. The response of a command entry is Replies, or
// an error: then its outcome is unknown.
func (a *FSM) ApplyBatch(logs []*raft.Log) []any {
	a.mu.Lock()
	defer a.mu.Unlock()
	var replies []machine.Replies
	err := a.stopped
	if err == nil && a.ahead {
		err = errReplaced
	}

	if err == nil {
		if replies, err = a.apply(logs); err != nil {
			err = fmt.Errorf("cluster: apply entries %d to %d: %w", logs[0].Index, logs[len(logs)-1].Index, err)
			a.stopped = err
			a.Fatal(err)
		}
	}

	responses := make([]any, len(logs))
	for i := range responses {
		responses[i] = err
		if err == nil {
			responses[i] = replies[i]
		}
	}

	return responses
}

func (a *FSM) apply(logs []*raft.Log) ([]machine.Replies, error) {
	entries := make([]machine.Entry, len(logs))
	for i, l := range logs {
		entries[i] = machine.Entry{Index: l.Index, Term: l.Term}
		if l.Type == raft.LogConfiguration {
			entries[i].Configuration = l.Data
			if err := pointConfiguration.Hit(); err != nil {
				return nil, err
			}
		} else {
			entries[i].Data = l.Data
		}
	}

	if err := pointMachine.Hit(); err != nil {
		return nil, err
	}

	replies, err := a.run(entries)
	if err := errors.Join(err, pointWatermark.Hit()); err != nil {
		return nil, err
	}

	if len(replies) != len(entries) {
		return nil, fmt.Errorf("%d entries have %d replies", len(entries), len(replies))
	}

	p := a.Machine.Position()
	a.Watermark.Set(p)
	a.Clock.Observe(p.Time)
	a.Repeats.Progress()
	a.Applied()
	return replies, nil
}

// run passes entries to the machine, under the watchdog.
func (a *FSM) run(entries []machine.Entry) ([]machine.Replies, error) {
	a.Watchdog.begin(a.Machine, entries[0].Index, entries[len(entries)-1].Index)
	defer a.Watchdog.end()

	begin := time.Now()
	replies, err := a.Machine.Apply(entries)
	if err != nil || a.LimitReplay == nil {
		return replies, err
	}
	return replies, a.LimitReplay(time.Since(begin))
}

// Apply implements raft.FSM. Raft calls ApplyBatch instead.
func (a *FSM) Apply(l *raft.Log) any { return a.ApplyBatch([]*raft.Log{l})[0] }

// Snapshot does nothing: the state on disk is the snapshot.
func (a *FSM) Snapshot() (raft.FSMSnapshot, error) { return free{}, nil }

// Install replaces the state by one from another node while that arrives. Raft calls Restore only
// after the last byte, so the state would have to be stored once more until then. An error leaves
// the old state in place, and Raft reports it to the sender.
func (a *FSM) Install(state io.Reader, meta *raft.SnapshotMeta) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.stopped != nil {
		return a.stopped
	}
	at := machine.Position{
		Index: meta.Index, Term: meta.Term,
		Configuration: raft.EncodeConfiguration(meta.Configuration), ConfigurationIndex: meta.ConfigurationIndex,
	}
	if err := a.Machine.Restore(state, at); err != nil {
		return fmt.Errorf("cluster: restore the state at index %d: %w", at.Index, err)
	}
	a.ahead = true
	return nil
}

// Restore completes an Install.
func (a *FSM) Restore(io.ReadCloser) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.ahead {
		return errors.New("cluster: no state was installed")
	}
	a.ahead = false
	a.Watermark.Set(a.Machine.Position())
	a.Installed.Add(1)
	if err := a.Repeats.Installed(time.Now()); err != nil {
		a.stopped = err
		a.Fatal(err)
	}
	return nil
}

// free is a snapshot that needs no work.
type free struct{}

func (free) Persist(sink raft.SnapshotSink) error { return sink.Close() }
func (free) Release()                             {}

// SnapshotState returns a machine and its engine as the snapshot store sees them.
func SnapshotState(m machine.Machine, e storage.Engine) snapshot.State { return describer{m, e} }

type describer struct {
	machine machine.Machine
	engine  storage.Engine
}

func (d describer) Describe() (*raft.SnapshotMeta, error) { return describe(d.machine.Position()) }

func (d describer) Pin() (snapshot.Pinned, error) {
	s, err := d.engine.Snapshot(d.engine.Published())
	if err != nil {
		return nil, err
	}
	return pinned{s, d.machine}, nil
}

// pinned keeps the engine from dropping the volatile rows of a revision.
type pinned struct {
	storage.Snapshot
	machine machine.Machine
}

func (s pinned) Export(ctx context.Context, w io.Writer) (*raft.SnapshotMeta, error) {
	p, err := s.machine.Export(ctx, w, s.Revision())
	if err != nil {
		return nil, err
	}
	return describe(p)
}

func describe(p machine.Position) (*raft.SnapshotMeta, error) {
	configuration, err := DecodeConfiguration(p.Configuration)
	if err != nil {
		return nil, err
	}
	return &raft.SnapshotMeta{
		Index: p.Index, Term: p.Term,
		Configuration: configuration, ConfigurationIndex: p.ConfigurationIndex,
	}, nil
}

// DecodeConfiguration decodes the configuration that a machine stores; an empty one if there is
// none. The library panics on bytes that it did not write itself.
func DecodeConfiguration(b []byte) (c raft.Configuration, err error) {
	if len(b) == 0 {
		return c, nil
	}
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("cluster: the stored configuration cannot be read: %v", p)
		}
	}()
	return raft.DecodeConfiguration(b), nil
}
