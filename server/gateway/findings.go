package gateway

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
)

// The findings of a command are computed twice at most: in a rehearsal if the call is strict, and for the reply. Both look at
// the state after the whole call, so a batch can create a guard in several steps.

// checkStrict refuses a command with strict: true that would have findings. It leaves all other refusals to the log.
func (w *write) checkStrict(ctx context.Context) error {
	if !slices.ContainsFunc(w.command.prepared, op.IsStrict) {
		return nil
	}

	if err := w.gateway.config.Log.Confirm(ctx); err != nil {
		return err
	}

	trial := *w.command // its basis must not reach the log
	round := &op.Rehearsal{Earlier: w.rehearsals.basis, Texts: trial.texts}
	var refusal error
	round.Succeeded = func(tx *op.Tx, outputs [][]byte) {
		if fsm.Happened(round.View, &trial.entry, round.View.Time) {
			return // the call is a repeat, and gets its first result
		}

		after := *round.View
		after.View = tx
		after.Now = tx
		refusal = trial.strictRefusal(&after, outputs)
	}

	if _, err := w.rehearsals.rehearseOnce(ctx, &trial, fsm.Rehearse, round); err != nil {
		return err
	}

	return refusal
}

// strictRefusal returns the error for the first strict operation that has findings, or nil.
func (c *command) strictRefusal(v *op.View, outputs [][]byte) error {
	for i, o := range c.ops {
		if !op.IsStrict(c.prepared[i]) || !v.Catalog.Examines(o) {
			continue
		}

		found, err := op.FindingsOf(v, o, c.logged[i], outputs[:i+1])
		if err != nil {
			return err
		}

		if len(found) == 0 {
			continue
		}

		f := op.RefusedAsStrict(found)
		if c.entry.Batch {
			f = f.With("index", int64(i))
		}

		return f
	}

	return nil
}

// addFindings adds the findings to the results of an applied command. If it cannot compute them, it adds one that reports this:
// an error would suggest that nothing has changed.
func (b *replyBuilder) addFindings(ctx context.Context, call *op.Call, c *command, out *entry.Outcome, results []op.JSON) error {
	if !slices.ContainsFunc(c.ops, b.catalog.Examines) {
		return nil
	}

	found, failure := b.findings(ctx, call, c, out)
	for i, o := range c.ops {
		if !b.catalog.Examines(o) {
			continue
		}

		if failure != nil {
			found[i] = []op.GuardFinding{unexamined(failure)}
		}

		var err error
		if results[i], err = op.WithFindings(o, results[i], found[i]); err != nil {
			return err
		}
	}

	return nil
}

// findings returns a list for each operation of a command, also with an error.
func (b *replyBuilder) findings(ctx context.Context, call *op.Call, c *command, out *entry.Outcome) (found [][]op.GuardFinding, err error) {
	found = make([][]op.GuardFinding, len(c.ops))
	if err := b.log.WaitRevision(ctx, out.Revision); err != nil {
		return found, err
	}

	err = b.states.read(ctx, func(s *openState) (err error) {
		defer state.Guard(&err)

		turn := s.compute(ctx, call, &c.caller)
		defer turn.end()

		v := b.view(turn, s, call, &c.caller)
		for i, o := range c.ops {
			if !b.catalog.Examines(o) {
				continue
			}

			if found[i], err = op.FindingsOf(v, o, c.logged[i], out.Outputs[:i+1]); err != nil {
				return err
			}
		}

		return nil
	})

	return found, err
}

func unexamined(cause error) op.GuardFinding {
	code := fault.InternalOf(cause).Code

	return op.GuardFinding{
		Code:   "not-examined",
		Detail: "the call has succeeded, but the node could not look for findings (" + string(code) + ")",
		Fix:    "repeat the call with the same idempotency key",
	}
}
