package access

import (
	"bytes"
	"cmp"
	"iter"
	"math"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// tupleGrant is a source of tuples in a selection. The group is zero for the principal's own tuples.
type tupleGrant struct {
	tuple.Source
	group *relation.Group
}

// way returns the reason for access by a tuple of the source.
func (t *tupleGrant) way(offeredBy urn.ID) op.Reason {
	return op.Reason{Via: op.ViaTuple, Level: op.Read, GroupID: t.group.ID, Givers: t.group.Givers(offeredBy)}
}

// addTuples adds the tuples of the principal and its groups.
func (s *selection) addTuples() {
	for _, typ := range s.types {
		s.addTuplesOf(&relation.Group{}, typ)
		for i := range s.subject.Groups {
			s.addTuplesOf(&s.subject.Groups[i], typ)
		}
	}
}

func (s *selection) addTuplesOf(group *relation.Group, typ string) {
	for _, source := range tuple.SourcesOf(s.view, cmp.Or(group.ID, s.query.Principal), typ) {
		t := &tupleGrant{Source: source, group: group}
		r := s.request(op.NewObject(source.Type))
		r.OmitsOffers = false // the gate does that
		d := s.judge.decide(&r, []op.Reason{t.way("")})
		if !d.Allowed {
			continue
		}

		tenant := source.Subject
		if source.Offers {
			tenant = objects.OffersOf(tenant)
		}

		s.sources = append(s.sources, objects.Source{Prefix: source.Prefix(), Tenant: tenant})
		s.grants = append(s.grants, grant{typ: source.Type, ways: d.Reasons, tuples: t})
	}
}

// isOffered is IsOffered for tuples. It ignores the query's organization, as anyone can offer personal objects.
func (t *tupleGrant) isOffered(v state.View) bool {
	return t.group.OfferedBy != "" || (t.Offers && !consent.TrustsAll(v))
}

// maxExaminedOffers is the number of objects of an omitted source for which a query looks whether their tuples count as
// accepted by now.
const maxExaminedOffers = 10_000

// Required implements objects.Selection. Tuples that were offered are required if the query names the organization of
// their objects, or if their subject has joined it since.
func (s *selection) Required(source int) (ids iter.Seq[urn.ID], all bool) {
	t := s.grants[source].tuples
	if t == nil {
		return nil, false
	}

	all = s.usesOffersFully()

	return func(yield func(urn.ID) bool) {
		examined := 0
		for id := range t.IDs(s.view, "", false) {
			examined++
			if !all && examined > maxExaminedOffers {
				return
			}

			h, ok := objects.Find(s.view, urn.FromBytes(urn.PrefixObject, id))
			if !ok || h.OrgID == "" || !s.selects(h.OrgID) {
				continue
			}

			way := t.way(h.OwnerID) // the giver does not matter
			if (all || !s.judge.isOffered(&way, h.OrgID)) && !yield(h.ID) {
				return
			}
		}
	}, all
}

// tupleEffect is the result of the decision for the tuples of a class.
type tupleEffect struct {
	// how is Cached if the tuples count.
	how search.Admission
	// omitted reports that the tuples are offers, which the query omits.
	omitted bool
	// omitsOwn reports that the query omits the principal's own objects in the organization. A decision for an owner may
	// not look at tuples.
	omitsOwn bool
	// departedFrom is the organization, if the subject may have left it since some of the tuples were created. Those up to
	// lapsed are known to have ended, and those from lasting on to count.
	departedFrom    *tenancy.Header
	lapsed, lasting state.Moment
}

// tupleClass is a class in a source of tuples.
type tupleClass struct {
	source int
	class  string
}

// tupleEffects has the results of effectOf, and the latest one.
type tupleEffects struct {
	known  map[tupleClass]*tupleEffect
	source int
	class  search.Value
	last   *tupleEffect
}

// effectOf returns the effect of a class in the current source, which has tuples.
func (g *gate) effectOf(class search.Value) *tupleEffect {
	e := &g.effects
	if e.last == nil || e.source != g.source || !bytes.Equal(e.class, class) {
		e.source = g.source
		e.class = class
		k := tupleClass{g.source, string(class)}
		e.last = remember(&e.known, k, func() *tupleEffect { return g.computeEffect(class) })
	}

	return e.last
}

func (g *gate) computeEffect(class search.Value) *tupleEffect {
	_, _, encoded := parseClass(class)
	if len(encoded) == 0 {
		return &tupleEffect{how: search.Single}
	}

	t := g.grants[g.source].tuples
	at := g.query.Time
	terms, floor := parseTerms(encoded)
	way := t.way(terms.OfferedBy)
	if !terms.Hold(g.view, g.query.Principal, t.group, g.org, at) || (g.query.Blocks && g.judge.isRefused(&way, g.org)) {
		return &tupleEffect{how: search.Skip}
	}

	e := &tupleEffect{how: search.Cached}
	if g.query.Omitted != nil {
		e.omitted = g.judge.isOffered(&way, g.org)
		e.omitsOwn = g.judge.isOffered(new(ownership("")), g.org)
	}

	if org, ok := tenancy.Find(g.view, g.org); ok && tuple.Departed(g.view, org, t.Subject, floor, at) {
		e.departedFrom = org
		e.lapsed = floor
		e.lasting = state.EndOf(math.MaxInt64)

		// Asking for the departure itself first decides most rows.
		g.hasLapsed(e, t.Subject, tuple.DepartureKey{PrincipalID: t.Subject, OrgID: org.ID}.Last(g.view, at))
	}

	return e
}

// tuplesArePlain reports whether all objects of a class in the current source count, if it has tuples.
func (g *gate) tuplesArePlain(class search.Value) bool {
	if g.grants[g.source].tuples == nil {
		return true
	}

	e := g.effectOf(class)

	return e.how == search.Cached && !e.omitted && !e.omitsOwn && e.departedFrom == nil
}

// admitByTuples returns Cached if the tuples of a row count, or if the current source has none.
func (g *gate) admitByTuples(row *search.Row) search.Admission {
	t := g.grants[g.source].tuples
	if t == nil {
		return search.Cached
	}

	e := g.effectOf(row.Class())
	switch {
	case e.departedFrom != nil && g.hasLapsed(e, t.Subject, parseMoment(row.Since())):
		return search.Skip
	case e.omitted && *g.query.Omitted:
		return search.Skip
	case e.omitted: // the decision notes the omission, unless there is another way to the object
		return search.Single
	case e.omitsOwn && e.how == search.Cached && string(row.Owner()) == string(g.query.Principal):
		return search.Single
	}

	return e.how
}

// hasLapsed reports whether a tuple has ended with a departure. All earlier ones then have too.
func (g *gate) hasLapsed(e *tupleEffect, subject urn.ID, created state.Moment) bool {
	switch {
	case !e.lapsed.Before(created):
		return true
	case !created.Before(e.lasting):
		return false
	case tuple.Departed(g.view, e.departedFrom, subject, created, g.query.Time):
		e.lapsed = created
		return true
	}

	e.lasting = created

	return false
}
