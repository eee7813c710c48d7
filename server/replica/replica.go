// Package replica adapts the state machine to the cluster: it takes encoded log entries,
// returns outcomes, and keeps the position of the state in the log.
package replica

import (
	"context"
	"fmt"
	"io"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
)

// Replica implements machine.Machine.
type Replica struct {
	machine *fsm.Machine
	engine  storage.Engine
	// Took is called with the time to apply an entry, and the operation that all its commands
	// call, or Several. It may be nil, and must be set before the first entry.
	Took func(operation string, took time.Duration)
	// Ran is called with each command that was not postponed and the time that it took, after its entry was written. It must not keep
	// the command's strings, which are parts of the entry. The command has its CausedBy only on the node that proposed it. Ran may be
	// nil, and must be set before the first entry.
	Ran func(c *entry.Command, took time.Duration)

	meter  meter
	causes causes

	mu sync.RWMutex // guards the fields below
	// position is the position of the published state.
	position machine.Position
	// past are positions, by rising revision, at which the engine may become durable next.
	// Those below its durable revision are dropped.
	past []machine.Position
	// recent are the newest positions, without gaps, by rising index.
	recent []machine.Position
	// changed is closed and replaced when position moves.
	changed chan struct{}
}

// New returns a Replica of a state machine and its engine.
func New(machine *fsm.Machine, engine storage.Engine) *Replica {
	r := &Replica{machine: machine, engine: engine, changed: make(chan struct{})}
	machine.Observer = &r.meter
	r.publish(machine.Head())
	return r
}

// Apply implements machine.Machine.
func (r *Replica) Apply(entries []machine.Entry) ([]machine.Replies, error) {
	replies := make([]machine.Replies, len(entries))
	for i, e := range entries {
		var err error
		if e.Data == nil {
			err = r.machine.Configure(e.Index, e.Term, e.Configuration)
		} else {
			replies[i], err = r.apply(e)
		}
		if err != nil {
			return nil, err
		}
		r.meter.Row()
		r.publish(r.machine.Head())
	}
	return replies, nil
}

// Progress implements machine.Machine.
func (r *Replica) Progress() machine.Progress { return r.meter.progress() }

func (r *Replica) apply(e machine.Entry) (machine.Replies, error) {
	if e.Index <= r.machine.Head().Index {
		return nil, nil
	}

	commands, err := entry.Decode(e.Data)
	if err != nil {
		return nil, fmt.Errorf("replica: entry %d: %w", e.Index, err)
	}

	begin := time.Now()
	r.meter.start()
	outcomes, err := r.machine.Apply(e.Index, e.Term, commands)
	if err != nil {
		return nil, err
	}

	if r.Took != nil {
		r.Took(operationOf(commands), time.Since(begin))
	}

	measured := r.meter.finish(outcomes)
	replies := make(machine.Replies, len(measured))
	for i := range measured {
		replies[i] = &measured[i]
		c := &commands.Commands[i]
		r.causes.restore(c)
		if r.Ran != nil && !measured[i].Postponed {
			r.Ran(c, measured[i].took)
		}
	}

	return replies, nil
}

// Several replaces the operation of an entry whose commands differ.
const Several = "several"

// operationOf returns the operation that all commands of an entry call, or Several.
func operationOf(e *entry.Entry) string {
	if len(e.Commands) == 0 {
		return Several
	}
	operation := e.Commands[0].Operation()
	for i := range e.Commands[1:] {
		if e.Commands[i+1].Operation() != operation {
			return Several
		}
	}
	return strings.Clone(operation) // not a part of the entry, which metrics would keep in memory
}

