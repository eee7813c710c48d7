package objects

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// evaluation is a query with the tables of its sources.
type evaluation struct {
	*query
	// tables has nil for each source that is not in the cache. accepted and offered are positions in it.
	tables            []*search.Table
	accepted, offered []int
	// isOffered has an entry for each source. With allOffers, offered ones are among the accepted.
	isOffered []bool
	gate      search.Gate
}

// run evaluates the query, and records the content that it tests. The caller of a query about files does that itself.
func (q *query) run(o search.Options) (search.Result, error) {
	if q.parent == "" {
		q.tested = q.newTestedTypes()
	}

	recordSteps, err := q.followSteps()
	if err != nil {
		return search.Result{}, err
	}
	defer recordSteps()

	found, err := q.evaluate(o)
	if err == nil {
		q.tested.record(found.Count)
	}

	return found, err
}

// evaluate evaluates the query on the tables of the cache, and on the objects that these do not cover.
func (q *query) evaluate(o search.Options) (search.Result, error) {
	v, deleted := q.v, search.Skip
	if q.in.Include != "" {
		deleted = search.Cached
	} else if v.Past() {
		deleted = search.Single
	}
	q.selection = q.selectObjects(deleted)
	o.Revision, o.Read, o.Yield = v.Now.Revision(), q.read, q.yielder(o.Offset)
	o.Copies = q.copies()
	if ids, named := q.namedObjects(); named {
		run := q.Start(o)
		run.Evaluate(func(r *search.Run) { addEach(r, slices.Values(ids)) })
		return run.Finish(), nil
	}

	stale := q.parent != "" && q.Uses("owner_id") // a transfer does not rewrite the headers of files
	past, drafted := q.newPastGate(), q.drafted()
	o.Replaced = search.NewIDSet(drafted)
	e := q.newEvaluation()
	o.HasOffers = q.allOffers && slices.Contains(e.isOffered, true)
	run := q.Start(o)

	if cache, ok := cacheOf(v); ok && q.selection.Cacheable() && !stale {
		done, err := e.load(cache, run.Needs())
		if err != nil {
			return search.Result{}, err
		}
		defer done()
	}

	e.setGate(past)
	run.Evaluate(func(r *search.Run) {
		e.addSources(r, e.accepted)
		addEach(r, q.selection.Others())
		for _, id := range drafted {
			r.Add(id)
		}
	})
	if !q.allOffers && !run.Exhausted() {
		e.addOffers(run)
	}
	return run.Finish(), nil
}

// skippedBytes is the memory that a run needs for each object before its offset.
const skippedBytes = 256

// yielder returns the function with which a run reports its memory and lets other calls compute.
func (q *query) yielder(offset int) func() {
	return func() {
		q.useMemory(offset)
		op.TurnOf(q.v).Yield()
	}
}

// useMemory reports the memory of the skipped objects and of the collected values.
func (q *query) useMemory(offset int) {
	size := skippedBytes * offset
	for _, collected := range q.collected {
		size += collected()
	}

	op.TurnOf(q.v).Use(size)
}

// namedObjects returns the objects to which the query is restricted, if it names a few. They are read without the cache.
func (q *query) namedObjects() (ids []urn.ID, named bool) {
	ids, named = q.only, q.only != nil
	if !named && q.parent == "" {
		var texts []string
		texts, named = q.NamedIDs()
		ids = slicesx.Map(texts, func(text string) urn.ID { return urn.ID(text) })
	}
	// A run tells objects apart by their serials, which an ID that names no object can repeat.
	return slices.DeleteFunc(slices.Clone(ids), func(id urn.ID) bool {
		h, ok := Find(q.v.Now, id)
		return !ok || h.ID != id
	}), named
}

func (q *query) newEvaluation() *evaluation {
	n := len(q.selection.Sources())
	e := &evaluation{query: q, tables: make([]*search.Table, n), accepted: make([]int, 0, n), isOffered: make([]bool, n)}

	for i := range n {
		e.isOffered[i] = q.selection.IsOffered(i)
		if !q.allOffers && e.isOffered[i] {
			e.offered = append(e.offered, i)
		} else {
			e.accepted = append(e.accepted, i)
		}
	}
	return e
}

