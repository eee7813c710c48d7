package access

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// An object with a reference that has inherit gets the ways by which a principal reads its target. They keep their
// scopes and groups, so the rules of these apply to both objects.

// inheritedFrom returns the target from which an object inherits access for a request.
func inheritedFrom(v state.View, r *op.Request, h *objects.Header) (*objects.Header, bool) {
	if r.OmitsInherited || h.Lifecycle != objects.Active {
		return nil, false
	}

	target, ok := grants.Target(v, h)

	return target, ok && (target.Lifecycle == objects.Active || target.ID == r.AsActive)
}

// readOf returns the request to read the target of the object in another request. Offers count, since the
// decision about that object removes them and reports it.
func readOf(r op.Request, target urn.ID) op.Request {
	r.Action = "read"
	r.Need = op.Read
	r.Target = op.Object(target)
	r.OmitsInherited = true
	r.OmitsOffers = false
	r.Effect = false
	r.Explain = false

	return r
}

// inheritedReasons returns the access to an object by its target, without the public one.
func inheritedReasons(v state.View, r op.Request, h *objects.Header) []op.Reason {
	target, ok := inheritedFrom(v, &r, h)
	if !ok {
		return nil
	}

	return waysThrough(v, r, target.ID)
}

// waysThrough returns the ways to a target, without the public ones, as ways to its referrers.
func waysThrough(v state.View, r op.Request, target urn.ID) []op.Reason {
	read := readOf(r, target)
	read.PublicIn = ""
	read.Brief = r.Brief && !rules.AnyDenies(v) // a rule can close the first way for the referrer alone

	state.Charge(v, decisionWork)

	return inherit(decide(v, read), target)
}

// publicThrough returns the public ways to a target, as ways to its referrers, which have some types.
func (j *evaluator) publicThrough(r op.Request, target *objects.Header, types []string) []op.Reason {
	read := readOf(r, target.ID)
	ways := inherit(j.decide(&read, j.publicReasons(&read)), target.ID)

	return slices.DeleteFunc(ways, func(way op.Reason) bool {
		_, _, ok := j.publicWay(way.ScopeID, types...)
		return !ok
	})
}

// inherit returns the reasons of a decision about a target as reasons for its referrers.
func inherit(d op.Decision, target urn.ID) []op.Reason {
	if !d.Allowed {
		return nil
	}

	return slicesx.Map(live(slices.Clone(d.Reasons)), func(way op.Reason) op.Reason {
		way.ThroughID = target
		way.Cut = ""
		way.Level = op.Read

		return way
	})
}

// rulesOn returns the redaction rules of one way. Those that an inherited way adds only omit their fields, or the
// administrator of a scope could put any text into objects that were never shared into it.
func (m *masker) rulesOn(q *rules.Request, org urn.ID, way *op.Reason) []redaction.Rule {
	q.Group = way.GroupID
	q.Public = isPublic(*way)
	found := m.redactions.Through(q, org, m.rolesOn(way), way.ScopeID, way.FromScopeID)
	if way.ThroughID == "" || len(found) == 0 {
		return found
	}

	direct := *q
	direct.Group = ""
	always := m.redactions.Through(&direct, org, m.rolesOn(way))
	for i, r := range found {
		if !slices.ContainsFunc(always, func(other redaction.Rule) bool { return other.ID == r.ID }) {
			found[i].Fields = slicesx.Map(r.Fields, redaction.Field.Omitted)
		}
	}

	return found
}
