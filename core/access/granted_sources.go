package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// anyGiver stands for the givers of the offers in a source. No principal can have this ID.
const anyGiver urn.ID = "(giver)"

// grantedSource has the objects that one grant gives to the principal of a list, and the ways to them before any rule.
type grantedSource struct {
	grants.Source
	tenant urn.ID
	ways   []op.Reason
}

// usesGrants reports whether a type of the query has a grant or a reference with inherit.
func (w *reader) usesGrants() bool {
	_, ok := state.First(grants.Policies(w.view, w.types...))

	return ok
}

// sourcesOf returns the sources of a receiver in an organization that have a type of the query.
func (w *reader) sourcesOf(receiver, org urn.ID) (all []grants.Source) {
	for _, typ := range w.types {
		all = append(all, grants.Sources(w.view, receiver, org, typ)...)
	}

	return all
}

// grantedSources returns the sources of all grants to the principal, to its groups, and to the scopes that it reaches.
func (w *reader) grantedSources() (all []grantedSource) {
	if !w.usesGrants() {
		return nil
	}

	orgs := slices.DeleteFunc(slicesx.SortUnique(append(w.orgsOfSubject(), "")), func(org urn.ID) bool {
		return !w.selects(org) || w.orgCut(org) != ""
	})
	for _, org := range orgs {
		all = append(all, w.grantedTo(&relation.Group{}, org)...)
		for i := range w.subject.Groups {
			if group := &w.subject.Groups[i]; groupCut(w.view, group, org, w.query.Time) == "" {
				all = append(all, w.grantedTo(group, org)...)
			}
		}

		for _, scope := range w.grantedScopes(org) {
			if sources := w.sourcesOf(scope, org); len(sources) > 0 {
				held, _ := w.subject.Reaching(w.view, slices.Values([]urn.ID{scope}), nil)
				reached := reachableScopes(w.view, w.query.Time, false, held).find(scope)
				all = append(all, w.grantedIn(scope, reached, sources)...)
			}
		}
	}

	return all
}

// grantedTo returns the sources of a group of the principal, or for the zero group its own.
func (w *reader) grantedTo(group *relation.Group, org urn.ID) []grantedSource {
	receiver := cmp.Or(group.ID, w.query.Principal)

	return slicesx.Map(w.sourcesOf(receiver, org), func(s grants.Source) grantedSource {
		if !s.Offered {
			return grantedSource{s, cmp.Or(org, receiver), []op.Reason{grantReason(s.Declaration, group, "")}}
		}

		ways := []op.Reason{grantReason(s.Declaration, group, anyGiver)}

		return grantedSource{s, cmp.Or(org, objects.OffersOf(receiver)), ways}
	})
}

// grantedScopes returns the scopes to which the grants for the query can give the objects of an organization.
func (w *reader) grantedScopes(org urn.ID) (scopes []urn.ID) {
	for p := range grants.Policies(w.view, w.types...) {
		for i := range p.Declarations {
			if scope := p.Declarations[i].ScopeFor(org); scope != "" && !slices.Contains(scopes, scope) {
				scopes = append(scopes, scope)
			}
		}
	}

	return scopes
}

// grantedIn adds the ways of a member to the sources of a scope. reached is nil for another principal.
func (w *reader) grantedIn(scope urn.ID, reached *reachedScope, sources []grants.Source) []grantedSource {
	tenant := scope
	if h, ok := tenancy.Find(w.view, scope); ok && h.Kind != tenancy.KindOrg {
		tenant = h.OwnerID
	}

	return slicesx.Map(sources, func(s grants.Source) grantedSource {
		if reached == nil {
			return grantedSource{Source: s, tenant: tenant}
		}

		return grantedSource{s, tenant, reached.addGrantReasons(nil, &objects.Header{}, s.Declaration, false)}
	})
}

// addGranted adds the sources of grants to a walk.
func (w *objectIterator) addGranted() {
	g := w.query
	lastType := ""
	if g.ByType && g.After != "" {
		lastType = objects.TypeOfLast(w.view, g)
	}

	for _, s := range w.grantedSources() {
		after := g.After
		if lastType != "" && s.Type != lastType {
			after = ""
		}

		isPassed := lastType != "" && s.Type != lastType && (s.Type < lastType) != g.Reverse
		if len(s.ways) > 0 && !isPassed {
			w.add(&source{rows: s.Open(w.view, after, g.Reverse), granted: &s})
		}
	}
}

// addReasons appends the access to an object of the source.
func (s *grantedSource) addReasons(why []op.Reason, h *objects.Header, v state.View, g *op.ObjectQuery) []op.Reason {
	if h.Lifecycle == objects.Tombstoned {
		return why
	}

	if !s.Offered {
		return append(why, s.ways...)
	}

	subject := tenancy.SubjectOf(v, g.Principal) // only the row has the giver

	return grantedOf(v, h).addReasons(why, v, &op.Request{Time: g.Time}, &subject, h)
}

