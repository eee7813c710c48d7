package temporal

import (
	"errors"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
)

// denial returns the error for a rollback that the caller may not make. The result stores the reason; see fault.Reason.
func denial(target op.Target, reason string) error {
	return &op.AccessDenied{Fault: fault.New(fault.RollbackDenied, "%s", reason), Action: "rollback", Target: target, Decision: op.Decision{Visible: true}}
}

// irreversible returns the reason why a change cannot be rolled back by any caller, and whether the
// entry records a change at all. It depends only on the entity and the operation, which callers
// cannot choose freely.
func (r *rollback) irreversible(e *chain.Entry, declared bool) (change bool, why error) {
	failed := func(text string) error { return fault.New(fault.RollbackFailed, "%s", text) }
	o, known := r.tx.Catalog.Lookup(e.Operation)

	switch {
	case e.Entity == audit.EntityAudit:
		return false, denial(op.Target{Entity: e.Entity, ID: e.ID}, trailIsFinal)
	case e.Outcome != chain.OK:
		return false, failed(onlyDenial)
	case known && o.Kind != op.KindCommand, audit.IsDryRun(e):
		return false, failed(onlyRead)
	case !known:
		return true, failed(unknownOperation)
	case !o.Undo.Reversible():
		return true, failed("what " + o.Name + " does cannot be taken back: " + o.Undo.Code())
	case o == unique.Delete.Operation && !feature.RollbackEffects.Enabled(r.tx):
		return true, failed("what " + o.Name + " does cannot be taken back: " + unique.NotReversible)
	case o == unique.Delete.Operation && r.in.Mode != Fields:
		return true, failed(needsFields)
	case !declared:
		return true, failed("nothing is known of how to bring back a " + e.Entity)
	}
	return true, nil
}

// checkRights returns an error unless the caller may roll back an entry, or with nil any change of an entity. Rules on its
// scope, and on the object that it shares, apply regardless of the reason for access.
func (r *rollback) checkRights(t target, e *chain.Entry) error {
	if r.permitted[t] {
		return nil
	}

	_, ways := t.entity.Rights(r.tx, t.id)
	d := t.decide(r.view, "rollback", ways)
	if !d.Allowed && r.contentOnly {
		if owner := t.asOrgOwner(r.view); owner.Visible {
			d = owner
		}
	}

	forAllEntries := d.Allowed
	if !d.Allowed && r.isOwnContentRollback(e) {
		if owner := t.asOrgOwner(r.view); owner.Allowed {
			d = owner
		}
	}
	if !d.Allowed && d.DeniedBy == "" {
		if merger := r.decideInMerge(t, e); merger.Allowed {
			d = merger
		}
	}
	if !d.Allowed && d.DeniedBy == "" {
		if author := r.decideAsAuthor(t, e); author.Allowed {
			d = author
		}
	}
	if !d.Allowed && d.DeniedBy == "" {
		if writer := r.decideAsWriter(t, e); writer.Allowed {
			d = writer
		}
	}
	asEditor := false
	if !d.Allowed && d.DeniedBy == "" {
		if editor := r.decideAsEditor(t, e); editor.Allowed || editor.Frozen || editor.DeniedBy != "" {
			d, asEditor = editor, true
		}
	}

	k, _ := t.outline(r.tx)
	for _, around := range [...]op.Target{op.Scope(k.ScopeID), op.Object(k.ObjectID)} {
		if !d.Allowed || around.ID == "" {
			continue
		}
		if err := r.tx.CheckRules("rollback", around); err != nil {
			d = decision(err)
		}
	}

	if d.Allowed {
		err := session.StepUpPermitted(r.tx.View(), &d)
		if err == nil && asEditor {
			return r.admitEdit(t, e)
		}
		if err == nil && forAllEntries && r.permitted != nil {
			r.permitted[t] = true
		}
		return err
	}
	if d.Frozen || d.Imported != nil {
		return &op.AccessDenied{Fault: d.Fault(op.None), Action: "rollback", Target: t.opTarget(), Decision: d}
	}

	if err := r.explainToAgent(t, &k, d); err != nil {
		return err
	}

	f := fault.New(fault.RollbackDenied, "%s", onlyVisible)
	if usedAllData(e) && !r.in.AllData && r.tx.Caller.Holds(op.WriteData) {
		f = fault.New(fault.RollbackDenied, "%s", needsAllData)
	}
	if d.DeniedBy != "" {
		f = fault.New(fault.RollbackDenied, "%s", deniedByRule).With("denied_by", string(d.DeniedBy))
	}
	return &op.AccessDenied{Fault: f, Action: "rollback", Target: t.opTarget(), Decision: d}
}

// asRollbackDenied replaces an access error of another layer by rollback-denied. The caller can see
// the entity, so nothing has to be hidden.
func (r *rollback) asRollbackDenied(err error) error {
	refused, ok := errors.AsType[*op.AccessDenied](err)
	if !ok || refused.Fault.Code == fault.HookRefused {
		return err
	}
	denied := *refused
	denied.Fault = fault.New(fault.RollbackDenied, "%s", lacksRight)
	switch rule := refused.Decision.DeniedBy; {
	case !feature.Effects.Enabled(r.tx):
	case rule != "" && refused.Decision.Visible:
		denied.Fault = fault.New(fault.RollbackDenied, "%s", effectDenied).With("denied_by", string(rule)).With("action", refused.Action)
	case refused.IsRedaction():
		denied.Fault = fault.New(fault.RollbackDenied, "%s", partlyRead)
	}
	return &denied
}

var needsFields = fault.Reason("rollback-needs-fields", "only the mode fields can undo this change")

var effectDenied = fault.Reason("rollback-effect-denied", "a rule denies the change that this rollback would make; ask the author of the rule")

var partlyRead = fault.Reason("rollback-redacted", "a redaction rule hides fields of the object from you, and a rollback replaces all of it; "+
	"patch the earlier values back, or ask a principal that reads all fields")
