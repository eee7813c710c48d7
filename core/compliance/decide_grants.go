package compliance

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const grantsDoc = "the stored receivers of each grant, and the stored target of each reference with inherit, are " +
	"those that the data of the object name"

// checkGrants compares the stored access of an object with its data. row_integrity compares the indexes with the rows.
func checkGrants(c *checkRun, row any) {
	id := row.(*objects.Header).ID
	for _, d := range grants.Verify(c.v, id) {
		if d.Inherits() {
			c.violation(id, "its data differ from the stored target of its reference with inherit")
		} else {
			c.violation(id, "its data differ from the stored receivers of the grant %s", d.Name)
		}
	}
}

// grantLevel returns the level that the grants of a contract give to a member of the object's organization.
func (q *referenceQuery) grantLevel() op.Level {
	best := op.None
	for held := range grants.Of(q, q.object) {
		switch {
		case held.IsToScope():
			share := &tenancy.Projection{ScopeID: held.ScopeFor(q.object.OrgID), Level: held.Gives()}
			best = max(best, q.projectionLevel(share))
		case held.IsToPrincipals() && slices.ContainsFunc(held.Receivers, q.isReceiver):
			best = max(best, held.Gives())
		}
	}

	return best
}

// isReceiver reports whether a receiver is the principal, or one of its groups that counts.
func (q *referenceQuery) isReceiver(to grants.Receiver) bool {
	if to.Suspended || to.ID == q.principal.ID {
		return !to.Suspended
	}

	at := slices.IndexFunc(q.subject.Groups, func(g relation.Group) bool { return g.ID == to.ID && g.Lasts(q.at) })
	if at < 0 || !identity.IsActive(q, to.ID) {
		return false
	}

	if org, ok := tenancy.Find(q, q.object.OrgID); ok && !tenancy.Belongs(q, org, to.ID, q.at) {
		return false
	}

	q.byOffer = q.subject.Groups[at].Offered

	return !q.byOffer || !q.denied("")
}

// inheritedLevel returns the level by the target of a reference with inherit.
func (q *referenceQuery) inheritedLevel() op.Level {
	target, ok := grants.Target(q, q.object)
	if !ok || target.Lifecycle != objects.Active || q.heir != nil {
		return op.None
	}

	through := *q
	through.object = target
	through.file = ""
	through.byOffer = false
	through.heir = q

	return min(through.level(), op.Read)
}

// deniedToHeir is denied for the object that inherits the access, if there is one.
func (q *referenceQuery) deniedToHeir(scope urn.ID) bool {
	if q.heir == nil {
		return false
	}

	heir := *q.heir
	heir.byOffer = q.byOffer

	return heir.denied(scope)
}

// compareReceivers compares the decisions for one reader of each grant of an object, and for the owner of its target.
func (c *checkRun) compareReceivers(o *objects.Header) {
	for held := range grants.Of(c.v, o) {
		id := held.Receivers[0].ID
		switch {
		case held.IsToPrincipals():
			c.compareDecision(id, o)
		case held.IsToScope():
			if m, ok := state.First(tenancy.In(c.v, id)); ok {
				c.compareDecision(m.PrincipalID, o)
			}
		default:
			if target, ok := objects.Find(c.v, id); ok {
				c.compareDecision(target.OwnerID, o)
			}
		}
	}
}
