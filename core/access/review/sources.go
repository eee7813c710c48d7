package review

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// way identifies one path by which a principal has access to an object: a public scope, ownership, a tuple, a membership
// that reaches a scope which the object is shared into, or a connector that sends it. An import counts
// as shared into its incoming scope.
type way struct {
	stage stage
	// scope is the scope that the object is shared into.
	scope urn.ID
	// id is the tuple, the membership, or the group that a grant names; empty for a connector.
	id urn.ID
	// through is the target from which the object inherits the way, if it does.
	through urn.ID
}

// stage is the kind of a way. The stages are searched in this order.
type stage string

const (
	stagePublic stage = "public"
	stageOwner  stage = "owner"
	stageTuple  stage = "tuple"
	stageMember stage = "member"

	stageGrant        stage = "grant"
	stageGrantedScope stage = "granted-scope"
	stageThrough      stage = "through"
)

// wayOf returns the way that a reason describes.
func wayOf(r *op.Reason) way {
	w := way{stage: stageMember, scope: cmp.Or(r.FromScopeID, r.ScopeID), id: r.MembershipID}
	switch {
	case r.Via == op.ViaOwnership:
		w = way{stage: stageOwner}
	case r.Via == op.ViaTuple:
		w = way{stage: stageTuple, id: r.TupleID}
	case r.Via == op.ViaGrant:
		w = way{stage: stageGrant, id: r.GroupID}
	case r.Grant != "":
		w.stage = stageGrantedScope
	}

	w.through = r.ThroughID

	return w
}

// compare orders ways roughly as they are searched.
func (w way) compare(other way) int {
	return cmp.Or(cmp.Compare(w.through, other.through), slices.Index(stages, w.stage)-slices.Index(stages, other.stage),
		strings.Compare(string(w.scope), string(other.scope)), strings.Compare(string(w.id), string(other.id)))
}

var stages = []stage{stagePublic, stageOwner, stageTuple, stageMember, stageGrant, stageGrantedScope, stageThrough}

// candidate is a principal that may have access by a way.
type candidate struct {
	principal urn.ID
	way       way
}

// path is a position in the search: the stage, then the ids that lead to the candidate. For a
// member these are the scope that the object is shared into, the scopes below it down to the scope of
// the membership, the membership and, for a member of a group, its position in the group.
type path []urn.ID

func (p path) then(id urn.ID) path { return append(slices.Clip(p), id) }

func (p path) cursor() op.Cursor { return relation.Position(p).Cursor() }

// parsePath parses a cursor. Its ids are used as keys, so they must have the right form.
func parsePath(cursor string) (path, *fault.Fault) {
	p := path(relation.ParsePosition(cursor))
	if len(p) > 0 && !p.valid() {
		return nil, op.ForeignCursor()
	}
	return p, nil
}

func (p path) valid() bool {
	switch stage(p[0]) {
	case stagePublic, stageOwner:
		return len(p) == 2
	case stageTuple:
		return len(p) >= 2 && urn.IsValid(p[1], urn.PrefixTuple) // a position in a group may follow
	case stageGrant:
		return len(p) >= 2 // a position in a group may follow
	case stageThrough:
		return len(p) == 2 || (len(p) > 2 && p[2:].valid())
	case stageMember, stageGrantedScope:
		for i, id := range p[1:] {
			switch {
			case urn.IsValid(id, urn.PrefixScope, urn.PrefixOrg):
			case i > 0 && urn.IsValid(id, urn.PrefixMembership):
				return true // a position in a group may follow
			default:
				return false
			}
		}
		return len(p) > 1
	}
	return false
}

// sources searches everything that can give access to an object. It calls visit for each row that
// it reads, with an empty candidate if the row leads to none, until visit returns false. A
// principal can occur several times, but only once for each way.
type sources struct {
	v      *op.View
	view   state.View
	at     state.Time
	object urn.ID
	visit  func(p path, c candidate) bool
	// hidden are the scopes whose members are not searched.
	hidden op.ScopeSet
	// past is set for a period: then the search includes what has ended, and view is the newest state.
	past *pastSources
	// byData are the receivers at the time or in the period.
	byData receivers
	// ofTarget reports that another object inherits the access to this one.
	ofTarget bool
}

// after continues the search after a position; an empty one is the start. It returns false if visit has ended it.
func (s *sources) after(p path) bool {
	searches := []func(path) bool{
		s.public, s.owners, s.tuples, s.shares, s.grantedPrincipals, s.grantedScopes, s.inherited,
	}

	for i, search := range searches {
		if len(p) > 0 && stage(p[0]) != stages[i] {
			continue
		}

		if !search(p) {
			return false
		}

		p = nil
	}

	return true
}

func (s *sources) owners(p path) bool {
	var owners []urn.ID
	if s.past != nil {
		owners = s.past.owners
	} else if h, ok := objects.Find(s.view, s.object); ok {
		owners = []urn.ID{h.OwnerID}
	}
	for _, id := range owners {
		if (len(p) == 0 || id > p[1]) && !s.visit(path{urn.ID(stageOwner), id}, candidate{id, way{stage: stageOwner}}) {
			return false
		}
	}
	return true
}

func (s *sources) tuples(p path) bool {
	last := urn.ID("")
	if len(p) > 0 {
		last = p[1]
		if r, ok := tuple.Find(s.view, last); ok && r.ObjectID == s.object && !s.holders(r, p[2:]) {
			return false
		}
	}
	visit := func(r *tuple.Row) bool {
		last = r.ID
		return s.visit(path{urn.ID(stageTuple), r.ID}, candidate{r.SubjectID, way{stage: stageTuple, id: r.ID}}) && s.holders(r, nil)
	}
	if s.past != nil {
		return s.past.tuples(last, visit)
	}
	for r := range tuple.Granting(s.view, s.object, last) {
		if !visit(r) {
			return false
		}
	}
	return true
}

