package access

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// selection implements objects.Selection. It decides once for each source what objectIterator decides for each object.
type selection struct {
	reader
	scope     urn.ID
	deleted   search.Admission
	cacheable bool
	sources   []objects.Source
	// owned is the number of sources, at the beginning, with the principal's own objects.
	owned int
	// reached is how the principal reaches scope. For an incoming scope, importer is the owner of the imports in it,
	// and imports are the ways to them.
	reached  *reachedScope
	importer urn.ID
	imports  []op.Reason
	// publicOrg is the organization of scope, if the principal has public access to it.
	publicOrg urn.ID
	// grants are the origins of the sources.
	grants []grant
}

// grant is the type of the objects of a source, their home, and the ways in which the principal reads them.
type grant struct {
	typ  string
	home urn.ID
	ways []op.Reason
	// tuples is nil unless the source has the objects of tuples.
	tuples *tupleGrant
	// byData is set if the data of the objects give the access. byGiver reports that it can depend on each one's giver.
	byData, byGiver bool
}

// Select implements objects.Selector.
func (Authorizer) Select(v state.View, g op.ObjectQuery, scope urn.ID, deleted search.Admission, affected objects.Affected) objects.Selection {
	s := &selection{reader: newReader(v, g), scope: scope, deleted: deleted, cacheable: true}
	s.redactions, s.affected = rules.LoadRedactions(v), affected

	switch {
	case s.judge == nil, g.OnlyThrough:
	case g.HomeID != "":
		s.scope = g.HomeID
		if scope == "" || scope == g.HomeID {
			s.addScope(s.subject.Held(v, g.HomeID))
		}
	case s.judge.principal.IsConnector():
		s.cacheable = false // the rights of each owner count
		if out, ok := tenancy.OutgoingOf(v, g.Principal); ok && (scope == "" || tenancy.SameScope(scope, out.ID)) {
			s.add(tenancy.SharedPrefix(out.ID), objects.Source{}, []op.Reason{{Via: op.ViaConnector, ScopeID: out.ID, Level: op.Read}})
		}
	case scope != "":
		held, _ := s.subject.Reaching(v, slices.Values([]urn.ID{scope}), s.suffice)
		s.addScope(held)
		if g.PublicIn == scope {
			s.addPublic()
		}
		s.addGrantedInScope()
	default:
		for _, org := range s.holdings(s.orgsOfSubject()) {
			tenant := org
			switch org {
			case "":
				tenant = g.Principal
			case objects.OfferedOrg:
				tenant = objects.OffersOf(g.Principal)
			}
			s.add(objects.OwnedPrefix(g.Principal, org), objects.Source{Tenant: tenant}, []op.Reason{ownership("")})
		}
		s.owned = len(s.sources)
		if !g.Owned {
			s.addShared(ReadableKey(g.Principal).Find(v, g.Time))
			s.addTuples()
			s.addGranted()
		}
		if g.BranchID != "" {
			s.addBranch()
		}
	}

	if s.hasTargets() {
		s.addThrough()
	}

	return s
}

// suffice reports whether further memberships would change nothing about s.scope. Only rules and offers distinguish the ways to it.
func (s *selection) suffice(held []tenancy.Holding) bool {
	if s.hasRules() || s.query.Omitted != nil {
		return false
	}
	reached := reachableScopes(s.view, s.query.Time, false, held).find(s.scope)
	return reached != nil && slices.ContainsFunc(reached.addReasons(nil, &objects.Header{}, &anyShare, false), func(way op.Reason) bool {
		return way.Givers == op.Givers{}
	})
}

// addScope adds s.scope, if the memberships reach it.
func (s *selection) addScope(held []tenancy.Holding) {
	all := reachableScopes(s.view, s.query.Time, false, held)
	s.reached = all.find(s.scope)
	s.addShared(all.readable(held, s.scope))
}

