package review

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// pastSources finds what gave access to an object at some time in a period. Memberships and shares
// keep their rows; owners and relationships that have ended are found by the audit trail.
type pastSources struct {
	v      *op.View
	object urn.ID
	period period
	owners []urn.ID
	// home is the scope of the environment that the object was in during the period, if any.
	home urn.ID
	// own is timeline.own.
	own bool
	// hidden is timeline.hidden.
	hidden op.ScopeSet
	// byData and ofTarget are as in sources. targets has the results of target.
	byData   receivers
	ofTarget bool
	targets  map[urn.ID]*pastSources
	// states counts the past states that findReceivers has opened, also for the targets.
	states *int
}

// findOwners sets the owners in the period, sorted, and the home.
func (s *pastSources) findOwners() {
	add := func(past state.View) {
		if h, ok := objects.Find(past, s.object); ok {
			s.owners, s.home = append(s.owners, h.OwnerID), cmp.Or(h.HomeID, s.home)
		}
	}
	s.v.AtRevision(s.period.start.revision, add)
	changes := audit.Filter{Entity: op.EntityObject, Since: s.period.start.at, Action: "create,ownership_transfer,rollback," + objects.ActionPromote}
	s.entries(changes, func(e *chain.Entry) bool {
		s.v.AtRevision(e.Revision, add)
		return true
	})
	s.owners = slicesx.SortUnique(s.owners)
}

// entries calls visit for the audit entries of successful changes that match a filter, until the end of the period.
// Without a target in the filter, they belong to the object and its shares.
func (s *pastSources) entries(filter audit.Filter, visit func(e *chain.Entry) bool) (more bool) {
	filter.Outcome = chain.OK
	filter.TargetID = cmp.Or(filter.TargetID, s.object)
	filter.Until = s.period.until

	more = true
	for after, left := uint64(0), true; left && more; {
		after, left = audit.Walk(s.v, filter, after, false, func(e *chain.Entry) bool {
			more = visit(e)
			return more
		})
	}
	return more
}

// tuples calls visit for the relationships to the object in order of creation, after a given one. It
// includes those that ended before the period, which a rollback may have restored.
func (s *pastSources) tuples(last urn.ID, visit func(r *tuple.Row) bool) bool {
	more := true
	oldest, _ := audit.Start(s.v.Now)
	s.v.AtRevision(oldest, func(past state.View) {
		for r := range tuple.Granting(past, s.object, last) {
			last, more = r.ID, visit(r)
			if !more {
				break
			}
		}
	})
	created := audit.Filter{Entity: tuple.Entity, Action: "tuple_create"}
	if last != "" {
		if r, ok := tuple.Find(s.v.Now, last); ok {
			created.Since = r.CreatedAt
		}
	}
	return more && s.entries(created, func(e *chain.Entry) bool {
		r, ok := tuple.Find(s.v.Now, e.TargetID)
		return !ok || r.ObjectID != s.object || r.ID <= last || visit(r)
	})
}

// lived reports whether a membership may have been active in the period: it is active now, or was
// changed since.
func (s *pastSources) lived(m *tenancy.Membership) bool {
	return m.CreatedAt <= s.period.until && (m.Live(s.period.start.at) || m.UpdatedAt >= s.period.start.at)
}

// first returns the first way by which a principal may have had access in the period.
func (s *pastSources) first(principal urn.ID) way {
	if _, ok := audiences[principal]; ok {
		return way{stage: stagePublic}
	}
	if slices.Contains(s.owners, principal) {
		return way{stage: stageOwner}
	}
	first := way{}
	consider := func(w way) {
		if (first == way{}) || w.compare(first) < 0 {
			first = w
		}
	}
	for _, t := range pastTuples(s.v.Now, principal, s.object) {
		searched := t.Group.ID == "" || tuple.LevelOf(t.Relation) > op.None && (s.own || seesHoldersOf(s.v, t.ID))
		if searched && t.CreatedAt <= s.period.until && (t.EndedAt == 0 || t.EndedAt > s.period.start.at) {
			consider(way{stage: stageTuple, id: t.ID})
		}
	}
	if (first != way{}) {
		return first
	}
	reached := reachedBy(s.v.Now, principal)
	eachShare(s.v.Now, s.object, s.home, "", func(p *tenancy.Projection) bool {
		if sends(principal, p) {
			consider(way{stage: stageMember, scope: p.ScopeID})
		}
		for _, m := range reached[p.ScopeID] {
			if s.isSearched(p.ScopeID, m, principal) {
				consider(way{stage: stageMember, scope: p.ScopeID, id: m.ID})
			}
		}
		return true
	})
	if (first != way{}) {
		return first
	}

	return s.firstByData(principal, reached)
}