// addGranted adds the sources of grants to a query without a scope.
func (s *selection) addGranted() {
	for _, source := range s.grantedSources() {
		s.addGrantedSource(&source)
	}
}

// addGrantedInScope adds the grants to s.scope, for its members and for its public.
func (s *selection) addGrantedInScope() {
	scope, ok := tenancy.Find(s.view, s.scope)
	if !ok || !s.usesGrants() {
		return
	}

	var org urn.ID
	if scope.Kind == tenancy.KindOrg {
		org = scope.ID
	}

	if s.reached == nil && (s.query.PublicIn != s.scope || !scope.IsPublic()) {
		return
	}

	for _, source := range s.grantedIn(scope.ID, s.reached, s.sourcesOf(scope.ID, org)) {
		if way, _, ok := s.judge.publicWay(scope.ID, source.Type); ok && s.query.PublicIn == s.scope {
			way.Grant = source.Name
			source.ways = append(source.ways, way)
		}

		s.addGrantedSource(&source)
	}
}

// hasTargets reports whether the query reads through some objects. A connector gets only what is shared with it.
func (s *selection) hasTargets() bool {
	return s.query.Through != nil && s.judge != nil && !s.judge.principal.IsConnector()
}

// addThrough adds the objects that inherit access from the targets of the query.
func (s *selection) addThrough() {
	var declared []*grants.Declaration
	for p := range grants.Policies(s.view, s.types...) {
		if d, ok := grants.Inherited(s.view, p.Type); ok {
			declared = append(declared, d)
		}
	}

	for _, id := range *s.query.Through {
		target, ok := objects.Find(s.view, id)
		fits := func(d *grants.Declaration) bool { return d.Fits(target, target.OrgID) }
		if ok && target.Lifecycle == objects.Active && s.selects(target.OrgID) && slices.ContainsFunc(declared, fits) {
			s.addReferrersOf(target)
		}
	}
}

func (s *selection) addReferrersOf(target *objects.Header) {
	r := s.request(op.Target{})
	r.Brief = !s.hasRules() && s.query.Omitted == nil

	ways := waysThrough(s.view, r, target.ID)
	if len(ways) == 0 && len(s.judge.publicThrough(r, target, nil)) == 0 {
		return
	}

	for _, source := range s.sourcesOf(target.ID, target.OrgID) {
		if source.Fits(target, target.OrgID) {
			all := slices.Concat(ways, s.judge.publicThrough(r, target, []string{source.Type}))
			s.addGrantedSource(&grantedSource{source, cmp.Or(target.OrgID, target.OwnerID), all})
		}
	}
}

// addGrantedSource adds a source, unless the rules deny all ways to it.
func (s *selection) addGrantedSource(source *grantedSource) {
	r := s.request(op.NewObject(source.Type))
	if urn.IsValid(source.tenant, urn.PrefixOrg) {
		r.Target.OrgID = source.tenant
	}

	d := s.judge.decide(&r, slices.Clone(source.ways))
	if d.Offered {
		*s.query.Omitted = true
	}

	if !d.Allowed {
		return
	}

	blocks := func(id urn.ID) bool { return consent.HasBlocks(s.view, id) }
	s.sources = append(s.sources, objects.Source{Prefix: source.Prefix, Tenant: source.tenant})
	s.grants = append(s.grants, grant{
		typ: source.Type, ways: live(d.Reasons), byData: true,
		byGiver: source.Offered && s.query.Blocks && (blocks(s.query.Principal) || blocks(source.ways[0].GroupID)),
	})
}

// needsObject reports whether the flags of a class are not enough to decide for an object of the source.
func (g *grant) needsObject(flags byte) bool {
	return g.byGiver || (g.byData && flags&classOffered != 0 && slices.ContainsFunc(g.ways, isPublic))
}

// readsThrough reports whether the principal reads an object by one of the targets of the query.
func (s *selection) readsThrough(h *objects.Header) bool {
	if !s.hasTargets() {
		return false
	}

	r := s.request(op.Object(h.ID))
	r.OmitsInherited = false
	target, ok := inheritedFrom(s.view, &r, h)
	if !ok || !slices.Contains(*s.query.Through, target.ID) {
		return false
	}

	ways := waysThrough(s.view, r, target.ID)
	if h.Accepted(s.view, s.query.Time) {
		ways = append(ways, s.judge.publicThrough(r, target, []string{h.Type})...)
	}

	return s.judge.decide(&r, ways).Allowed
}

// readsAsGranted reports whether a membership gives access to an object that a grant gives to s.scope.
func (s *selection) readsAsGranted(r *op.Request, h *objects.Header) bool {
	if s.reached == nil {
		return false
	}

	ways := grantedOf(s.view, h).addScopeReasons(nil, s.reached, h, false)

	return s.judge.decide(r, applyCut(ways, s.orgCut(h.OrgID), false)).Allowed
}

// mayInherit reports whether the objects of a source can have a way of access that no source of the selection has.
func (s *selection) mayInherit(from *grant) bool {
	return grants.Inherits(s.view, from.typ) && from.ways[0].ThroughID == ""
}