// load sets the tables. done must be called after their use.
func (e *evaluation) load(cache Cache, needs *search.Needs) (done func(), err error) {
	if e.loadsNothing {
		e.useLoaded(cache, needs)
		return func() {}, nil
	}

	if len(e.offered) == 0 {
		e.tables, done, err = cache.Tables(e.v, e.selection.Sources(), needs)
		return done, err
	}

	// The offered tables come first, because the others hold a place of a limit.
	offered, err := cache.OfferedTables(e.v, e.sourcesAt(e.offered), needs)
	if err != nil {
		return nil, err
	}
	accepted, done, err := cache.Tables(e.v, e.sourcesAt(e.accepted), needs)
	for i, t := range offered {
		e.tables[e.offered[i]] = t
	}
	for i, t := range accepted {
		e.tables[e.accepted[i]] = t
	}
	return done, err
}

// useLoaded sets the tables of the accepted sources that the cache has already.
func (e *evaluation) useLoaded(cache Cache, needs *search.Needs) {
	sources := e.selection.Sources()
	loaded := slices.DeleteFunc(slices.Clone(e.accepted), func(at int) bool { return !cache.Has(&sources[at]) })

	for i, t := range cache.ReadyTables(e.v, e.sourcesAt(loaded), needs) {
		e.tables[loaded[i]] = t
	}
}

// setGate sets the gate for the tables. past is nil unless the query is about the past.
func (e *evaluation) setGate(past *pastGate) {
	e.gate = e.selection.Gate(e.tables)
	if past != nil {
		past.Gate = e.gate
		e.gate = past
	}
}

func (e *evaluation) sourcesAt(positions []int) []Source {
	all, some := e.selection.Sources(), make([]Source, len(positions))
	for i, at := range positions {
		some[i] = all[at]
	}
	return some
}

// inputs returns the tables of some sources.
func (e *evaluation) inputs(positions []int) []search.Input {
	inputs := make([]search.Input, 0, len(positions))
	for _, at := range positions {
		if e.tables[at] != nil {
			inputs = append(inputs, search.Input{Table: e.tables[at], Source: at, IsOffered: e.isOffered[at]})
		}
	}

	return inputs
}

// addSources adds the objects of some sources.
func (e *evaluation) addSources(run *search.Run, positions []int) {
	run.Scan(e.inputs(positions), e.gate)

	for _, at := range positions {
		switch {
		case e.tables[at] != nil:
		case e.sortsAllData: // its objects are among the others
		case run.Count && e.parent == "" && e.selection.Cacheable() && !run.Needs().ReadsContent():
			e.addHeaders(run, at)
		default:
			e.addUncached(run, &e.selection.Sources()[at])
		}
	}
}

// addHeaders adds the objects of a source by their headers, which is about ten times as fast as a decision for each.
func (e *evaluation) addHeaders(run *search.Run, source int) {
	now := *e.v
	now.View = e.v.Now
	r := NewReader(&now)
	defer r.Close()
	var h *Header
	var class, since search.Value
	classifier := state.Wired[Wiring](e.v).Selector.Classifier(r, e.v.Now, &e.selection.Sources()[source])
	defer classifier.Close()
	d := search.Document{Property: func(name string) search.Value {
		switch name {
		case search.Class:
			return class
		case search.Since:
			return since
		}
		return h.Property(name)
	}}

	run.ScanOnce(e.selection.Sources()[source].IDs(e.v.Now, "", false), source, e.gate, func(id search.ID) *search.Document {
		var ok bool
		if h, ok = r.Header(id); !ok {
			panic(state.Damaged(fmt.Errorf("objects: the indexed object %s has no row", objectID(id))))
		}
		class, since = classifier.Classify(h)
		return &d
	})
}

