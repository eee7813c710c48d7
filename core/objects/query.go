package objects

import (
	"bytes"
	"encoding/base64"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Where selects objects by their data and their scope. Inputs embed it.
type Where struct {
	Filter        string `json:"filter,omitempty" op:"query" doc:"a condition in the syntax of an SQL WHERE clause, such as data.status = 'open' AND data.due < '2027-04'"`
	Search        string `json:"search,omitempty" op:"query" doc:"words that the data must contain; also \"a phrase\", prefix* and -excluded"`
	ScopeID       urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only objects that you can read because they are shared into this scope"`
	EnvironmentID urn.ID `json:"environment_id,omitempty" op:"query,id=env" doc:"only the objects in this environment, and those shared into it; without it, objects in environments are omitted"`
}

// Check returns an error unless the caller can see the environment, if there is one.
func (w Where) Check(v *op.View) error {
	if w.EnvironmentID == "" {
		return nil
	}
	return state.Wired[Wiring](v).Homes.CheckHome(v, HomeOf(w.EnvironmentID))
}

// Indexed reports whether a walk of the indexes selects the objects, without looking at their data.
func (w Where) Indexed() bool { return w == Where{EnvironmentID: w.EnvironmentID} }

// query is a list or a count that looks at the data of objects.
type query struct {
	search.Query
	v  *op.View
	in *ListInput
	// only restricts the query to some objects, unless it is nil.
	only []urn.ID
	// parent is set for a query about the files of an object.
	parent urn.ID
	// selection has the objects that the caller reads.
	selection Selection
	// uncached reports that a source did not fit into the cache.
	uncached bool
	// masks pays for the masks of the objects that are read singly.
	masks op.MaskBudget
}

// keyOrders are the orders that the indexes have.
var keyOrders = []string{"", "created_at", "-created_at", "type", "-type"}

// newQuery parses the parameters of a list, and runs its subqueries.
func newQuery(v *op.View, in *ListInput) (*query, error) {
	q := &query{v: v, in: in, masks: op.MaskBudget{Limit: op.QueryMaskLimit}}
	if in.Filter != "" {
		if f := q.Where(in.Filter); f != nil {
			return nil, f
		}
	}
	if in.Search != "" {
		q.Search(in.Search)
	}
	q.Between("created_at", timeValue(in.CreatedAfter), timeValue(in.CreatedBefore))
	q.Between("updated_at", timeValue(in.UpdatedAfter), timeValue(in.UpdatedBefore))
	q.Ranked = in.Search != "" && in.Order == ""
	q.Descending = q.Ranked || in.Order == "-created_at" || in.Order == "-type"
	if !slices.Contains(keyOrders[:3], in.Order) {
		if f := q.OrderBy(in.Order); f != nil {
			return nil, f
		}
	}
	return q, q.Resolve(q.runSubquery)
}

// run evaluates the query on the tables of the cache, and on the objects that these do not cover.
func (q *query) run(o search.Options) (search.Result, error) {
	v, deleted := q.v, search.Skip
	if q.in.Include != "" {
		deleted = search.Cached
	} else if v.Past() {
		deleted = search.Single
	}
	q.selection = q.selectObjects(deleted)
	o.Revision, o.Read, o.Yield = v.Now.Revision(), q.read, op.TurnOf(v).Yield
	run := q.Start(o)
	if q.only != nil {
		addEach(run, slices.Values(q.only))
		return q.finish(run), nil
	}
	sources := q.selection.Sources()
	tables := make([]*search.Table, len(sources))
	stale := q.parent != "" && q.Uses("owner_id") // a transfer does not rewrite the headers of files
	if cache, ok := v.Services[op.ServiceOf[Cache]()].(Cache); ok && q.selection.Cacheable() && !stale {
		needs := q.Needs(Class)
		if v.Past() {
			needs = q.Needs(Class, "created_at", "updated_at")
		}
		cached, done, err := cache.Tables(v, sources, needs)
		if err != nil {
			return search.Result{}, err
		}
		defer done()
		tables, q.uncached = cached, slices.Contains(cached, nil)
	}
	for i, t := range tables {
		if t != nil {
			run.Scan(t, q.admission(i, t))
		} else {
			q.addAll(run, &sources[i])
		}
	}
	addEach(run, q.selection.Others())
	return q.finish(run), nil
}

func (q *query) finish(run *search.Run) search.Result {
	found := run.Finish()
	found.Incomplete = found.Incomplete || q.masks.Exceeded()
	return found
}

func addEach(run *search.Run, ids iter.Seq[urn.ID]) {
	for id := range ids {
		if b, ok := id.Bytes(); ok {
			run.Add(b)
		}
	}
}

// addAll adds the objects of a source without a table.
func (q *query) addAll(run *search.Run, s *Source) {
	var after urn.ID
	if run.After != nil && q.InIDOrder() && !run.Count {
		after = objectID(q.IDAt(run.After))
	}
	for id := range s.IDs(q.v.Now, after, q.Descending) {
		if !run.Add(id) {
			return
		}
	}
}

// admission returns the function that decides for the rows of a source. The table has the current data, so a query about
// the past reads the objects that have changed since.
func (q *query) admission(source int, t *search.Table) func(row int) search.Admission {
	class := t.Property(Class)
	if !q.v.Past() {
		return func(row int) search.Admission { return q.selection.Admit(source, class(row)) }
	}
	created, updated, at := t.Property("created_at"), t.Property("updated_at"), timeValue(q.v.At)
	return func(row int) search.Admission {
		how := q.selection.Admit(source, class(row))
		switch {
		case how == search.Skip, bytes.Compare(created(row), at) > 0:
			return search.Skip
		case bytes.Compare(updated(row), at) >= 0:
			return search.Single
		case q.Uses("owner_id"): // a transfer writes no version
			if was, ok := Find(q.v, objectID(t.ID(row))); !ok || !bytes.Equal(was.Property("owner_id"), t.Property("owner_id")(row)) {
				return search.Single
			}
		}
		return how
	}
}

func objectID(id search.ID) urn.ID { return urn.FromBytes(urn.PrefixObject, id) }

// read returns an object as the list would return it, or nil if the list omits it.
func (q *query) read(id search.ID) *search.Document {
	h, ok := q.header(id)
	if !ok || q.masks.Exceeded() {
		return nil
	}
	counting := withoutColdStore(q.v)
	counting.Masks = &q.masks
	c := current(q.v, h).Output(counting, Recipient{Authorized: true})
	return &search.Document{Property: h.Property, Data: c.Mask.Omit(c.Data)}
}

// affectedBy implements Affected.
func (q *query) affectedBy(mask *redaction.Mask) bool {
	if mask == nil {
		return false
	}
	needs := q.Needs()
	return needs.Words || slices.ContainsFunc(needs.Paths, func(p search.Path) bool { return p.InData() && mask.Affects(p[1:]) })
}

// header returns the header of an object at the revision of the answer, if the caller reads the object now.
func (q *query) header(id search.ID) (*Header, bool) {
	h, ok := Find(q.v.Now, objectID(id))
	if !ok || !q.selection.Reads(h) {
		return nil, false
	}
	if q.v.Past() {
		return findIncluded(q.v, h.ID, q.in.Include != "")
	}
	return h, included(h, q.in.Include != "")
}

// tooMuch returns the fault of a query that has reached a limit of search.Run.
func (q *query) tooMuch() *fault.Fault {
	const detail = "the query must read more than 20,000 objects one by one, or search too much text or too many values; narrow it with type, scope_id, owned_only or a " +
		"further condition, use fewer phrases and LIKE conditions, or list in the order created_at"
	if q.uncached {
		return fault.New(fault.LimitExceeded, "%s; the objects do not fit into the node's cache, which --search-memory limits", detail)
	}
	return fault.New(fault.LimitExceeded, "%s", detail)
}

// list returns a page.
func (q *query) list(b *pageBuilder) (page op.Page[Object], err error) {
	after, err := base64.RawURLEncoding.DecodeString(q.in.Cursor)
	if err != nil || len(after) > 0 && len(after) < len(search.ID{}) {
		return page, op.ForeignCursor()
	}
	o := search.Options{Limit: q.in.Size(), Offset: q.in.Offset, Count: q.v.Count}
	if len(after) > 0 {
		o.After = after
	}
	found, err := q.run(o)
	if err != nil {
		return page, err
	}
	if found.Incomplete || o.Offset > 0 && len(found.Hits) == 0 && found.Next != nil { // a cursor cannot continue an offset
		return page, q.tooMuch()
	}
	page, err = b.page(q.fill(b, &found))
	page.Warning = q.Warning()
	if o.Count {
		page.Total = new(int64(found.Count))
	}
	return page, err
}

// fill adds the hits to a page, and returns the cursor of the next one.
func (q *query) fill(b *pageBuilder, found *search.Result) op.Cursor {
	b.items = slices.Grow(b.items, len(found.Hits))
	for _, hit := range found.Hits {
		if b.isFull() {
			return b.last
		}
		h, ok := q.header(hit.ID)
		if !ok {
			continue
		}
		item := listed(q.v, h)
		if q.in.Search != "" {
			item.Match = q.Match(q.v.Mask(h.ID).Omit(item.Data))
		}
		if !b.add(item, cursorAt(hit.Position)) {
			return b.last
		}
	}
	return cursorAt(found.Next)
}

func cursorAt(position []byte) op.Cursor {
	return op.Cursor(base64.RawURLEncoding.EncodeToString(position))
}

// Matching returns up to limit objects that a list selects, in the order of their IDs, and the ID to continue after if there may be
// more. If IDs are given, it looks only at these. It ignores the order and the paging of the list, and records no read. In a view of
// the past, v.At must be set.
func Matching(v *op.View, in ListInput, after urn.ID, limit int, only ...urn.ID) (all []*Header, next urn.ID, err error) {
	in.Order = "created_at"
	q, err := newQuery(v, &in)
	if err != nil {
		return nil, "", err
	}
	q.only = only
	o := search.Options{Limit: limit}
	if id, ok := after.Bytes(); ok {
		o.After = id[:]
	}
	found, err := q.run(o)
	if err != nil {
		return nil, "", err
	}
	if found.Incomplete {
		return nil, "", q.tooMuch()
	}
	for _, hit := range found.Hits {
		if h, ok := q.header(hit.ID); ok && !h.IsFile() {
			all = append(all, h)
		}
	}
	if found.Next != nil {
		next = objectID(q.IDAt(found.Next))
	}
	return all, next, nil
}