// isSearched reports whether the search finds a principal by a membership that reaches a scope.
func (s *pastSources) isSearched(scope urn.ID, m *tenancy.Membership, principal urn.ID) bool {
	return s.lived(m) && !s.hidden.Has(scope) && (s.own || m.PrincipalID == principal || seesMembersOf(s.v, m.ID))
}

// unfinished is a principal whose access continues on the next page: the moment up to which it is
// listed, when its current access began, and the highest level since.
type unfinished struct {
	moment
	from      state.Time
	level     op.Level
	principal urn.ID
}

// parsePosition parses a cursor of Readers.
func parsePosition(cursor string) (p path, rest *unfinished, f *fault.Fault) {
	cursor, more, cut := strings.Cut(cursor, "|")
	if p, f = parsePath(cursor); f != nil || !cut {
		return p, nil, f
	}
	rest = &unfinished{}
	if _, err := fmt.Sscanf(more, "%d %d %d %d %d %s", &rest.revision, &rest.at, &rest.sequence, &rest.from, &rest.level, &rest.principal); err != nil || rest.revision == 0 {
		return nil, nil, op.ForeignCursor()
	}
	return p, rest, nil
}

// pastReaders lists the access to an object in a period.
type pastReaders struct {
	*pastSources
	// target is the object, or one of its files.
	target    urn.ID
	size      int
	decisions int
	items     []Reader
	next      op.Cursor
}

// pastReaders returns a page of the principals that could read the object in a period.
func (in *WhoInput) pastReaders(v *op.View, p period, start path, rest *unfinished) (page op.Page[Reader]) {
	l := pastReaders{pastSources: &pastSources{v: v, object: objects.Granting(v.Now, in.ID), period: p}, target: in.ID, size: in.Size(), decisions: maxDecisions}
	l.hidden = access.HiddenScopes(v, in.ID)
	l.findOwners()
	l.findReceivers()
	defer func() {
		page.Warning = warningIf(l.byData.partial || access.ConcealedIn(v, v.Now, in.ID).Partial)
		if l.isExhausted() {
			page.Warning = tooManyChanges
		}
	}()

	if rest != nil {
		changes := p.changes(v, rest.sequence)
		defer changes.Close()
		if !l.list(start, changes, rest) {
			return op.NewPage(l.items, l.next)
		}
		if len(l.items) == l.size {
			return op.NewPage(l.items, start.cursor())
		}
	}
	changes := p.changes(v, p.start.sequence)
	defer changes.Close()
	seen := 0
	search := sources{v: v, view: v.Now, object: l.object, past: l.pastSources, hidden: l.hidden, byData: l.byData}
	search.visit = func(at path, c candidate) bool {
		seen++
		if c.principal != "" && l.first(c.principal) == c.way && !l.list(at, changes, &unfinished{moment: p.start, principal: c.principal}) {
			return false
		}
		if len(l.items) == l.size || seen == op.PageScan {
			l.next = at.cursor()
		}
		return l.next == ""
	}
	search.after(start)
	return op.NewPage(l.items, l.next)
}

// list adds the access of a principal after a moment. It returns false if the page ends before that is
// complete.
func (l *pastReaders) list(at path, changes *audit.Changes, u *unfinished) bool {
	t := timeline{
		v: l.v, question: access.Question{PrincipalID: u.principal, Action: "read", ObjectID: l.target},
		until: l.period.until, changes: changes, decisions: &l.decisions, hidden: l.hidden,
	}
	t.begin(u.moment)
	current := newReader(u.principal)
	current.From, current.Level = u.from, u.level
	if u.from != 0 {
		l.v.AtRevision(audit.RevisionAt(l.v.Now, u.from), func(past state.View) { current.Why = t.answerAt(past, u.from).Why })
	}
	var ended bool
	for found := true; found; {
		switch {
		case t.answer.Allowed && current.From == 0:
			current.From, current.Level, current.Why = t.at, t.answer.Level, t.answer.Why
		case t.answer.Allowed:
			current.Level = max(current.Level, t.answer.Level)
		case current.From != 0:
			current.Until = t.at
			l.items = append(l.items, current)
			current = newReader(u.principal)
		}
		if len(l.items) == l.size {
			break
		}
		found, ended = t.next()
		if ended {
			if current.From != 0 {
				l.items = append(l.items, current)
			}
			return true
		}
	}
	l.next = op.Cursor(fmt.Sprintf("%s|%d %d %d %d %d %s", at.cursor(), t.revision, t.at, t.sequence, current.From, current.Level, u.principal))
	return false
}
