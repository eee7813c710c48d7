package access

import (
	"cmp"
	"container/heap"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// pageScan is the maximum number of objects that one iterator reads.
const pageScan = 1000

// Visible implements op.Authorizer. It merges the objects that the principal owns, those shared
// into each scope that it reaches, imports, and the objects of its tuples. All sources have the requested order,
// so the cost depends on the size of the page and not of the store. For a principal in many scopes, a
// shareScan replaces the sources of the scopes as long as it is cheaper.
func (Authorizer) Visible(v state.View, g op.ObjectQuery) op.ObjectIterator {
	if _, ok := g.After.Bytes(); !ok {
		g.After = ""
	}
	g.ByType = g.ByType && g.Type == "" // objects of one type are ordered by ID
	w := &objectIterator{reader: newReader(v, g), sources: sources{query: g}}
	if w.judge == nil {
		return w
	}
	switch {
	case g.HomeID != "":
		w.addEnvironment()
	case w.judge.principal.IsConnector():
		w.addOutgoing()
	default:
		w.addSources()
		if g.Homed != op.OmitHomed {
			w.addHomes(w.subject.InEnvironments(v))
		} else if g.BranchID != "" {
			w.addHomes(w.subject.Held(v, g.BranchID))
		}
	}
	heap.Init(&w.sources)
	return w
}

// addSources adds the sources of a principal that does not represent a connector.
func (w *objectIterator) addSources() {
	v, g := w.view, w.query
	var orgs []urn.ID
	if w.subject.InMoreThan(v, mergedScopes) && (g.Owned || !g.ByType) {
		orgs = w.orgsOfSubject()
		if !g.Owned && len(w.types) > 0 {
			w.scan = newShareScan(v, &w.subject, g, w.types)
			w.addImportsOfOrgs(orgs)
		}
	} else {
		held := w.subject.AllHeld(v)
		for _, m := range held {
			if m.Root != "" && m.Live(g.Time) {
				orgs = append(orgs, m.ScopeID)
			}
		}
		if !g.Owned {
			w.addImportsOfHeld(w.addScopes(held), held)
		}
	}

	w.addOwnedAndTuples(orgs)
	if !g.Owned {
		w.addGranted()
	}
}

// addOwnedAndTuples adds the sources for the objects that the principal owns, in the organizations
// and without one, and for the objects of its tuples.
func (w *objectIterator) addOwnedAndTuples(orgs []urn.ID) {
	orgs, g := w.holdings(orgs), w.query
	for _, g.Type = range w.types {
		for _, g.OrgID = range orgs {
			for _, rows := range objects.Owned(w.view, g) {
				w.add(&source{rows: rows})
			}
		}
		if !g.Owned {
			w.addTuples(g)
		}
	}
}

// addTuples adds the sources for the tuples of the principal and its groups.
func (w *objectIterator) addTuples(g op.ObjectQuery) {
	if rows := tuple.Listed(w.view, g); rows != nil {
		w.add(&source{rows: rows, tuples: rows})
	}
	for _, group := range w.subject.Groups {
		g.Principal = group.ID
		if rows := tuple.Listed(w.view, g); rows != nil {
			w.add(&source{rows: rows, tuples: rows, group: group})
		}
	}
}

// addScopes adds a source for each scope that the memberships reach, after the current object.
func (w *objectIterator) addScopes(held []tenancy.Holding) *reachability {
	g := w.query
	g.After = cmp.Or(w.id, g.After)
	s := reachableScopes(w.view, g.Time, false, held)
	reached := s.reached
	for _, g.Type = range w.types {
		for i := range reached {
			rows := tenancy.Listed(w.view, reached[i].scope, g)
			w.add(&source{rows: rows, reached: &reached[i], shared: rows})
		}
	}
	return s
}

// scanShares returns the shares of the next object if the scan finds them. It replaces a scan that
// has become too expensive by the sources of the scopes.
func (w *objectIterator) scanShares() []reachedShare {
	if w.scan == nil {
		return nil
	}
	var until urn.ID
	if w.sources.Len() > 0 {
		until = w.sources.list[0].id
	}
	shares, ok := w.scan.next(until)
	if !ok {
		w.scan.rows.Close()
		w.scan = nil
		w.addScopes(w.subject.AllHeld(w.view))
		heap.Init(&w.sources)
	}
	return shares
}

// objectIterator implements op.ObjectIterator.
type objectIterator struct {
	reader
	sources sources
	// scan is nil if sources contains the scopes.
	scan   *shareScan
	seen   int
	id     urn.ID
	header *objects.Header
	level  op.Level
	more   bool
}

func (w *objectIterator) add(s *source) {
	state.Charge(w.view, state.RecordWork)
	if s.next(w.query) {
		w.sources.list = append(w.sources.list, s)
	}
}

// Next implements op.ObjectIterator.
func (w *objectIterator) Next() bool {
	for !w.more {
		shares := w.scanShares()
		if len(shares) == 0 && w.sources.Len() == 0 {
			return false
		}
		if w.isPageFull() {
			w.more = true
			return false
		}

		w.seen++
		state.Charge(w.view, decisionWork)
		d := w.nextObject(shares)
		if d.Allowed {
			w.level = d.Level
			return true
		}
		w.noteOmitted(&d, w.header)
	}

	return false
}

// isPageFull reports whether the iterator has read as many objects as its query allows.
func (w *objectIterator) isPageFull() bool {
	if w.query.FirstOnly {
		return w.seen == 1
	}

	return w.seen == pageScan && !w.query.Unlimited
}

// nextObject removes the next object from all sources that contain it, and decides the access to it
// from the rows that the sources and the scan have already read.
func (w *objectIterator) nextObject(shares []reachedShare) op.Decision {
	w.header = nil
	if len(shares) > 0 {
		w.id = shares[0].shared.ObjectID
	} else {
		w.id = w.sources.list[0].id
	}
	r := w.request(op.Object(w.id))
	owned := w.sources.Len() > 0 && w.sources.list[0].id == w.id && w.sources.list[0].owned()
	var why []op.Reason
	if owned && w.Header() != nil && (!w.query.Owned || w.header.Accepted(w.view, w.query.Time)) {
		why = []op.Reason{ownership(w.header.OfferedBy)}
	}
	for w.sources.Len() > 0 && w.sources.list[0].id == w.id {
		state.Charge(w.view, state.RecordWork)
		s := w.sources.list[0]
		if !owned && w.Header() != nil {
			why = s.addReasons(why, w.header, w.view, &w.query)
		}
		if s.next(w.query) {
			heap.Fix(&w.sources, 0)
		} else {
			heap.Pop(&w.sources)
		}
	}

	if w.query.Drafts && w.Header() != nil && w.header.IsDraft() {
		return w.decideListed(w.header)
	}
	if !owned && w.Header() != nil {
		for _, s := range shares {
			why = s.reached.addReasons(why, w.header, s.shared, false)
		}
		if w.header.IsImport() && slices.ContainsFunc(why, isRouted) && !w.routes(w.header.OwnerID) {
			why = slices.DeleteFunc(why, isRouted)
		}
		why = applyCut(why, w.orgCut(w.header.OrgID), false)
		if !w.selects(w.header.OrgID) || w.query.Owned && !w.owns(w.header) {
			why = nil
		}
	}

	if w.judge.denials != nil && w.Header() != nil {
		r.Target = w.header.Target()
	}
	d := w.judge.decide(&r, why)
	if d.Allowed || len(why) == 0 {
		return d
	}
	if len(shares) > 0 || owned && mayIgnoreOwnership(w.view, &r, w.header) {
		// The memberships that the scan found do not count, or the ownership does not, but there can be other reasons.
		return w.judge.decide(&r, w.judge.reasons(r))
	}
	return d
}

// Header implements objects.Walk.
func (w *objectIterator) Header() *objects.Header {
	if w.header == nil {
		w.header, _ = objects.Find(w.view, w.id)
	}
	return w.header
}

// ID implements op.ObjectIterator.
func (w *objectIterator) ID() urn.ID { return w.id }

// Level implements op.ObjectIterator.
func (w *objectIterator) Level() op.Level { return w.level }

// More implements op.ObjectIterator.
func (w *objectIterator) More() bool { return w.more }

// Last implements op.ObjectIterator.
func (w *objectIterator) Last() urn.ID { return w.id }

// Close implements op.ObjectIterator.
func (w *objectIterator) Close() {
	for _, s := range w.sources.list {
		s.rows.Close()
	}
	if w.scan != nil {
		w.scan.rows.Close()
	}
	w.sources.list, w.scan = nil, nil
}
