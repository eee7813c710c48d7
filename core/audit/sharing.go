package audit

import (
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// EntityStage is the entity of moves in pipelines. Their entries name an object as shares do, but its owner does not see them.
const EntityStage = "object_stage"

// maxSharedScopes is the maximum number of scopes whose memberships are part of an object's history.
const maxSharedScopes = 1000

// match prepares a filter for queries. Entries about an object include those about its shares, and about
// the memberships of the scopes that it was shared into at that time: both change who can see it. Legal
// holds use newMatch, because the result of a compaction must not depend on the release.
func (t *trail) match(f *Filter) *match {
	m := newMatch(t.v.Now, f)
	if urn.IsValid(f.TargetID, urn.PrefixJob) {
		m.job = f.TargetID
	}
	if m.object == "" || f.Entity == op.EntityObject {
		return m
	}
	m.conditions[0] = append(m.conditions[0], op.Term{Field: fieldObject, Text: string(f.TargetID)})
	// A caller that may not see that the object is shared into a scope must not learn it from
	// their own actions there.
	all := t.all() || cached(t.owned, f.TargetID, t.ownsObject) || t.audits(op.Object(f.TargetID))
	var shares, members condition
	for p := range tenancy.Shares(t.v.Now, f.TargetID).Each {
		if all || cached(t.administered, p.ScopeID, t.administers) {
			// Rollbacks of earlier releases name only the projection.
			shares = append(shares, op.Term{Field: fieldTarget, Text: string(p.ID)})
			members = append(members, op.Term{Field: fieldMembers, Text: string(p.ScopeID)})
		}
		if len(members) >= maxSharedScopes {
			break
		}
	}

	for _, scope := range grantedScopes(t.v.Now, f.TargetID) {
		if all || cached(t.administered, scope, t.administers) {
			members = append(members, op.Term{Field: fieldMembers, Text: string(scope)})
		}
	}

	m.conditions[0] = slices.Concat(m.conditions[0], shares, members)
	m.shared = func(scope urn.ID, revision uint64) (live bool) {
		t.v.AtRevision(revision, func(past state.View) {
			p, ok := tenancy.Projected(past, scope, f.TargetID)
			live = (ok && p.Live()) || grants.Gives(past, f.TargetID, scope)
		})
		return live
	}
	return m
}

// grantedScopes returns the scopes to which grants can have given an object.
func grantedScopes(v state.View, object urn.ID) []urn.ID {
	h := state.OrZero(objects.Find(v, object))
	if _, ok := grants.PolicyOf(v, h.Type); ok && h.OrgID != "" {
		return append([]urn.ID{h.OrgID}, grants.NamedScopes(v, h.Type)...)
	}

	return grants.NamedScopes(v, h.Type)
}

// sharedObject returns the object of an entry about a share, if it is one.
func sharedObject(e *chain.Entry) urn.ID { return factOf(e, FactObject) }

// isShareOf reports whether an entry is about a share of an object, which may be empty.
func isShareOf(entry []byte, object urn.ID) bool {
	return object != "" && chain.Text(entry, fieldObject) == string(object) && chain.Text(entry, fieldTarget) != string(object) &&
		chain.Text(entry, fieldEntity) != EntityStage
}