// addPublic adds the public access to s.scope. A member has the sources already, which then get a further way.
func (s *selection) addPublic() {
	h, ok := tenancy.Find(s.view, s.scope)
	if !ok || !h.IsPublic() {
		return
	}
	prefix, types := tenancy.SharedPrefix(s.scope), s.types
	if s.query.Type == "" {
		types = objects.TypesUnder(s.view, prefix)
	}
	asMember := map[string]int{}
	for i := range s.grants {
		asMember[s.grants[i].typ] = i
	}
	root, _ := h.Root(s.view)
	for _, typ := range types {
		way, org, ok := s.judge.publicWay(s.scope, typ)
		r := s.request(op.NewObject(typ))
		if !ok || !s.judge.decide(&r, []op.Reason{way}).Allowed {
			continue
		}
		s.publicOrg = org
		if i, ok := asMember[typ]; ok {
			s.grants[i].ways = append(slices.Clip(s.grants[i].ways), way)
			continue
		}
		s.sources = append(s.sources, objects.Source{Prefix: slices.Clip(prefix).String(typ), Tenant: cmp.Or(org, root.OwnerID)})
		s.grants = append(s.grants, grant{typ: typ, ways: []op.Reason{way}})
	}
}

// readsIn reports whether a way of a grant counts for the objects of an organization. A public way is the last one.
func (s *selection) readsIn(org urn.ID, g *grant) bool {
	if g.tuples != nil || g.ways[0].ThroughID != "" { // they count for outsiders too
		return true
	}
	return !isPublic(g.ways[0]) && s.orgCut(org) == "" || isPublic(g.ways[len(g.ways)-1]) && publishes(s.publicOrg, org)
}

// waysIn returns the ways that count for the objects of an organization.
func (s *selection) waysIn(org urn.ID, ways []op.Reason) []op.Reason {
	member, public := s.orgCut(org) == "", publishes(s.publicOrg, org)
	if member && public {
		return ways
	}
	return slices.DeleteFunc(slices.Clone(ways), func(way op.Reason) bool {
		if way.ThroughID != "" {
			return false
		}
		if isPublic(way) {
			return !public
		}
		return !member && way.Via != op.ViaTuple
	})
}

// addShared adds the shares into scopes, and the imports in them.
func (s *selection) addShared(all Readable) {
	s.sources, s.grants = slices.Grow(s.sources, len(all.scopes)), slices.Grow(s.grants, len(all.scopes))
	for _, scope := range all.scopes {
		s.add(scope.prefix, objects.Source{Tenant: scope.tenant}, scope.ways)
		if s.query.HomeID != "" {
			s.addHome(objects.Source{Tenant: scope.tenant})
		}
	}
	for _, scope := range all.incoming {
		s.importer = scope.SourceID
		s.imports = s.importReasons(scope)
		if len(s.imports) > 0 {
			source := objects.Source{Tenant: scope.ParentID, Sealed: true}
			s.add(objects.OwnedPrefix(scope.SourceID, scope.ParentID), source, s.imports)
		}
	}
}

// add adds a source for each type under a prefix, unless the rules deny all of the reasons for it.
func (s *selection) add(prefix key.Key, source objects.Source, why []op.Reason) {
	s.addIn("", prefix, source, why)
}

// addHome adds the objects in the environment of the query.
func (s *selection) addHome(source objects.Source) {
	home := s.query.HomeID
	s.addIn(home, objects.OwnedPrefix(home, ""), source, s.reached.addReasons(nil, &objects.Header{}, &anyShare, false))
}

func (s *selection) addIn(home urn.ID, prefix key.Key, source objects.Source, why []op.Reason) {
	types := s.types
	if s.query.Type == "" {
		types = objects.TypesUnder(s.view, prefix)
	}
	// An organization can only make an offer accepted, so its lookup is needless unless a reason is refused without one.
	blocks := s.query.Blocks && slices.ContainsFunc(why, func(way op.Reason) bool { return s.judge.isRefused(&way, "") })
	for _, typ := range types {
		r := s.request((&objects.Header{Type: typ, HomeID: home}).Target())
		r.Blocks = blocks
		source.Prefix = slices.Clip(prefix).String(typ)
		switch d := s.judge.decide(&r, slices.Clone(why)); {
		case d.Allowed:
			s.sources = append(s.sources, source)
			s.grants = append(s.grants, grant{typ: typ, home: home, ways: live(d.Reasons)})
		case d.Offered && !source.IsEmpty(s.view):
			*s.query.Omitted = true
		}
	}
}

