package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Deletion has the rules with when that can deny a deletion which the cluster makes for the owner of an object.
type Deletion struct {
	object *objects.Header
	// owners has an item for each owner that a rule applies to.
	owners []ownerConditions
}

type ownerConditions struct {
	writer     objects.Writer
	conditions []objects.DataCondition
}

// DeletionOf returns the Deletion of an object; nil if no such rule applies. While the object is only offered, the
// rules for its previous owner count too.
func DeletionOf(v *op.View, h *objects.Header) *Deletion {
	if !rules.AnyOnData(v.Now) {
		return nil
	}

	owners := []urn.ID{h.OwnerID}
	if !h.Accepted(v.Now, v.Time) {
		owners = append(owners, cmp.Or(h.PreviousOwnerID, h.OfferedBy))
	}

	d := &Deletion{object: h}
	for _, owner := range owners {
		as := viewOf(v, owner)
		j := callerEvaluator(as)
		if found := j.dataRules(op.Request{Action: "delete", Effect: true}, h, false); found != nil {
			d.owners = append(d.owners, ownerConditions{j.writer(as, h, found), conditionsOf(found)})
		}
	}

	if d.owners == nil {
		return nil
	}

	return d
}

// SetCause names the principal that has started the cascade, and the deleted object that has led to this one.
func (d *Deletion) SetCause(v *op.View, deleter, target urn.ID) {
	for i := range d.owners {
		o := &d.owners[i]
		o.writer.Cause = causeOf(viewOf(v, deleter), d.object.ID, target, o.conditions)
	}
}

// causeOf returns what the caller of a view would read of a referrer if one deleted object were active; nil if no
// condition depends on that. The cluster itself reads nothing, since an organization can make it delete an object.
func causeOf(v *op.View, referrer, asActive urn.ID, conditions []objects.DataCondition) *objects.Writer {
	if !slices.ContainsFunc(conditions, func(c objects.DataCondition) bool { return !c.SeesAll }) {
		return nil
	}

	r := op.Request{
		Principal: v.Caller.ID, Agent: v.Caller.AgentOf(v.Caller.ID), Action: "read", Target: op.Object(referrer),
		Need: op.Read, Time: v.Time, AllData: v.Caller.AllData, AsActive: asActive,
	}

	if !objects.HasReadScope(v, referrer) || !v.Authorizer.Decide(v.Now, r).Allowed {
		return &objects.Writer{Blind: true}
	}

	return &objects.Writer{Mask: v.Authorizer.Mask(v.Now, r)}
}

// Question returns the digest of all that IsDenied depends on, such as the versions of the object and the rules.
func (d *Deletion) Question(v *op.View) (q op.Question) {
	for _, o := range d.owners {
		next := d.object.DeletionQuestion(v.Now, o.conditions, o.writer)
		q = op.Subject(q).Question(string(next[:]))
	}

	return q
}

// IsDenied evaluates the rules. Replicas must not call it.
func (d *Deletion) IsDenied(v *op.View) bool {
	for _, o := range d.owners {
		if d.object.DeniesDeletion(v, o.conditions, o.writer) {
			return true
		}
	}

	return false
}

// ReturnsTo is objects.Header.ReturnsTo for a declined offer. A rule with when counts whatever the data are, so that
// declining never fails, and tests no content.
func ReturnsTo(v *op.View, h *objects.Header) urn.ID {
	previous := cmp.Or(h.PreviousOwnerID, h.OfferedBy)
	lifecycle := state.OrZero(identity.Find(v.Now, previous)).Lifecycle
	if (lifecycle == identity.Active || lifecycle == identity.Suspended) && DeletionOf(v, h) != nil {
		return previous
	}

	return h.ReturnsTo(v)
}
