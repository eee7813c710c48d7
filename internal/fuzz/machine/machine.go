// Package machine runs the state machine for the comparison with the model of package fuzz.
package machine

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"

	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
)

// Start is the initial time: 2026-01-01T00:00:00Z.
const Start = state.Time(1767225600000000)

// Machine is the real state machine over an engine in memory and the cache of rows and decisions, with
// one command per log entry and its own clock and entropy.
type Machine struct {
	engine  storage.Engine
	fsm     *fsm.Machine
	Catalog *op.Catalog
	Now     state.Time
	index   uint64
	Keys    map[urn.ID]urn.ID
}

const rootKey urn.ID = "pat_01890a5d0c1e7000a000000000000002"

// New returns a machine with a founded cluster.
func New(catalog *op.Catalog) (*Machine, error) {
	m := &Machine{engine: rowcache.New(memdb.New(), 8<<20, key.Hot), Catalog: catalog, Now: Start, Keys: map[urn.ID]urn.ID{apikey.Root: rootKey}}
	var err error
	if m.fsm, err = fsm.New(m.engine, catalog); err != nil {
		return nil, err
	}
	_, f, err := m.run(op.System, apikey.Found.Operation, apikey.FoundInput{
		ClusterID: "01890a5d0c1e4000a000000000000000", Level: system.Level, KeyID: rootKey, Digest: Digest(0),
	})
	return m, Either(f, err)
}

// Either returns the error or, without one, the fault.
func Either(f *fault.Fault, err error) error {
	if err == nil && f != nil {
		return f
	}
	return err
}

// Digest returns the digest of a secret that is never used.
func Digest(n uint64) string {
	return hex.EncodeToString(binary.BigEndian.AppendUint64(make([]byte, 24), n))
}

// run applies one command. A fault is a regular result; an error means that the machine
// stopped or that the operation has a bug.
func (m *Machine) run(actor urn.ID, o *op.Operation, in any) ([]byte, *fault.Fault, error) {
	input, err := op.Marshal(in)
	if err != nil {
		return nil, nil, err
	}
	m.Now += 1000
	m.index++
	entropy := binary.BigEndian.AppendUint64(make([]byte, entry.EntropySize-8), m.index)
	outcomes, err := m.fsm.Apply(m.index, 1, &entry.Entry{Format: entry.Format, Commands: []entry.Command{{
		Items: []entry.Item{{Op: o.Name, Schema: o.Schema, Input: input}},
		Actor: actor, Credential: m.Keys[actor], Time: m.Now, Entropy: entropy,
	}}})
	if err != nil {
		return nil, nil, fmt.Errorf("%s stopped the machine: %w", o.Name, err)
	}
	f, err := outcomes[0].Fault()
	switch {
	case err != nil:
		return nil, nil, err
	case f == nil:
		return outcomes[0].Outputs[0], nil, nil
	case f.Code == fault.Internal:
		return nil, nil, fmt.Errorf("%s with %s failed because of a bug: %w", o.Name, input, f)
	}
	return nil, f, nil
}

// Call is a typed version of run.
func Call[In, Out any](m *Machine, actor urn.ID, c op.Command[In, Out], in In) (out Out, f *fault.Fault, err error) {
	raw, f, err := m.run(actor, c.Operation, in)
	if err == nil && f == nil {
		err = op.Unmarshal(raw, &out)
	}
	return out, f, err
}

// Revision returns the newest revision.
func (m *Machine) Revision() uint64 { return m.engine.Published() }

// Look opens a revision, which must exist. Like the reads of a view, it panics if the engine fails. Snapshots of the engine in memory
// need not be closed.
func (m *Machine) Look(revision uint64) state.View {
	s, err := m.engine.Snapshot(revision)
	if err != nil {
		panic(&state.EngineError{Err: err})
	}
	return state.NewView(s, m.Catalog.Wiring())
}

// lookAt is Look in the form that queries use.
func (m *Machine) lookAt(revision uint64, fn func(past state.View)) { fn(m.Look(revision)) }

// Ask runs a query on a view like a node, after authentication and with a decrypted cursor.
func Ask[In, Out any](m *Machine, who op.Caller, q op.Query[In, Out], in In, v, now state.View, at state.Time) (out Out, f *fault.Fault, err error) {
	view := op.View{View: v, Now: now, Caller: who, Time: m.Now, At: at, Authorizer: op.AuthorizerOf(now), Catalog: m.Catalog, AtRevision: m.lookAt}
	if f := op.Authorize(q.Operation, view, in).Fault(q.Need); f != nil {
		return out, f, nil
	}
	var traces []op.Record
	answer, err := q.Answer(op.NewView(view, &traces), in)
	if err != nil {
		f, ok := fault.Of(err)
		if !ok || f.Code == fault.Internal {
			return out, nil, fmt.Errorf("%s failed because of a bug: %w", q.Name, err)
		}
		return out, f, nil
	}
	if who, ok := answer.(review.ReaderPage); ok {
		answer = who.Page
	}
	return answer.(Out), nil, nil
}
