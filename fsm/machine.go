// Package fsm is the replicated state machine: it applies each log entry as one transaction.
// All operations run through the same pipeline, without clock, randomness or network.
package fsm

import (
	"errors"
	"fmt"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/results"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
)

// Machine applies log entries to an engine. Apply, Configure and Reload must be called from
// one goroutine. Apart from a copy of the head, all state is in the engine.
type Machine struct {
	engine  storage.Engine
	catalog *op.Catalog
	head    state.Head
	// expiry removes the stored results of idempotency keys, and seen contains the keys that have one.
	expiry results.Expiry
	seen   results.Filter
	// fresh contains, by revision, the outputs of this entry that repeats could only rebuild slowly.
	fresh map[uint64][][]byte
	// Defects is called for operations that fail because of a bug. Optional; it must be set
	// before the first entry.
	Defects func(*Defect)
	// Observer is optional, and must be set before the first entry.
	Observer Observer
}

// Observer follows the progress of Apply, for measurements that need a clock. It cannot affect an outcome.
type Observer interface {
	// Begin is called before each command of an entry, and with nil before the entry is written to the engine.
	Begin(c *entry.Command)
	// Row is called for each row that is read or written.
	Row()
}

// New returns a machine for the state in the engine. The catalog must have a wiring.
func New(engine storage.Engine, catalog *op.Catalog) (*Machine, error) {
	if catalog.Wiring() == nil {
		return nil, errors.New("fsm: the catalog has no wiring; use core.NewCatalog")
	}
	m := &Machine{engine: engine, catalog: catalog}
	if err := m.Reload(); err != nil {
		return nil, err
	}
	return m, nil
}

// Reload reads the head again after the engine's content was replaced.
func (m *Machine) Reload() error {
	head, err := HeadAt(m.engine, m.engine.Published())
	if err != nil {
		return err
	}
	m.head, m.expiry, m.seen = head, results.Expiry{}, results.Filter{}
	return nil
}

// HeadAt returns the head as of a revision; for 0 the head of an empty state.
func HeadAt(engine storage.Engine, revision uint64) (head state.Head, err error) {
	if revision == 0 {
		return state.Head{Format: state.FirstFormat}, nil
	}
	r, err := engine.Snapshot(revision)
	if err != nil {
		return head, fmt.Errorf("fsm: read the head at revision %d: %w", revision, err)
	}
	defer r.Close()
	defer state.Guard(&err)
	return state.LoadHead(state.NewView(r, nil))
}

// Head returns the head after the last applied entry.
func (m *Machine) Head() state.Head { return m.head }

// Apply applies the log entry at an index and returns the outcome of each command. It skips
// entries at or below the head's index. After an error, this replica is unreliable and the
// node must stop.
func (m *Machine) Apply(index, term uint64, e *entry.Entry) ([]entry.Outcome, error) {
	if index <= m.head.Index {
		return make([]entry.Outcome, len(e.Commands)), nil
	}
	outcomes := make([]entry.Outcome, len(e.Commands))
	m.fresh = map[uint64][][]byte{}
	err := m.commit(index, term, func(b *state.Batch) error {
		if m.Observer != nil {
			b.OnRow(m.Observer.Row)
		}
		m.seen.Load(b)
		for i := range e.Commands {
			m.begin(&e.Commands[i])
			out, err := m.runIfRoom(b, &e.Commands[i])
			if err != nil {
				return fmt.Errorf("fsm: entry %d, command %d: %w", index, i, err)
			}
			outcomes[i] = out
		}
		m.begin(nil)
		m.expiry.Remove(b, len(e.Commands))
		return nil
	})
	return outcomes, err
}

func (m *Machine) begin(c *entry.Command) {
	if m.Observer != nil {
		m.Observer.Begin(c)
	}
}

// Configure records a Raft configuration in Raft's encoding.
func (m *Machine) Configure(index, term uint64, encoded []byte) error {
	if index <= m.head.Index {
		return nil
	}
	return m.commit(index, term, func(b *state.Batch) error {
		b.SetConfiguration(index, encoded)
		return nil
	})
}

// commit runs fill over a batch, and writes its effects and the log position atomically.
func (m *Machine) commit(index, term uint64, fill func(b *state.Batch) error) (err error) {
	defer state.Guard(&err)
	var base storage.Reader
	if published := m.engine.Published(); published > 0 {
		snapshot, err := m.engine.Snapshot(published)
		if err != nil {
			return fmt.Errorf("fsm: open the newest revision: %w", err)
		}
		defer snapshot.Close()
		base = snapshot
	}
	b := state.NewBatch(base, m.head, m.catalog.Wiring()).WithPast(m.engine.Snapshot)
	defer b.Close()
	if err := fill(b); err != nil {
		return err
	}
	writes, head, err := b.Finish(index, term)
	if err != nil {
		return err
	}
	if err := m.engine.Apply(writes); err != nil {
		return fmt.Errorf("fsm: commit entry %d: %w", index, err)
	}
	m.head = head
	return nil
}
