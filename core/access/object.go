package access

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// objectReasons returns the reasons for access to an object: ownership, a tuple, a grant, its target, or membership
// in a scope that the object is shared into, or in a scope below it. If enough is not nil, the
// search in the scopes below ends as soon as it accepts the reasons.
func objectReasons(v state.View, r op.Request, enough func(why []op.Reason) bool) []op.Reason {
	h, ok := objects.Find(v, r.Target.ID)
	if !ok {
		if urn.IsValid(r.Target.ID, urn.PrefixObject) {
			tuple.Held(v, r.Principal, tenancy.SubjectOf(v, r.Principal).Groups, r.Target.ID, false) // takes as long as for an object of another organization
		}
		return nil
	}
	if r.AllData {
		return allDataReasons(v, r, h)
	}
	if h.IsFile() {
		return fileReasons(v, r, h, enough)
	}
	return headerReasons(v, r, h, enough)
}

// headerReasons is objectReasons for an object that is not a file.
func headerReasons(v state.View, r op.Request, h *objects.Header, enough func(why []op.Reason) bool) []op.Reason {
	if r.Action == RollbackContent {
		return managerReasons(v, r, h)
	}
	if h.IsDraft() {
		return draftReasons(v, r, h)
	}
	if h.HomeID != "" {
		return homeReasons(v, r, h)
	}
	if h.IsImport() {
		return importReasons(v, r, h, enough)
	}
	cut := orgCut(v, h.OrgID, r.Principal, r.Time)
	why := recoveryReasons(v, r, h)
	if h.OwnerID == r.Principal {
		why = append(why, ownership(h.OfferedBy))
	}
	why = applyCut(why, cut, r.Explain)
	undo := undoesDeletion(v, r, h) || (h.ID == r.AsActive && h.Lifecycle == objects.Tombstoned)
	owns := len(why) > 0 && !mayIgnoreOwnership(v, &r, h)
	if !owns || r.Explain {
		why = append(why, applyCut(managerReasons(v, r, h), cut, r.Explain)...)
	}
	if !r.Explain && (owns || h.Lifecycle == objects.Tombstoned && !undo) {
		return why
	}
	if undo {
		active := *h
		active.Lifecycle, h = objects.Active, &active
	}
	subject := tenancy.SubjectOf(v, r.Principal)
	for _, t := range tuple.Held(v, r.Principal, subject.Groups, h.ID, r.Explain) {
		why = addTupleReason(why, t, v, r.Time, r.Explain, undo)
	}

	byGrants := grantedOf(v, h)
	why = byGrants.addReasons(why, v, &r, &subject, h)
	inherited := inheritedReasons(v, r, h)
	if cut != "" && !r.Explain {
		return append(applyCut(why, cut, false), inherited...)
	}

	withShares := func(held []tenancy.Holding) []op.Reason {
		all := slices.Clone(why)
		s := reachableScopes(v, r.Time, r.Explain, held)
		state.Charge(v, len(s.reached)*state.RecordWork)
		for i := range s.reached {
			if p, ok := tenancy.Projected(v, s.reached[i].scope, h.ID); ok {
				all = s.reached[i].addReasons(all, h, p, r.Explain)
			}
			all = byGrants.addScopeReasons(all, &s.reached[i], h, r.Explain)
		}
		return append(applyCut(all, cut, r.Explain), inherited...)
	}

	return reasonsByShares(v, &subject, byGrants.withScopes(tenancy.SharedInto(v, h.ID)), withShares, enough)
}

// reasonsByShares returns the result of withShares for the memberships of a subject that reach some scopes. enough is
// as for objectReasons.
func reasonsByShares(
	v state.View, subject *tenancy.Subject, scopes iter.Seq[urn.ID],
	withShares func(held []tenancy.Holding) []op.Reason, enough func(why []op.Reason) bool,
) []op.Reason {
	var accepted []op.Reason
	var accept func(held []tenancy.Holding) bool
	if enough != nil {
		accept = func(held []tenancy.Holding) bool {
			if some := withShares(held); enough(some) {
				accepted = some
			}
			return accepted != nil
		}
	}

	held, _ := subject.Reaching(v, scopes, accept)
	if accepted != nil {
		return accepted
	}

	return withShares(held)
}

// addTupleReason appends the access that a tuple grants, or would grant if its object were not
// deleted.
func addTupleReason(why []op.Reason, t tuple.Holding, v state.View, at state.Time, closed, ifRestored bool) []op.Reason {
	way := op.Reason{Via: op.ViaTuple, TupleID: t.ID, Role: t.Relation, Level: tuple.LevelOf(t.Relation), GroupID: t.Group.ID, RelationshipID: t.Group.RelationshipID}
	way.Givers = t.Group.Givers(t.OfferedBy)
	if way.Level == op.None {
		way.Cut = cutRole
	}
	if reason := t.InactiveReason(v, at); reason != "" && (!ifRestored || reason != tuple.ReasonDeleted) {
		way.Level, way.Cut = op.None, reason
	}
	if closed || way.Level > op.None {
		why = append(why, way)
	}
	return why
}

// addReasons appends the access that a projection into this scope grants, for each membership that
// reaches the scope.
func (p *reachedScope) addReasons(why []op.Reason, h *objects.Header, shared *tenancy.Projection, closed bool) []op.Reason {
	for i := range p.paths {
		way := p.paths[i].reason(p, shared)
		switch {
		case way.Level == op.None:
		case !shared.Live():
			way.Level, way.Cut = op.None, cutRevoked
		case h.Lifecycle == objects.Tombstoned:
			way.Level, way.Cut = op.None, cutTombstoned
		}
		if closed || way.Level > op.None {
			why = append(why, way)
		}
	}
	return why
}

// reason returns the access that one membership grants to an object shared into the scope p.
func (d *membershipPath) reason(p *reachedScope, shared *tenancy.Projection) op.Reason {
	way := reasonBy(&d.Holding)
	way.Level, way.ProjectionID = min(shared.Level, d.maxLevel), shared.ID
	if d.inherited {
		way.Via, way.FromScopeID = op.ViaHierarchy, p.scope
	}
	if way.Level < shared.Level {
		way.Cut = d.limitReason
	}
	if d.deniedReason != "" {
		way.Level, way.Cut = op.None, d.deniedReason
	}
	return way
}
