package access

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The flags in the class of an object.
const (
	classDeleted byte = 1 << iota
	classOffered
	classRuled
)

// ClassOf returns the property objects.Class: flags, the organization and the giver of an offered object, each after its length, and the owner. It changes only
// with the header and with the key for which rules.BoundObject returns the object.
func ClassOf(v state.View, h *objects.Header) search.Value {
	var flags byte
	if h.Lifecycle == objects.Tombstoned {
		flags |= classDeleted
	}
	if h.OfferedBy != "" {
		flags |= classOffered
	}
	if rules.HasBound(v, h.ID) {
		flags |= classRuled
	}
	class := append(search.Value{flags, byte(len(h.OrgID))}, h.OrgID...)
	if h.OfferedBy != "" {
		class = append(binary.AppendUvarint(class, uint64(len(h.OfferedBy))), h.OfferedBy...)
	}
	return append(class, h.OwnerID...)
}

// parseClass returns the parts of a class.
func parseClass(class search.Value) (flags byte, org, giver, owner []byte) {
	flags, org, owner = class[0], class[2:2+class[1]], class[2+class[1]:]
	if flags&classOffered != 0 {
		length, n := binary.Uvarint(owner)
		giver, owner = owner[n:][:length], owner[n:][length:]
	}
	return flags, org, giver, owner
}

// selection implements objects.Selection. It decides once for each source what objectIterator decides for each object.
type selection struct {
	reader
	scope     urn.ID
	deleted   search.Admission
	cacheable bool
	sources   []objects.Source
	// owned is the number of sources, at the beginning, with the principal's own objects.
	owned int
	// reached is how the principal reaches scope, and importer is the owner of the imports in it.
	reached  *reachedScope
	importer urn.ID
	// org is the organization that Admit has seen last, and open its result.
	org  urn.ID
	open bool
	// grants are the origins of the sources. masked has the results of unlessMasked, and lastMasked the latest one.
	grants     []grant
	masked     map[maskClass]search.Admission
	lastMasked struct {
		maskClass
		how search.Admission
	}
}

// grant is the type of the objects of a source, their home, and the ways in which the principal reads them.
type grant struct {
	typ  string
	home urn.ID
	ways []op.Reason
}

// maskClass is all that the mask of an object without rules of its own depends on.
type maskClass struct {
	source int
	org    urn.ID
	owns   bool
}

// Select implements objects.Selector.
func (Authorizer) Select(v state.View, g op.ObjectQuery, scope urn.ID, deleted search.Admission, affected objects.Affected) objects.Selection {
	s := &selection{reader: newReader(v, g), scope: scope, deleted: deleted, cacheable: true}
	s.redactions, s.affected, s.masked = rules.LoadRedactions(v), affected, map[maskClass]search.Admission{}
	s.open = s.selects("")
	switch {
	case s.judge == nil:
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
	default:
		for _, org := range s.holdings(s.orgsOfSubject()) {
			tenant := org
			if org == "" || org == objects.OfferedOrg {
				tenant = g.Principal
			}
			s.add(objects.OwnedPrefix(g.Principal, org), objects.Source{Tenant: tenant}, []op.Reason{ownership("")})
		}
		s.owned = len(s.sources)
		if !g.Owned {
			s.addShared(ReadableKey(g.Principal).Find(v, g.Time))
		}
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
		if why := s.importReasons(scope); len(why) > 0 {
			s.add(objects.OwnedPrefix(scope.SourceID, scope.ParentID), objects.Source{Tenant: scope.ParentID, Sealed: true}, why)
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
			s.sources, s.grants = append(s.sources, source), append(s.grants, grant{typ, home, live(d.Reasons)})
		case d.Offered && !source.IsEmpty(s.view):
			*s.query.Omitted = true
		}
	}
}

func (s *selection) Sources() []objects.Source { return s.sources }

func (s *selection) Cacheable() bool { return s.cacheable }

