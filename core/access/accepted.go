package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// Accepted reports whether the caller has a level on an object or a scope by a grant that it has accepted. An offered
// membership also counts if the credential or a header of the call names its scope or organization. Use it instead of
// Decide for everything that reaches the caller unasked, such as jobs, custom events and notifications.
func Accepted(v *op.View, need op.Level, target op.Target) bool {
	return accepted(v, need, target, true)
}

// Chosen is like Accepted, but a cluster permission counts only if the call names an organization. Hosts have access to every
// organization, including the organizations of strangers.
func Chosen(v *op.View, need op.Level, target op.Target) bool {
	return accepted(v, need, target, v.OrgID() != "" || !feature.Offers.Enabled(v.Now))
}

func accepted(v *op.View, need op.Level, target op.Target, byPermission bool) bool {
	all := *v
	all.AllReasons = true
	d := all.Decide("read", need, target)
	return allowedByAccepted(v, &d, need, target, byPermission)
}

// allowedByAccepted reports whether a decision has an accepted reason that suffices.
func allowedByAccepted(v *op.View, d *op.Decision, need op.Level, target op.Target, byPermission bool) bool {
	return d.Allowed && slices.ContainsFunc(d.Reasons, func(way op.Reason) bool {
		return way.Level >= max(need, op.Read) && (byPermission || way.Via != op.ViaPermission) && acceptedReason(v, &way, target.ID)
	})
}

func acceptedReason(v *op.View, way *op.Reason, target urn.ID) bool {
	target = cmp.Or(way.ThroughID, target)

	switch way.Via {
	case op.ViaGrant:
		j := &evaluator{view: v.Now, at: v.Time, principal: &identity.Principal{ID: v.Caller.ID}}
		org := j.orgOf(way, op.Object(target))
		return (org != "" && org == v.OrgID()) || !j.isOffered(way, org)
	case op.ViaOwnership:
		h, ok := objects.Find(v.Now, target)
		return ok && h.Accepted(v.Now, v.Time)
	case op.ViaTuple:
		t, ok := tuple.Find(v.Now, way.TupleID)
		return ok && t.AcceptedBy(v.Now, v.Caller.ID, v.Time)
	case op.ViaRelationship:
		if edge, ok := relation.Find(v.Now, target); ok {
			target = edge.ParentID
		}
		return relation.HasAcceptedAncestor(v.Now, v.Caller.ID, target) || relation.HasDescendant(v.Now, v.Caller.ID, target)
	case op.ViaMembership, op.ViaHierarchy:
		org, _ := tenancy.OrgOf(v.Now, way.ScopeID)
		if org != "" && org == v.OrgID() || way.ScopeID == v.Trace.ScopeID {
			return true
		}
		subject := tenancy.SubjectOf(v.Now, v.Caller.ID)
		return slices.ContainsFunc(subject.Held(v.Now, way.ScopeID), func(m tenancy.Holding) bool {
			return m.ID == way.MembershipID && m.IsAccepted(v.Now, v.Time)
		})
	}
	return true
}

// OnlyAccepted returns a view in which the caller has only the access for which Accepted is true. Code that makes several
// decisions, such as that about an event, then needs no second version.
func OnlyAccepted(v *op.View) *op.View {
	all, _ := v.Authorizer.(Authorizer)
	only := *v
	only.Authorizer = acceptedOnly{all, v}
	return &only
}

// acceptedOnly is the authorizer of OnlyAccepted.
type acceptedOnly struct {
	Authorizer
	view *op.View
}

// Decide implements op.Authorizer.
func (a acceptedOnly) Decide(v state.View, r op.Request) op.Decision {
	r.Brief = false
	if d := a.Authorizer.Decide(v, r); r.Principal != a.view.Caller.ID || allowedByAccepted(a.view, &d, r.Need, r.Target, true) {
		return d
	}
	return op.Decision{}
}