// holders searches the members of the group that is the subject of a tuple, after a position. An offer does not reveal them.
func (s *sources) holders(r *tuple.Row, p path) bool {
	members := relation.Members
	if s.past != nil {
		members = relation.PastMembers
	}
	if !r.Extends || tuple.LevelOf(r.Relation) == op.None || !seesHoldersOf(s.v, r.ID) {
		return true
	}
	for position, member := range members(s.view, r.SubjectID, relation.Position(p)) {
		if !s.visit(append(path{urn.ID(stageTuple), r.ID}, position...), candidate{member, way{stage: stageTuple, id: r.ID}}) {
			return false
		}
	}
	return true
}

// shares searches the scopes that the object is shared into.
func (s *sources) shares(p path) bool {
	start := path{urn.ID(stageMember)}
	last := urn.ID("")
	if len(p) > 1 {
		last = p[1]
		if h, ok := tenancy.Find(s.view, last); ok && !s.scope(start.then(last), last, h, p[2:]) {
			return false
		}
	}
	var home urn.ID
	if s.past != nil {
		home = s.past.home
	}

	search := func(into *tenancy.Projection) bool {
		at, c := start.then(into.ScopeID), candidate{}
		if into.Outgoing {
			c = candidate{into.ScopeID.WithPrefix(urn.PrefixService), way{stage: stageMember, scope: into.ScopeID}}
		}
		if !s.visit(at, c) {
			return false
		}
		h, ok := tenancy.Find(s.view, into.ScopeID)
		return !ok || !into.Live() && s.past == nil || s.scope(at, into.ScopeID, h, nil)
	}

	more := true
	eachShare(s.view, s.object, home, last, func(into *tenancy.Projection) bool {
		more = search(into)
		return more
	})

	return more
}

// eachShare calls fn with the projections of an object after a scope, until it returns false. The home of an object and
// the incoming scope of an import count as its first projection, which has no ID. home is the one that it had before a
// promotion, or empty.
func eachShare(v state.View, object, home, after urn.ID, fn func(p *tenancy.Projection) bool) {
	if h, ok := objects.Find(v, object); ok && h.IsImport() {
		home = state.OrZero(tenancy.IncomingOf(v, h.OwnerID)).ID
	} else if ok {
		home = cmp.Or(h.HomeID, home)
	}

	if home != "" && after == "" {
		first := tenancy.Projection{ScopeID: home, ObjectID: object, Status: tenancy.StatusActive}
		if p, ok := tenancy.Projected(v, home, object); ok { // it was shared there after a promotion
			first.ID = p.ID
		}
		if !fn(&first) {
			return
		}
	}
	if after == home {
		after = ""
	}
	tenancy.SharesAfter(v, object, after)(func(p *tenancy.Projection) bool { return p.ScopeID == home || fn(p) })
}

// sends reports whether a projection is into the outgoing scope of a connector's principal.
func sends(principal urn.ID, p *tenancy.Projection) bool {
	return p.Outgoing && p.ScopeID.WithPrefix(urn.PrefixService) == principal
}

// scope searches the members of a scope and of those below it, after a position in it. The object is
// shared into the scope into.
func (s *sources) scope(at path, into urn.ID, h *tenancy.Header, p path) bool {
	if !h.Shares() && s.past == nil || s.hidden.Has(into) {
		return true
	}
	last := urn.ID("")
	if len(p) > 0 && urn.IsValid(p[0], urn.PrefixScope) {
		last = p[0]
		if below, ok := tenancy.Find(s.view, last); ok && !s.scope(at.then(last), into, below, p[1:]) {
			return false
		}
	} else if !s.members(at, into, h.ID, p) {
		return false
	}
	for below := range tenancy.Below(s.view, h.ID, last).Each {
		if !s.visit(at.then(below.ID), candidate{}) || below.Inherits() && !s.scope(at.then(below.ID), into, below, nil) {
			return false
		}
	}
	return true
}

func (s *sources) members(at path, into, scope urn.ID, p path) bool {
	last := urn.ID("")
	if len(p) > 0 {
		last = p[0]
		if m, ok := tenancy.FindMembership(s.view, last); ok && !s.group(at.then(last), into, m, p[1:]) {
			return false
		}
	}
	for m := range tenancy.MembersAfter(s.view, scope, last) {
		c := candidate{}
		if s.counts(m) {
			c = candidate{m.PrincipalID, way{stage: stageMember, scope: into, id: m.ID}}
		}
		if !s.visit(at.then(m.ID), c) || !s.group(at.then(m.ID), into, m, nil) {
			return false
		}
	}
	return true
}

// counts reports whether a membership may give access at the time or in the period of the search.
func (s *sources) counts(m *tenancy.Membership) bool {
	if s.past != nil {
		return s.past.lived(m)
	}
	return m.Live(s.at)
}

// group searches the principals that share a membership, after a position.
func (s *sources) group(at path, into urn.ID, m *tenancy.Membership, p path) bool {
	members, extends := relation.Members, m.Extends
	if s.past != nil {
		members, extends = relation.PastMembers, true // a rollback may have reset Extends
	}
	if !extends || !s.counts(m) || !relation.IsGroup(s.view, m.PrincipalID) || !seesMembersOf(s.v, m.ID) {
		return true
	}
	for position, member := range members(s.view, m.PrincipalID, relation.Position(p)) {
		if !s.visit(slices.Concat(at, path(position)), candidate{member, way{stage: stageMember, scope: into, id: m.ID}}) {
			return false
		}
	}
	return true
}
