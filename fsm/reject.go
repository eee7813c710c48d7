package fsm

import (
	"errors"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/fsm/entry"
)

var (
	// errReplayed ends a command whose outcome is the stored one of an earlier command.
	errReplayed = errors.New("fsm: the command was applied earlier")
	// errNoRoom ends a command whose writes do not fit into its entry.
	errNoRoom = errors.New("fsm: the entry has no room for the command")
)

// rejection is the error of a stage that refuses a command.
type rejection struct {
	fault *fault.Fault
	// denial is set if the caller lacks a permission. Only such a rejection has an audit entry.
	denial *denial
	// overBudget is true if the command has exceeded its budget of work.
	overBudget bool
}

func (r *rejection) Error() string { return r.fault.Error() }

// denial is an action that a caller has attempted without permission.
type denial struct {
	// operation is the name of the denied item.
	operation string
	action    string
	target    op.Target
	decision  *op.Decision
	metadata  []fault.Member
}

// refusal returns the rejection for a fault, or nil for nil.
func refusal(f *fault.Fault) error {
	if f == nil {
		return nil
	}
	return &rejection{fault: f}
}

// faultOrDefect is refusal for the error of a check. An error that is not a fault means a bug.
func faultOrDefect(err error) error {
	if err == nil {
		return nil
	}
	if f, ok := fault.Of(err); ok {
		return refusal(f)
	}
	return &Defect{Cause: err}
}

// reject drops the changes of the command, and returns its outcome for the error of a stage. It returns any unknown error, which
// stops the node.
func (e *execution) reject(cause error) (entry.Outcome, error) {
	e.batch.Abandon()
	revision := e.batch.Head().Revision
	switch cause := cause.(type) { //nolint:errorlint // stages do not wrap them, but damage may wrap a fault
	case *rejection:
		if cause.denial != nil && e.tx.Caller.ID != "" {
			return e.recordDenial(cause)
		}
		return entry.Reject(revision, cause.fault)
	case *Defect:
		if e.machine.Defects != nil {
			e.machine.Defects(&Defect{Operation: e.command.Operation(), Cause: cause.Cause})
		}
		return entry.Reject(revision, fault.New(fault.Internal, "the operation failed because of a bug; nothing was changed"))
	}
	switch {
	case errors.Is(cause, errReplayed):
		return e.outcome, nil
	case errors.Is(cause, errNoRoom):
		return postpone(e.batch)
	}
	return entry.Outcome{}, cause
}

// recordDenial adds the denial of a rejection to the audit trail, in a transaction of its own.
func (e *execution) recordDenial(r *rejection) (entry.Outcome, error) {
	c, caller, d := e.command, &e.tx.Caller, r.denial
	tx := e.batch.Begin(c.Time, c.Entropy)
	if f := growth.CheckOverdraft(tx, tx.Time(), growth.AccountOf(caller)); f != nil {
		return e.reject(refusal(f)) // in place of the denial, so that the trail still has each denial that a caller saw
	}
	record := op.DeniedRecord(d.action, d.operation, d.target, d.decision)
	record.Metadata = append(record.Metadata, d.metadata...)
	if _, f := audit.Append(tx, *caller, c.RequestID, c.Trace, []op.Record{record}); f != nil {
		return e.reject(refusal(f))
	}
	revision := tx.Revision()
	keep(tx, caller)
	return entry.Reject(revision, r.fault)
}

// postpone returns the outcome of a command for which its entry has no room. Whether a command is allowed does not depend on the
// others in its entry, so it can be retried.
func postpone(b *state.Batch) (entry.Outcome, error) {
	out, err := entry.Reject(b.Head().Revision, fault.New(fault.HandlerTimeout, "too many concurrent changes; the call was not applied"))
	out.Postponed = true
	return out, err
}