func (s *selection) Admit(source int, class search.Value) search.Admission {
	flags, org, giver, owner := parseClass(class)
	if string(org) != string(s.org) {
		s.org = urn.ID(org)
		s.open = s.selects(s.org) && s.orgCut(s.org) == ""
	}
	switch {
	case !s.open, s.query.Owned && string(owner) != string(s.query.Principal):
		return search.Skip
	case source < s.owned && s.ignoresOwnership(flags, giver):
		return search.Skip
	case flags == 0:
		return s.unlessMasked(source, owner)
	case flags&classDeleted != 0 && (source >= s.owned || s.deleted == search.Skip):
		return search.Skip
	case flags&classRuled != 0 && s.hasRules(), flags&classOffered != 0 && s.query.Owned:
		return search.Single
	case flags&classDeleted != 0:
		return max(s.deleted, s.unlessMasked(source, owner))
	}
	return s.unlessMasked(source, owner)
}

// ignoresOwnership reports whether the ownership of an object in s.org is an offer that does not count for the query.
func (s *selection) ignoresOwnership(flags byte, giver []byte) bool {
	if giver == nil && s.query.Omitted == nil {
		return false
	}
	way := ownership(urn.ID(giver))
	if s.query.Blocks && s.judge.isRefused(&way, s.org) {
		return true
	}
	if s.query.Omitted == nil || !s.judge.isOffered(&way, s.org) {
		return false
	}
	if flags&classDeleted == 0 {
		*s.query.Omitted = true
	}
	return true
}

// unlessMasked returns search.Cached, unless the source hides a part of an object in s.org that the query looks at. Other sources can only
// reveal more of it.
func (s *selection) unlessMasked(source int, owner []byte) search.Admission {
	if s.redactions == nil {
		return search.Cached
	}
	class := maskClass{source, s.org, string(owner) == string(s.query.Principal)}
	if class == s.lastMasked.maskClass && s.lastMasked.how != search.Skip {
		return s.lastMasked.how
	}
	how, known := s.masked[class]
	g := &s.grants[source]
	if !known {
		how = s.admitMasked(&objects.Header{Type: g.typ, HomeID: g.home, OrgID: s.org, OwnerID: urn.ID(owner)}, g.ways)
		s.masked[class] = how
	}
	s.lastMasked.maskClass, s.lastMasked.how = class, how
	return how
}

// Others returns the objects of the tuples of the principal and its groups.
func (s *selection) Others() iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		if s.judge == nil || s.judge.principal.IsConnector() || s.query.Owned || s.scope != "" {
			return
		}
		subjects := []urn.ID{s.query.Principal}
		for _, group := range s.subject.Groups {
			subjects = append(subjects, group.ID)
		}
		g := s.query
		for _, g.Type = range s.types {
			for _, g.Principal = range subjects {
				if rows := tuple.Listed(s.view, g); rows != nil && !s.yieldObjects(rows, g, yield) {
					return
				}
			}
		}
	}
}

func (s *selection) yieldObjects(rows *state.Rows[tuple.Row], g op.ObjectQuery, yield func(urn.ID) bool) bool {
	defer rows.Close()
	for rows.Next() {
		if id, _ := tuple.ObjectAt(rows.Key(), g); inOrg(s.view, op.Object(id), g.OrgID) && !yield(id) {
			return false
		}
	}
	return true
}

func (s *selection) Reads(h *objects.Header) bool {
	g := &s.query
	if !s.selects(h.OrgID) || g.Owned && !s.owns(h) || h.HomeID != "" && (h.HomeID != g.HomeID || s.reached == nil) {
		return false
	}
	r := s.request(op.Object(h.ID))
	if s.scope == "" || s.judge == nil || s.judge.principal.IsConnector() && g.HomeID == "" || h.OwnerID == s.importer || h.HomeID != "" {
		d := Authorizer{}.Decide(s.view, r)
		s.noteOmitted(&d, h)
		return d.Allowed
	}
	r.Target.Type = h.Type
	share, ok := tenancy.Projected(s.view, s.scope, h.ID)
	if !ok || s.reached == nil {
		return false
	}
	for paths := range slices.Chunk(s.reached.paths, 1) { // one is enough, and each scope below can add one
		one := reachedScope{s.reached.scope, paths}
		if s.judge.decide(&r, applyCut(one.addReasons(nil, h, share, false), s.orgCut(h.OrgID), false)).Allowed {
			return true
		}
	}
	return false
}
