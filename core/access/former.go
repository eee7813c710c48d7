package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// ReadBefore reports whether the caller could read an object at a revision and its time, and has lost the access only
// because the object was deleted, is not shared any more, or has other data. The caller must still have the membership,
// the tuple or the target that gave the access, and the current rules apply.
func ReadBefore(v *op.View, object urn.ID, revision uint64, at state.Time) bool {
	h, ok := objects.Find(v.Now, object)
	return ok && mayBeWithdrawn(v.Now, h) && readBefore(v, h, revision, at, false)
}

// InheritedBefore is ReadBefore for only the access that the object has inherited from its target.
func InheritedBefore(v *op.View, object urn.ID, revision uint64, at state.Time) bool {
	h, ok := objects.Find(v.Now, object)

	return ok && readBefore(v, h, revision, at, true)
}

// ReadInHome is ReadBefore for a revision at which the object was in an environment, which a promotion ends without a withdrawn share.
func ReadInHome(v *op.View, object urn.ID, revision uint64, at state.Time) bool {
	h, ok := objects.Find(v.Now, object)
	return ok && readBefore(v, h, revision, at, false)
}

func readBefore(v *op.View, h *objects.Header, revision uint64, at state.Time, onlyInherited bool) bool {
	object := h.ID
	if h.IsDraft() || !inOrg(v.Now, op.Object(object), v.OrgID()) { // an ended draft stays readable while its original is
		return false
	}
	p, ok := identity.Find(v.Now, v.Caller.ID)
	if !ok || p.Lifecycle != identity.Active {
		return false
	}
	// With Explain, the decision for a former owner has the other reasons too.
	r := op.Request{Principal: p.ID, Agent: v.Caller.AgentOf(p.ID), Action: "read", Target: op.Object(object), Need: op.Read, Time: at, Past: true, Environment: v.Environment(), Explain: true}
	r.OmitsInherited = v.OmitsInherited

	var then op.Decision
	v.AtRevision(revision, func(past state.View) {
		then = decide(past, r)
		then.Reasons = withoutEndedGrants(v.Now, past, h, then.Reasons)
	})
	if !then.Allowed {
		return false
	}

	inherited := stillInherited(v, r, h, then.Reasons)

	why := slices.DeleteFunc(then.Reasons, func(way op.Reason) bool {
		return onlyInherited || way.Level == op.None || way.ThroughID != "" || !stillHeld(v, &way, h)
	})
	if h.IsImport() {
		why = stillImported(v, h, why)
	}

	why = append(applyCut(why, orgCut(v.Now, h.OrgID, p.ID, v.Time), false), inherited...)
	for i := range why {
		if why[i].Givers != (op.Givers{}) && acceptedReason(v, &why[i], object) { // accepted since
			why[i].Givers = op.Givers{}
		}
	}
	r.Blocks, r.OmitsOffers = !v.IgnoresBlocks, v.OmitsOffers()
	d := newEvaluator(v.Now, p, r.Agent, v.Time, r.Environment).decide(&r, why)
	if d.Offered {
		v.NoteOmitted()
	}
	if only, ok := v.Authorizer.(acceptedOnly); ok {
		return allowedByAccepted(only.view, &d, r.Need, r.Target, true)
	}
	return d.Allowed
}

// stillImported returns the ways by which the caller would read an import if it were active and had its former shares.
// former are the earlier ways whose memberships the caller still has.
func stillImported(v *op.View, h *objects.Header, former []op.Reason) []op.Reason {
	incoming, ok := tenancy.IncomingOf(v.Now, h.OwnerID)
	if !ok {
		return nil
	}

	routes := incoming.Routes(v.Now, v.Time, false)
	routed := slices.DeleteFunc(former, func(way op.Reason) bool { return !routes || !isRouted(way) })

	active := *h
	active.Lifecycle = objects.Active

	return append(memberReasons(v.Now, op.Request{Principal: v.Caller.ID, Time: v.Time}, &active, incoming), routed...)
}

// maxQuickShares is the number of shares that mayBeWithdrawn reads.
const maxQuickShares = 32

// mayBeWithdrawn returns false if an object is certainly not deleted and has all shares that it ever had. Most events
// that a caller cannot see then cost no decision about the past.
func mayBeWithdrawn(v state.View, h *objects.Header) bool {
	maybe, n := h.Lifecycle == objects.Tombstoned, 0
	if parent, ok := objects.Find(v, h.ParentID); ok {
		return maybe || mayBeWithdrawn(v, parent)
	}

	if grants.Applies(v, h.Type, "") {
		return true
	}

	tenancy.Shares(v, h.ID).Each(func(p *tenancy.Projection) bool {
		n++
		maybe = maybe || !p.Live() || n > maxQuickShares
		return !maybe
	})
	return maybe
}

// stillHeld reports whether the caller still has the tuple of a reason, or a role that can read in its scope, or owns the parent of a file.
func stillHeld(v *op.View, way *op.Reason, h *objects.Header) bool {
	subject := tenancy.SubjectOf(v.Now, v.Caller.ID)
	switch way.Via {
	case op.ViaOwnership:
		return h.IsFile() && h.OwnerID == subject.ID
	case op.ViaGrant:
		return stillReceives(v, way, &subject, h)
	case op.ViaTuple:
		return slices.ContainsFunc(tuple.Held(v.Now, subject.ID, subject.Groups, cmp.Or(h.ParentID, h.ID), false), func(t tuple.Holding) bool {
			reason := t.InactiveReason(v.Now, v.Time)
			return t.ID == way.TupleID && (reason == tuple.ReasonDeleted || reason == "" && h.IsFile())
		})
	case op.ViaMembership, op.ViaHierarchy:
		held := effective(v.Now, subject.Held(v.Now, way.ScopeID), v.Time)
		return slices.ContainsFunc(held, func(m tenancy.Holding) bool { return m.Role.Cap() >= op.Read })
	}
	return false
}
