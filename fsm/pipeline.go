package fsm

import (
	"errors"
	"fmt"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/fsm/entry"
)

// run applies one command. The error means damage, or an operation that only a newer version
// knows: the node must stop. All other failures are part of the outcome.
func (m *Machine) run(b *state.Batch, c *entry.Command) (out entry.Outcome, err error) {
	defer func() {
		if p := recover(); p != nil {
			cause := panicError(p)
			b.Abandon()
			out, err = m.rejectDefect(b, c, cause)
		}
	}()
	tx := b.Begin(c.Time, c.Entropy)
	claim := m.claim(c)
	caller, f := m.caller(tx, c, claim)
	if f != nil {
		tx.Drop()
		r := &rejection{fault: f, policy: caller.ID != "", operation: c.Operation()}
		r.action, r.target, r.denied = claim.DeniedAction()
		return m.reject(b, c, caller, r)
	}
	otx := m.newTx(tx, c, caller)
	if out, done, err := m.replayed(b, otx, c); done || err != nil {
		tx.Drop()
		return out, err
	}
	if f := audit.CheckParentTrace(otx.View(), c.Trace.ParentID); f != nil {
		tx.Drop()
		return entry.Reject(b.Head().Revision, f)
	}
	outputs, refused, err := m.runItems(otx, c)
	if defect := (*Defect)(nil); errors.As(err, &defect) {
		tx.Drop()
		return m.rejectDefect(b, c, defect.Cause)
	}
	if err != nil {
		return entry.Outcome{}, err
	}
	if refused != nil {
		tx.Drop()
		return m.reject(b, c, caller, refused)
	}
	if len(otx.Records()) == 0 {
		if f := growth.CheckOverdraft(tx, tx.Time(), growth.AccountOf(&caller)); f != nil {
			tx.Drop()
			return entry.Reject(b.Head().Revision, f)
		}
	}
	if f := quota.Enforce(otx); f != nil { // before the audit entries, to which it may add
		tx.Drop()
		return entry.Reject(b.Head().Revision, f)
	}
	out = entry.Outcome{Revision: tx.Revision(), Outputs: outputs}
	if _, f := audit.Append(tx, caller, c.RequestID, c.Trace, otx.Records()); f != nil {
		tx.Drop()
		return entry.Reject(b.Head().Revision, f)
	}
	m.storeResult(otx, c, &out)
	if f := checkSize(tx, m.keyLimit(c), byteLimit(tx, c)); f != nil {
		tx.Drop()
		return entry.Reject(b.Head().Revision, f)
	}
	if !fitsEntry(b, tx) {
		tx.Drop()
		return postpone(b)
	}
	for _, g := range m.guards {
		if err := g(otx); err != nil {
			tx.Drop()
			if f, ok := fault.Of(err); ok {
				return entry.Reject(b.Head().Revision, f)
			}
			return m.rejectDefect(b, c, err)
		}
	}
	keep(tx, &caller)
	out.Exceeded = otx.Exceeded()
	return out, nil
}

// keep charges the writes of a transaction to its caller, and keeps them.
func keep(tx *state.Tx, caller *op.Caller) {
	if growth.SelfRegistered(tx, caller.Actor()) {
		_, written := tx.Writes()
		growth.Writes.ChargeAccount(tx, growth.AccountOf(caller), written)
	}
	tx.Keep()
}

// newTx returns the context in which the items of a command run.
func (m *Machine) newTx(tx *state.Tx, c *entry.Command, caller op.Caller) *op.Tx {
	otx := op.NewTx(tx, caller, m.sight, c.Trace, c.IfMatch)
	otx.Catalog, otx.Basis, otx.Concealed = m.catalog.At(tx.Head().Format), c.Basis, c.Concealed
	return otx
}

// caller authenticates the sender of a command as of its position in the log. A single public
// command may have no principal.
func (m *Machine) caller(tx *state.Tx, c *entry.Command, claim impersonation.Claim) (op.Caller, *fault.Fault) {
	if c.Actor == "" && c.Credential == "" && c.Impersonator == "" && !c.Batch && len(c.Items) == 1 {
		if o, ok := m.catalog.Lookup(c.Items[0].Op); ok && o.Open {
			return op.Caller{}, nil
		}
	}
	caller, f := impersonation.Authenticate(tx, claim, tx.Time())
	caller.ByFileLink = c.ByFileLink
	return caller, f
}

// claim returns the credentials of a command.
func (m *Machine) claim(c *entry.Command) impersonation.Claim {
	o, ok := m.catalog.Lookup(c.Operation())
	return impersonation.Claim{
		Claim:         apikey.Claim{Principal: c.Actor, Credential: c.Credential, Rotation: c.Rotation, Host: c.Impersonator, Ongoing: ok && o.Intake != nil},
		Impersonation: c.Impersonation, Apart: ok && o.IgnoresImpersonation,
	}
}

// rejection is the reason why a command was rejected, with the action it attempted.
type rejection struct {
	fault *fault.Fault
	// policy is true if the caller lacked a permission, which is recorded in the audit trail.
	policy bool
	// overBudget is true if the command has exceeded its budget of work.
	overBudget bool
	// operation is the name of the rejected item.
	operation string
	action    string
	target    op.Target
	denied    *op.Decision
	metadata  []fault.Member
}

