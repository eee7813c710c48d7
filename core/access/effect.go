package access

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// effectActions lists the action that rules name for each effect on a stored object.
var effectActions = []struct {
	effect change.Effect
	action string
}{
	{change.Delete, "delete"},
	{change.Restore, "restore"},
	{change.Update, "update"},
	{change.Transfer, "ownership_transfer"},
}

// DeniesEffects is the objects.Check.Applies of CheckEffects.
func DeniesEffects(v state.View, _ string, _ urn.ID) bool { return rules.AnyDenies(v) }

// CheckEffects applies the rules that deny to the effects of a change which is not stored yet.
func CheckEffects(tx *op.Tx, c *objects.Mutation) error {
	h := c.After
	if c.Effect == change.Create && h.OrgID == "" { // the call had this action
		return nil
	}
	v := tx.View()
	if c.Effects()&(change.Create|change.Enter) != 0 {
		if err := checkNew(v, c); err != nil {
			return err
		}
	}
	for _, e := range effectActions {
		if c.Effects()&e.effect == 0 {
			continue
		}
		need := (&Question{Action: e.action, ObjectID: h.ID}).need()
		if err := v.CheckEffect(e.action, need, op.Object(h.ID)); err != nil {
			return err
		}
	}
	return nil
}

// checkNew applies the rules for create to a new object, or to one that enters with its files.
func checkNew(v *op.View, c *objects.Mutation) error {
	target := op.NewObject(c.After.Type)
	target.OrgID = c.After.OrgID
	if err := v.CheckEffect("create", op.None, target); err != nil {
		return err
	}

	if c.Effect == change.Create && rules.AnyReaches(v.Now) { // the access decision did not know the organization
		return v.CheckRules("create", target)
	}

	if c.Effect == change.Create {
		return nil
	}

	if _, hasFiles := state.First(objects.FilesAfter(v.Now, c.After.ID, "")); !hasFiles {
		return nil
	}
	target.Type = objects.FileType
	return v.CheckEffect("create", op.None, target)
}

// deniedInScopes reports whether the rules of scopes deny an effect. With Target.OrgID, the rules of that organization apply.
// Otherwise a rule denies it if it closes the last way to the needed level.
func (j *evaluator) deniedInScopes(q *rules.Request, r op.Request) (rule urn.ID, denied bool) {
	if r.Target.OrgID != "" {
		return j.denials.DeniesIn(q, r.Target.OrgID, j.distinctRoles)
	}
	if r.Need == op.None {
		return "", false
	}
	need := neededLevel(j.view, &r)
	why := j.reasonsForEffect(r)
	need = min(need, highest(why))
	rule, _ = j.denyThroughScopes(q, why)
	if highest(why) >= need {
		return "", false
	}
	return rule, true
}

// reasonsForEffect returns the reasons by which a call with another action can have the effect of a request.
func (j *evaluator) reasonsForEffect(r op.Request) []op.Reason {
	why := j.ownReasons(r)
	if r.Action != "projection" { // the owners of an organization can delete, restore and roll back
		r.Action = RollbackContent
		why = append(why, accessReasons(j.view, j.principal, r)...)
	}
	if needsAccepted(j.view, &r) {
		why = j.withoutOffered(why, r.Target)
	}
	return why
}

// ownReasons returns the reasons for access to an object without the rights of its organization's owners. A principal that has
// deleted the object keeps its reasons.
func (j *evaluator) ownReasons(r op.Request) []op.Reason {
	r.Action = "rollback"
	return accessReasons(j.view, j.principal, r)
}

// HasWriteLevel reports whether the caller has the level write on an object. The rights of the organization's owners do not count.
// Neither do rules that name actions, since they leave the level for other actions.
func HasWriteLevel(v *op.View, object urn.ID) bool {
	state.Charge(v.Now, decisionWork)
	p, ok := identity.Find(v.Now, v.Caller.ID)
	if !ok {
		return false
	}
	r := op.Request{Principal: p.ID, Agent: v.Caller.AgentOf(p.ID), Target: op.Object(object), Need: op.Write, Time: v.Time}
	r.AllData = v.Caller.AllData
	j := newEvaluator(v.Now, p, r.Agent, r.Time, v.Environment())
	return j.decide(&r, j.ownReasons(r)).Allowed
}