func (e *evaluation) addUncached(run *search.Run, s *Source) {
	var after urn.ID
	if id, ok := run.Floor(); ok {
		after = objectID(id)
	}
	for id := range s.IDs(e.v.Now, after, e.Descending) {
		if !run.Add(id) {
			return
		}
	}
}

// addOffers adds the offered objects as far as their budget goes. A source is added whole or not at all, and the small ones come first,
// so that a stranger's scope does not displace other scopes.
func (e *evaluation) addOffers(run *search.Run) {
	size := func(at int) int64 {
		if e.tables[at] == nil {
			return math.MaxInt64
		}
		return e.tables[at].ContentBytes()
	}
	slices.SortStableFunc(e.offered, func(a, b int) int { return cmp.Compare(size(a), size(b)) })
	for i := range e.offered {
		if !run.Try(func(r *search.Run) { e.addSources(r, e.offered[i:i+1]) }) {
			e.omit(run, e.offered[i])
		}
	}
}

// omit leaves out an offered source, except for its required objects.
func (e *evaluation) omit(run *search.Run, source int) {
	ids, all := e.selection.Required(source)
	if ids != nil {
		run.Require(func(r *search.Run) { addEach(r, ids) })
	}

	e.offersOmitted = e.offersOmitted || !all
}

func addEach(run *search.Run, ids iter.Seq[urn.ID]) {
	for id := range ids {
		if run.Exhausted() {
			return
		}
		if b, ok := id.Bytes(); ok {
			run.Add(b)
		}
	}
}

// pastGate is the gate of a query about the past. A table has the current data, so the objects that have changed since are read.
type pastGate struct {
	search.Gate
	v  *op.View
	at search.Value
	// created and updated are the positions of these properties in a row. owner reports that the query looks at the owner.
	created, updated int
	owner            bool
}

// newPastGate returns nil unless the query is about the past. It must be called before the run starts.
func (q *query) newPastGate() *pastGate {
	if !q.v.Past() {
		return nil
	}
	return &pastGate{v: q.v, at: timeValue(q.v.At), created: q.Use("created_at"), updated: q.Use("updated_at"), owner: q.Uses("owner_id")}
}

func (g *pastGate) Plain(int, search.Value) bool { return false }

func (g *pastGate) Admit(source int, row *search.Row) (search.Admission, *redaction.Mask) {
	how, mask := g.Gate.Admit(source, row)
	switch {
	case how == search.Skip, bytes.Compare(row.At(g.created), g.at) > 0:
		return search.Skip, nil
	case bytes.Compare(row.At(g.updated), g.at) >= 0:
		return search.Single, nil
	case g.owner: // a transfer writes no version
		if was, ok := Find(g.v, objectID(row.ID())); !ok || string(was.OwnerID) != string(row.Owner()) {
			return search.Single, nil
		}
	}
	return how, mask
}

// read returns an object as the list would return it, or nil if the list omits it.
func (q *query) read(id search.ID) *search.Document {
	h, ok := q.header(id)
	if !ok {
		return nil
	}

	q.tested.add(h.Type)

	d, mask := document(q.v, h)
	q.NoteMask(mask)
	q.NoteMarks(h.ClassFlags())

	return d
}

// document returns an object that the caller reads, without the paths that its mask hides.
func document(v *op.View, h *Header) (*search.Document, *redaction.Mask) {
	counting := withoutColdStore(v)
	counting.Masks = &op.MaskBudget{}
	c := current(v, h).Output(counting, Recipient{Authorized: true})
	work := search.WorkPerMaskCost * counting.Masks.Spent()

	return &search.Document{Property: h.Property, Data: c.Mask.Omit(c.Data), Importer: h.importer(), Work: work}, c.Mask
}

// tooMuch returns the fault of a query that has reached the limit of search.Run.
func tooMuch() *fault.Fault {
	return fault.New(fault.LimitExceeded, "the query matches too many patterns with long texts, "+
		"has too many distinct values, or steps from one object to more than 4 MiB of values; "+
		"use fewer LIKE conditions or a search, narrow it with type, scope_id, owned_only or a further condition, "+
		"or list in the order created_at")
}