// runItems runs the items in order in one transaction. An item may refer to the outputs of
// earlier ones.
func (m *Machine) runItems(tx *op.Tx, c *entry.Command) ([][]byte, *rejection, error) {
	outputs := make([][]byte, 0, len(c.Items))
	for i := range c.Items {
		out, refused, err := m.runCharged(tx, c, i, outputs)
		if f := tx.CheckMaskCost(); f != nil {
			return nil, &rejection{fault: f}, nil
		}
		if tx.Outdated {
			return nil, &rejection{fault: op.OutdatedBasis()}, nil
		}
		if err != nil {
			return nil, nil, err
		}
		if refused != nil {
			refused.operation = c.Items[i].Op
			if c.Batch {
				refused.fault = refused.fault.With("index", int64(i))
			}
			return nil, refused, nil
		}
		outputs = append(outputs, out)
	}
	return outputs, nil, nil
}

// runItem decodes, authorizes and runs one operation.
func (m *Machine) runItem(tx *op.Tx, item *entry.Item, earlier [][]byte) ([]byte, *rejection, error) {
	o, ok := m.catalog.Lookup(item.Op)
	if !ok || item.Schema > o.Schema {
		return nil, nil, fmt.Errorf("this version does not know operation %s, schema %d", item.Op, item.Schema)
	}
	if o.Since > 1 {
		if f := system.CheckLevel(tx, o.Name, o.Since); f != nil {
			return nil, &rejection{fault: f}, nil
		}
	}
	if f := system.CheckMaintenance(tx, o, &tx.Caller, tx.Time()); f != nil {
		return nil, &rejection{fault: f}, nil
	}
	if f := growth.AdmitCommand(tx, o); f != nil {
		return nil, &rejection{fault: f}, nil
	}
	if o.TakesContent && !tx.Concealed && objects.SealingOf(tx).On {
		return nil, &rejection{fault: keys.Outdated()}, nil // the receiving node had not learned of it yet
	}
	v, f := canon.Parse(item.Input)
	if f != nil && f.Code == fault.LimitExceeded {
		return nil, &rejection{fault: f}, nil // the input exceeded the limits when the node added its own members
	}
	if f != nil {
		return nil, nil, fmt.Errorf("the logged input of %s is damaged: %w", item.Op, f)
	}
	if v, f = op.Resolve(o, v, earlier, tx.Head().Format); f != nil {
		return nil, &rejection{fault: f}, nil
	}
	in, f := op.Load(o, v)
	if f != nil {
		return nil, &rejection{fault: f}, nil
	}
	decision := op.Authorize(o, *tx.View(), in)
	if f := decision.Fault(o.Need); f != nil {
		return nil, &rejection{fault: f, policy: true, action: o.Action, target: op.TargetOf(o, in), denied: decision}, nil
	}
	tx.SetOperation(o.Name)
	out, err := executeWithinOverdraft(tx, o, in, decision)
	if err != nil {
		f, ok := fault.Of(err)
		switch {
		case errors.Is(err, state.ErrLevel):
			return nil, nil, fmt.Errorf("%s: %w", item.Op, err)
		case !ok:
			return nil, nil, &Defect{Operation: item.Op, Cause: err}
		}
		var denied *op.AccessDenied
		if errors.As(err, &denied) {
			return nil, &rejection{fault: f, policy: true, action: denied.Action, target: denied.Target, denied: &denied.Decision, metadata: denied.Metadata}, nil
		}
		return nil, &rejection{fault: f, policy: f.Code == fault.PermissionDenied, action: o.Action, target: op.TargetOf(o, in), denied: decision}, nil
	}
	raw, err := op.Marshal(out)
	if err != nil {
		return nil, nil, &Defect{Operation: item.Op, Cause: err}
	}
	return raw, nil, nil
}

// execute runs an authorized operation. Operations that require a cluster permission need a
// recently authenticated session.
func execute(tx *op.Tx, o *op.Operation, in any, decision *op.Decision) (any, error) {
	if !o.IgnoresImpersonation {
		if err := session.StepUpPermitted(tx.View(), decision); err != nil {
			return nil, err
		}
	}
	return op.Execute(o, tx, in)
}

// reject records a policy rejection in the audit trail, unless the caller has no principal.
func (m *Machine) reject(b *state.Batch, c *entry.Command, caller op.Caller, r *rejection) (entry.Outcome, error) {
	if !r.policy || caller.ID == "" {
		return entry.Reject(b.Head().Revision, r.fault)
	}
	tx := b.Begin(c.Time, c.Entropy)
	if f := growth.CheckOverdraft(tx, tx.Time(), growth.AccountOf(&caller)); f != nil {
		tx.Drop()
		return entry.Reject(b.Head().Revision, f) // in place of the denial, so that the trail still has each denial that a caller saw
	}
	record := audit.DeniedRecord(r.action, r.operation, r.target, r.denied)
	record.Metadata = append(record.Metadata, r.metadata...)
	if _, f := audit.Append(tx, caller, c.RequestID, c.Trace, []op.Record{record}); f != nil {
		tx.Drop()
		return entry.Reject(b.Head().Revision, f)
	}
	revision := tx.Revision()
	keep(tx, &caller)
	return entry.Reject(revision, r.fault)
}

// checkAudited is the guard that every change has an entry in the audit trail.
func checkAudited(tx *op.Tx) error {
	if tx.AuditedChanges() > 0 && len(tx.Records()) == 0 {
		return errors.New("fsm: history changed without an audit entry")
	}
	return nil
}
