package gateway

import (
	"cmp"
	"context"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
)

// The findings of a command are computed twice at most: in a rehearsal if the call is strict, and for the reply. Both
// look at the state after the whole call, so a batch can create a guard in several steps.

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
		defer state.Guard(&refusal) // the rehearsal would take a failed read for a defect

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

		found = slices.DeleteFunc(found, op.GuardFinding.IsNotice)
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

// addFindings adds the findings to the results of an applied command. If it cannot compute them, it adds one that
// reports this: an error would suggest that nothing has changed.
func (b *replyBuilder) addFindings(
	ctx context.Context, call *op.Call, c *command, out *entry.Outcome, results []op.JSON,
) error {
	examined := b.toExamine(ctx, call, c, out)
	if len(examined) == 0 {
		return nil
	}

	found, failure := b.findings(ctx, call, c, out, examined)
	for _, i := range examined {
		if failure != nil {
			found[i] = []op.GuardFinding{unexamined(failure)}
		}

		var err error
		if results[i], err = op.WithFindings(c.ops[i], results[i], found[i]); err != nil {
			return err
		}
	}

	return nil
}

// toExamine returns the indexes of the operations that may have findings. It does not wait for the command's revision.
func (b *replyBuilder) toExamine(ctx context.Context, call *op.Call, c *command, out *entry.Outcome) (examined []int) {
	for i, o := range c.ops {
		if !b.catalog.MayExamine(o, c.logged[i]) {
			continue
		}

		applied := op.Applied{
			OrgID: cmp.Or(c.caller.OrgID, call.Trace.OrgID), Input: c.logged[i], Output: out.Outputs[i],
			Earlier: out.Outputs[:i], Peek: func(fn func(v state.View)) { b.peek(ctx, fn) },
		}
		if b.catalog.MeetsPrecondition(o, applied) {
			examined = append(examined, i)
		}
	}

	return examined
}

// peek implements op.Applied.Peek. It ignores an error, which the examination then meets and reports.
func (b *replyBuilder) peek(ctx context.Context, fn func(v state.View)) {
	_ = b.states.read(ctx, func(s *openState) error {
		fn(s.view)
		return nil
	})
}

// findings returns a list for each operation of a command, also with an error. It examines those with some indexes.
func (b *replyBuilder) findings(
	ctx context.Context, call *op.Call, c *command, out *entry.Outcome, examined []int,
) (found [][]op.GuardFinding, err error) {
	found = make([][]op.GuardFinding, len(c.ops))
	if err := b.log.WaitRevision(ctx, out.Revision); err != nil {
		return found, err
	}

	err = b.states.read(ctx, func(s *openState) (err error) {
		turn := s.compute(ctx, call, &c.caller)
		defer turn.end()

		v := b.view(turn, s, call, &c.caller)
		for _, i := range examined {
			if found[i], err = op.FindingsOf(v, c.ops[i], c.logged[i], out.Outputs[:i+1]); err != nil {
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