// publish makes the position of a head visible.
func (r *Replica) publish(h state.Head) {
	p := machine.Position{
		Index: h.Index, Term: h.Term, Configuration: h.Configuration, ConfigurationIndex: h.ConfigurationIndex,
		Revision: h.Revision, Time: time.UnixMicro(int64(h.Time)).UTC(), Digest: h.Digest,
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.recent) >= 2*maxRecent {
		r.recent = slices.Clone(r.recent[maxRecent:])
	}
	r.recent = append(r.recent, p)
	if len(r.past) >= maxPast {
		r.past = r.dropPast(r.past)
	}
	r.past = append(r.past, p)
	r.position = p
	close(r.changed)
	r.changed = make(chan struct{})
}

// maxPast is the number of positions at which those below the durable revision are dropped.
const maxPast = 4096

// maxRecent is the minimum number of entries that PositionOf knows.
const maxRecent = 4096

// dropPast drops the positions that PositionAt does not need any more. If many remain, it
// drops every other one, because PositionAt may return an older position.
func (r *Replica) dropPast(past []machine.Position) []machine.Position {
	durable := r.engine.Durable()
	at := sort.Search(len(past), func(i int) bool { return past[i].Revision > durable })
	past = slices.Clone(past[max(at-1, 0):])
	if len(past) < maxPast/2 {
		return past
	}
	thin := past[:0]
	for i, p := range past {
		if i%2 == 0 {
			thin = append(thin, p)
		}
	}
	return thin
}

// Position implements machine.Machine.
func (r *Replica) Position() machine.Position {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.position
}

// PositionAt implements machine.Machine. It may return an earlier position than the exact
// one, never a later one.
func (r *Replica) PositionAt(revision uint64) (machine.Position, error) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	at := sort.Search(len(r.past), func(i int) bool { return r.past[i].Revision > revision })
	if at == 0 {
		return machine.Position{}, nil
	}
	return r.past[at-1], nil
}

// PositionOf implements machine.Machine.
func (r *Replica) PositionOf(index uint64) (machine.Position, bool) {
	r.mu.RLock()
	defer r.mu.RUnlock()
	at := sort.Search(len(r.recent), func(i int) bool { return r.recent[i].Index > index })
	if at == 0 {
		return machine.Position{}, false
	}
	return r.recent[at-1], true
}

// WaitRevision returns when the published state has reached a revision.
func (r *Replica) WaitRevision(ctx context.Context, revision uint64) error {
	for {
		r.mu.RLock()
		reached, changed := r.position.Revision >= revision, r.changed
		r.mu.RUnlock()
		if reached {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Export implements machine.Machine.
func (r *Replica) Export(ctx context.Context, w io.Writer, revision uint64) (machine.Position, error) {
	h, err := r.machine.ExportAt(ctx, w, revision)
	return machine.Position{
		Index: h.Index, Term: h.Term, Configuration: h.Configuration, ConfigurationIndex: h.ConfigurationIndex,
		Revision: h.Revision, Time: time.UnixMicro(int64(h.Time)).UTC(),
	}, err
}

// Restore implements machine.Machine.
func (r *Replica) Restore(in io.Reader, at machine.Position) error {
	err := r.machine.Restore(in, fsm.Position{
		Index: at.Index, Term: at.Term, Configuration: at.Configuration, ConfigurationIndex: at.ConfigurationIndex,
	})
	if err != nil {
		return err
	}
	r.mu.Lock()
	r.past, r.recent = nil, nil
	r.mu.Unlock()
	r.publish(r.machine.Head())
	return nil
}

// Pack implements machine.Machine.
func (r *Replica) Pack(commands []machine.Stamped) ([]byte, error) {
	e := entry.Entry{Format: entry.Format, Commands: make([]entry.Command, len(commands))}
	for i := range commands {
		s := &commands[i]
		c, err := entry.DecodeCommand(s.Command)
		if err != nil {
			return nil, err
		}
		c.Time, c.Entropy = state.Time(s.Time.UnixMicro()), s.Entropy[:]
		r.causes.keep(c)
		c.Queue, c.CausedBy = "", ""
		e.Commands[i] = *c
	}
	return entry.Encode(&e)
}
