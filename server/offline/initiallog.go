package offline

import (
	"context"
	"fmt"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
)

// initialLog applies internal commands one by one, before the new incarnation has a Raft
// log.
type initialLog struct {
	machine     *fsm.Machine
	catalog     *op.Catalog
	index, term uint64
	request     string
	now         func() time.Time
	// change is the handler of the command that declareChange adds.
	change func(tx *op.Tx)
}

// declareChange returns a command that only this log knows. No replica ever replays it.
func (l *initialLog) declareChange() *op.Set {
	set := &op.Set{Noun: "restore", Doc: "The steps of a restore."}
	op.NewCommand(set, op.Spec[op.Nothing, op.Nothing]{
		Name: "erase", Summary: "Repeat erasures from a newer backup.", Access: op.Internal("restore"), Undo: op.Final("the keys are gone"),
	}, func(tx *op.Tx, _ op.Nothing) (op.Nothing, error) {
		l.change(tx)
		return op.Nothing{}, nil
	})
	return set
}

// apply runs a function as a command.
func (l *initialLog) apply(ctx context.Context, change func(tx *op.Tx)) error {
	l.change = change
	_, err := l.Run(ctx, &op.Call{Op: "restore.erase", Input: op.JSON("{}")})
	return err
}

// Run implements op.Runner.
func (l *initialLog) Run(_ context.Context, call *op.Call) (*op.Reply, error) {
	o, known := l.catalog.Lookup(call.Op)
	if !known {
		return nil, fmt.Errorf("offline: unknown operation %s", call.Op)
	}
	l.index++
	outcomes, err := l.machine.Apply(l.index, l.term, &entry.Entry{Format: entry.Format, Commands: []entry.Command{{
		Actor: op.System, RequestID: l.request, Time: state.Time(l.now().UnixMicro()), Entropy: random(32),
		Items: []entry.Item{{Op: call.Op, Schema: o.Schema, Input: call.Input}},
	}}})
	if err != nil {
		return nil, err
	}
	if refused, err := outcomes[0].Fault(); err != nil {
		return nil, err
	} else if refused != nil {
		return nil, refused
	}
	return &op.Reply{Output: outcomes[0].Outputs[0], Revision: outcomes[0].Revision}, nil
}