func (s *selection) Sources() []objects.Source { return s.sources }

func (s *selection) Cacheable() bool { return s.cacheable }

// usesOffersFully reports whether the query names a scope, an environment or an organization, or is one of a connector.
func (s *selection) usesOffersFully() bool {
	namesOrg := s.query.OrgID != "" && s.query.OrgID != op.Personal

	return s.scope != "" || s.query.OnlyThrough || namesOrg || !s.cacheable
}

func (s *selection) IsOffered(source int) bool {
	if t := s.grants[source].tuples; t != nil {
		return t.isOffered(s.view)
	}

	if s.usesOffersFully() {
		return false
	}
	org := s.sources[source].Tenant
	if source < s.owned && org == objects.OffersOf(s.query.Principal) {
		return !consent.TrustsAll(s.view)
	}
	if !strings.HasPrefix(string(org), urn.PrefixOrg+"_") {
		org = ""
	}
	for i := range s.grants[source].ways {
		way := &s.grants[source].ways[i]
		if org == "" && way.Givers == (op.Givers{}) || !s.judge.isOffered(way, org) {
			return false
		}
	}
	return true
}

// Others returns the drafts of an environment.
func (s *selection) Others() iter.Seq[urn.ID] { return s.yieldDrafts }

func (s *selection) Reads(h *objects.Header) bool {
	g := &s.query
	if h.IsFile() || g.Type != "" && !slices.Contains(s.types, h.Type) {
		return false
	}
	if h.IsDraft() {
		return s.reached != nil && s.decideListed(h).Allowed
	}
	if !s.selects(h.OrgID) || g.Owned && !s.owns(h) || h.HomeID != "" && !s.hasHome(h.HomeID) {
		return false
	}

	if through := s.readsThrough(h); through || g.OnlyThrough {
		return through
	}

	r := s.request(op.Object(h.ID))
	if s.scope == "" || s.judge == nil || (s.judge.principal.IsConnector() && g.HomeID == "") || h.HomeID != "" {
		d := Authorizer{}.Decide(s.view, r)
		s.noteOmitted(&d, h)
		return d.Allowed
	}

	if h.OwnerID == s.importer { // its shares into other scopes do not count
		d := s.judge.decide(&r, slices.Clone(s.imports))
		s.noteOmitted(&d, h)

		return d.Allowed && h.Lifecycle == objects.Active
	}

	r.Target.Type = h.Type
	if s.readsAsMember(&r, h) || s.readsAsGranted(&r, h) {
		return true
	}
	return g.PublicIn == s.scope && s.judge.decide(&r, s.judge.publicReasons(&r)).Allowed
}

// hasHome reports whether the selection has the objects of an environment.
func (s *selection) hasHome(home urn.ID) bool {
	return home == s.query.HomeID && s.reached != nil || home == s.query.BranchID && s.scope == ""
}

// readsAsMember reports whether a membership gives access to the share of an object into s.scope.
func (s *selection) readsAsMember(r *op.Request, h *objects.Header) bool {
	share, ok := tenancy.Projected(s.view, s.scope, h.ID)
	if !ok || s.reached == nil || (h.IsImport() && !s.routes(h.OwnerID)) {
		return false
	}

	for paths := range slices.Chunk(s.reached.paths, 1) { // one is enough, and each scope below can add one
		one := reachedScope{s.reached.scope, paths}
		if s.judge.decide(r, applyCut(one.addReasons(nil, h, share, false), s.orgCut(h.OrgID), false)).Allowed {
			return true
		}
	}
	return false
}
