package tuple

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A principal departs from an organization when its last membership ends, its own or a group's. This ends its
// relationships to the objects and scopes of the organization. One removal can affect any number of principals and
// relationships, so the end is derived from the periods of the memberships, and no row is written.

// orgOf returns the organization that an object, a scope, a team or a service account belongs to; empty if there is none.
func orgOf(v state.View, object urn.ID) (org urn.ID) {
	switch {
	case isScope(object):
		org, _ = tenancy.OrgOf(v, object)
	case kind(object) == urn.PrefixService:
		org = identity.OrgOf(v, object)
	case kind(object) == urn.PrefixObject:
		org = state.OrZero(objects.Find(v, object)).OrgID
	}
	return org
}

// org returns the organization of the relationship's object, if its subject is a principal.
func (r *Row) org(v state.View) (*tenancy.Header, bool) {
	if !isPrincipal(r.SubjectID) {
		return nil, false
	}
	if org := orgOf(v, r.ObjectID); org != "" {
		return tenancy.Find(v, org)
	}
	return nil, false
}

// departed reports whether the subject has departed from an organization since the relationship was created.
func (r *Row) departed(v state.View, org *tenancy.Header, at state.Time) bool {
	return Departed(v, org, r.SubjectID, state.MomentOf(r.CreatedAt, r.ID), at)
}

// Departed reports whether a principal has departed from an organization since a grant was created. Departures before the
// feature.Departures do not count.
func Departed(v state.View, org *tenancy.Header, principal urn.ID, created state.Moment, at state.Time) bool {
	if m, ok := tenancy.Current(v, org, principal, at); ok && state.MomentOf(m.Since, m.Root).Before(created) {
		return false
	}
	last := DepartureKey{principal, org.ID}.Last(v, at)
	if last.Before(created) {
		return false
	}
	s, founded := system.Load(v)
	return founded && feature.Departures.Enabled(s) && state.Moment{Time: s.OffersSince, Order: s.OffersOrder}.Before(last)
}

// DepartureKey is a principal and an organization, and the key of a cached result of Last.
type DepartureKey struct{ PrincipalID, OrgID urn.ID }

// departureAt is the question of DepartureKey.Last in a command.
type departureAt struct {
	DepartureKey
	at state.Time
}

// Last returns when the principal last departed from the organization; zero if it never has.
func (k DepartureKey) Last(v state.View, at state.Time) state.Moment {
	search := func(v state.View) (last state.Moment) {
		s := periodSearch{view: v, at: at, found: map[searched][]relation.Period{}}
		s.org, _ = tenancy.Find(v, k.OrgID)
		for _, p := range s.periods(k.PrincipalID, 0) {
			if p.Until == relation.Ongoing {
				return last.Max(s.unknownUntil.Min(p.From))
			}
			last = p.Until
		}
		return last
	}
	if state.InCommand(v) {
		return state.OncePerCommand(v, departureAt{k, at}, search)
	}
	return state.Memoize(v, k, search)
}

// periodSearch finds the periods during which principals were members of an organization.
type periodSearch struct {
	view  state.View
	org   *tenancy.Header
	at    state.Time
	found map[searched][]relation.Period
	// unknownUntil is the moment before which periods may be missing, because there are too many. The principal may have
	// departed then.
	unknownUntil state.Moment
	// work includes offered groups and former ones, which the principal cannot remove.
	work state.Leftovers
}

// searched is a principal at a distance from the start of a search.
type searched struct {
	id    urn.ID
	depth int
}

// periods returns the periods of a principal in order, without overlaps.
func (s *periodSearch) periods(id urn.ID, depth int) []relation.Period {
	all, known := s.found[searched{id, depth}]
	if known {
		return all
	}
	s.work.Charge(s.view, 2*state.RecordWork)
	all = s.own(id, depth > 0)
	if depth < relation.MaxGroupDepth {
		for r := range relation.OfMember(s.view, id).Each {
			s.work.Charge(s.view, 2*state.RecordWork)
			all = append(all, s.through(r, depth+1)...)
		}
	}
	if p, ok := identity.Find(s.view, id); ok {
		all = splitAtArchivals(union(all), p)
	}
	s.found[searched{id, depth}] = all
	return all
}

// own returns the periods of a principal's own memberships; for a group, only those that extend to its members.
func (s *periodSearch) own(id urn.ID, group bool) (all []relation.Period) {
	n := 0
	for m := range tenancy.Stays(s.view, s.org.ID, id) {
		s.work.Charge(s.view, 3*state.RecordWork)
		p := tenancy.PeriodOf(s.view, s.org, m, s.at)
		if !group || m.Extends {
			all = append(all, p)
		}
		n++
		if n == relation.MaxPeriods {
			s.unknownUntil = s.unknownUntil.Max(p.From)
			break
		}
	}
	return all
}

// through returns the periods during which the child of a relationship was a member by its parent.
func (s *periodSearch) through(r *relation.Relationship, depth int) (all []relation.Period) {
	inGroup := r.Periods()
	if len(inGroup) == 0 || r.OrgID != "" || !relation.IsGroup(s.view, r.ParentID) { // the members of a team belong anyway
		return nil
	}
	for _, a := range s.periods(r.ParentID, depth) {
		s.work.Charge(s.view, len(inGroup)*state.StepWork)
		if len(inGroup) == relation.MaxPeriods {
			s.unknownUntil = s.unknownUntil.Max(inGroup[0].From)
		}
		for _, b := range inGroup {
			if both := (relation.Period{From: a.From.Max(b.From), Until: a.Until.Min(b.Until)}); both.From.Before(both.Until) {
				all = append(all, both)
			}
		}
	}
	return all
}

// union sorts periods and joins those that overlap.
func union(all []relation.Period) (joined []relation.Period) {
	slices.SortStableFunc(all, func(a, b relation.Period) int {
		return cmp.Or(cmp.Compare(a.From.Time, b.From.Time), cmp.Compare(a.From.Order, b.From.Order))
	})
	for _, p := range all {
		if n := len(joined) - 1; n >= 0 && p.From.Before(joined[n].Until) {
			joined[n].Until = joined[n].Until.Max(p.Until)
		} else {
			joined = append(joined, p)
		}
	}
	return joined
}

// splitAtArchivals ends periods at each archival of their principal. They continue if it was restored.
func splitAtArchivals(all []relation.Period, of *identity.Principal) (split []relation.Period) {
	for _, p := range all {
		var archived state.Moment
		for _, at := range of.Archivals {
			if archived = state.EndOf(at); p.From.Before(archived) && archived.Before(p.Until) {
				split = append(split, relation.Period{From: p.From, Until: archived})
				p.From = archived
			}
		}
		if of.Lifecycle != identity.Archived || p.From.Before(archived) {
			split = append(split, p)
		}
	}
	return split
}
