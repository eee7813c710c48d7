package fsm

import (
	"errors"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/fsm/entry"
)

// stages are the steps of a command, in order. The first error ends the command; see reject.
var stages = []func(*execution) error{
	(*execution).authenticate,
	(*execution).replay,
	(*execution).checkTrace,
	(*execution).runItems,
	(*execution).checkOverdraft,
	(*execution).enforceQuotas, // before the audit entries, to which it may add
	(*execution).appendAudit,
	(*execution).storeResult,
	(*execution).checkSize,
	(*execution).checkRoom,
	(*execution).checkAudited,
	(*execution).enforceRateLimits,
	(*execution).noteNotifications,
	(*execution).checkWrites,
}

// run applies one command. The error means damage, or an operation that only a newer version
// knows: the node must stop. All other failures are part of the outcome.
func (m *Machine) run(b *state.Batch, c *entry.Command) (out entry.Outcome, err error) {
	e := &execution{machine: m, batch: b, command: c}
	defer func() {
		if p := recover(); p != nil {
			out, err = e.reject(&Defect{Cause: panicError(p)})
		}
	}()
	e.begin(c.Time, c.Entropy)
	for _, stage := range stages {
		if err := stage(e); err != nil {
			return e.reject(err)
		}
	}
	keep(e.tx.Tx, &e.tx.Caller)
	e.outcome.Exceeded = e.tx.Exceeded()
	return e.outcome, nil
}

// execution is one command on its way through the stages.
type execution struct {
	machine *Machine
	batch   *state.Batch
	command *entry.Command
	tx      *op.Tx
	outcome entry.Outcome
	// references finds the values of $result in the outputs of the outcome.
	references op.Resolver
}

// begin starts the transaction, without a caller.
func (e *execution) begin(at state.Time, entropy []byte) {
	c := e.command
	e.tx = op.NewTx(e.batch.Begin(at, entropy), op.Caller{}, c.Trace, c.IfMatch)
	e.tx.Catalog, e.tx.Basis, e.tx.Concealed = e.machine.catalog.At(e.tx.Head().Format), c.Basis, c.Concealed
	e.tx.Views = c.Views
}

// authenticate sets the caller, as of the position of the command in the log. A single open command may have no principal.
func (e *execution) authenticate() error {
	c := e.command
	o, known := e.machine.catalog.Lookup(c.Operation())
	if c.Actor == "" && c.Credential == "" && c.Impersonator == "" && !c.Batch && len(c.Items) == 1 && known && o.Open {
		return nil
	}
	claim := claimOf(c, o)
	var f *fault.Fault
	e.tx.Caller, f = impersonation.Authenticate(e.tx.Tx, claim, e.tx.Time())
	e.tx.Caller.ByFileLink = c.ByFileLink
	if f == nil {
		return nil
	}
	d := &denial{operation: c.Operation()}
	d.action, d.target, d.decision = claim.DeniedAction()
	return &rejection{fault: f, denial: d}
}

// claimOf returns the credential of a command. o is its operation; nil for a batch.
func claimOf(c *entry.Command, o *op.Operation) impersonation.Claim {
	return impersonation.Claim{
		Claim:         apikey.Claim{Principal: c.Actor, Credential: c.Credential, Rotation: c.Rotation, Host: c.Impersonator, Ongoing: o != nil && o.Intake != nil},
		Impersonation: c.Impersonation, Apart: o != nil && o.IgnoresImpersonation,
	}
}

// CallerOf returns the caller that a command with a credential has in a state.
func CallerOf(v state.View, catalog *op.Catalog, c *entry.Command, now state.Time) (op.Caller, *fault.Fault) {
	o, _ := catalog.Lookup(c.Operation())
	caller, f := impersonation.Authenticate(v, claimOf(c, o), now)
	caller.ByFileLink = c.ByFileLink
	return caller, f
}

// checkTrace checks the audit entry that the caller names as the cause of the command.
func (e *execution) checkTrace() error {
	return refusal(audit.CheckParentTrace(e.tx.View(), e.command.Trace.ParentID))
}

// checkOverdraft refuses a command without audit records if its caller has overdrawn the budget of writes.
func (e *execution) checkOverdraft() error {
	if len(e.tx.Records()) > 0 {
		return nil
	}
	return refusal(growth.CheckOverdraft(e.tx.Tx, e.tx.Time(), growth.AccountOf(&e.tx.Caller)))
}

func (e *execution) enforceQuotas() error { return refusal(quota.Enforce(e.tx)) }

// appendAudit turns the audit records into entries of the trail.
func (e *execution) appendAudit() error {
	e.outcome.Revision = e.tx.Revision()
	_, f := audit.Append(e.tx.Tx, e.tx.Caller, e.command.RequestID, e.command.Trace, e.tx.Records())
	return refusal(f)
}

// checkAudited checks that every change has an entry in the audit trail.
func (e *execution) checkAudited() error {
	if e.tx.AuditedChanges() > 0 && len(e.tx.Records()) == 0 {
		return &Defect{Cause: errors.New("fsm: history changed without an audit entry")}
	}
	return nil
}

func (e *execution) enforceRateLimits() error { return faultOrDefect(ratelimit.Enforce(e.tx)) }

func (e *execution) noteNotifications() error { return faultOrDefect(notifications.NoteBuiltIns(e.tx)) }

func (e *execution) checkWrites() error { return faultOrDefect(compliance.CheckWrites(e.tx)) }

// keep charges the writes of a transaction to its caller, and keeps them.
func keep(tx *state.Tx, caller *op.Caller) {
	if growth.SelfRegistered(tx, caller.Actor()) {
		_, written := tx.Writes()
		growth.Writes.ChargeAccount(tx, growth.AccountOf(caller), written)
	}
	tx.Keep()
}
