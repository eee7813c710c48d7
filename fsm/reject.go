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

// rejection is the error of a stage that refuses a command, without an audit entry.
type rejection struct {
	fault *fault.Fault
	// overBudget is true if the command has exceeded its budget of work.
	overBudget bool
}

func (r *rejection) Error() string { return r.fault.Error() }

// denial is the error of a stage for a caller that lacks a permission, with the action that it attempted.
type denial struct {
	fault *fault.Fault
	// operation is the name of the denied item.
	operation string
	action    string
	target    op.Target
	decision  *op.Decision
	metadata  []fault.Member
}

func (d *denial) Error() string { return d.fault.Error() }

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
		return entry.Reject(revision, cause.fault)
	case *denial:
		return e.recordDenial(cause)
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

// recordDenial adds a denial to the audit trail, in a transaction of its own, unless the caller has no principal.
func (e *execution) recordDenial(d *denial) (entry.Outcome, error) {
	c, caller := e.command, &e.tx.Caller
	if caller.ID == "" {
		return e.reject(refusal(d.fault))
	}
	tx := e.batch.Begin(c.Time, c.Entropy)
	if f := growth.CheckOverdraft(tx, tx.Time(), growth.AccountOf(caller)); f != nil {
		return e.reject(refusal(f)) // in place of the denial, so that the trail still has each denial that a caller saw
	}
	record := audit.DeniedRecord(d.action, d.operation, d.target, d.decision)
	record.Metadata = append(record.Metadata, d.metadata...)
	if _, f := audit.Append(tx, *caller, c.RequestID, c.Trace, []op.Record{record}); f != nil {
		return e.reject(refusal(f))
	}
	revision := tx.Revision()
	keep(tx, caller)
	return entry.Reject(revision, d.fault)
}

// postpone returns the outcome of a command for which its entry has no room. Whether a command is allowed does not depend on the
// others in its entry, so it can be retried.
func postpone(b *state.Batch) (entry.Outcome, error) {
	out, err := entry.Reject(b.Head().Revision, fault.New(fault.HandlerTimeout, "too many concurrent changes; the call was not applied"))
	out.Postponed = true
	return out, err
}
