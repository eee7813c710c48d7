package deadline

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
)

// Ops are the operations on deadlines.
var Ops = &op.Set{Noun: "deadline", Doc: "A deadline is a time at which a record changes its state."}

// MaxRun is the maximum number of deadlines in one call of Run.
const MaxRun = 500

// retryAfter is the time by which a deadline moves if its handler fails.
const retryAfter = state.Hour

// RunInput contains deadlines that are due by the clock of the leader.
type RunInput struct {
	Keys []Key `json:"keys" op:"required,max=500" doc:"the deadlines, at most 500"`
}

// Failure is a deadline whose handler failed.
type Failure struct {
	Kind  string `json:"kind" doc:"the kind of the deadline"`
	ID    string `json:"id" doc:"the record"`
	Error string `json:"error" doc:"the error of the handler"`
}

// RunResult is the result of Run.
type RunResult struct {
	Failed []Failure `json:"failed,omitempty" doc:"the deadlines that were moved one hour ahead"`
	Left   int       `json:"left,omitempty" doc:"the number of deadlines at the end of the input for which the command had no room"`
}

// Run calls the handlers of the deadlines that are due at the time of the log. The others stay.
var Run = op.NewCommand(Ops, op.Spec[RunInput, RunResult]{
	Name:    "run",
	Since:   feature.Deadlines,
	Summary: "Process deadlines that are due.",
	Access:  op.Internal("expire"),
	Example: RunInput{Keys: []Key{{At: sample.Time, Kind: "membership", ID: "mem_01890a5d0c1e7000a000000000000007"}}},
	Undo:    op.Final("the time has passed"),
}, func(tx *op.Tx, in RunInput) (out RunResult, _ error) {
	for i, k := range in.Keys {
		if i > 0 && !state.HasRoom(tx) {
			out.Left = len(in.Keys) - i
			break
		}
		state.Charge(tx, state.RecordWork)
		if err := run(tx, k); err != nil {
			Set(tx, k.Kind, k.ID, tx.Time()+retryAfter)
			out.Failed = append(out.Failed, Failure{Kind: k.Kind, ID: k.ID, Error: err.Error()})
		}
	}
	return out, nil
})

// run processes a deadline, unless it was moved or removed after the leader read it.
func run(tx *op.Tx, k Key) error {
	d, _ := tx.Catalog.Deadline(k.Kind)
	stored, isSet := table.Get(tx, primary(k.Kind, k.ID))
	if isSet {
		k = *stored
	}
	if d.Handle == nil || k.At > tx.Time() || !isSet && d.Index == nil {
		return nil
	}
	Set(tx, k.Kind, k.ID, 0) // first, so that the handler can set the next one
	tx.SetOperation("deadline.run")
	return tx.Attempt(func() error { return d.Handle(tx, k.ID) })
}
