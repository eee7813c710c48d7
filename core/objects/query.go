package objects

import (
	"encoding/base64"
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Where selects objects by their data and their scope. Inputs embed it.
type Where struct {
	Filter        string `json:"filter,omitempty" op:"query" doc:"a condition in the syntax of an SQL WHERE clause, such as data.status = 'open' AND data.due < '2027-04'"`
	Search        string `json:"search,omitempty" op:"query" doc:"words that the data must contain; also \"a phrase\", prefix* and -excluded"`
	SearchIn      string `json:"search_in,omitempty" op:"query,max=4096" doc:"the paths to search, such as data.title"`
	ScopeID       urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only objects in this scope"`
	EnvironmentID urn.ID `json:"environment_id,omitempty" op:"query,id=env" doc:"only the objects in this environment, and those shared into it; without it, objects in environments are omitted"`
	Through       string `json:"through,omitempty" op:"query,max=8192" doc:"only the objects that you read because their reference with inherit names one of these objects; up to 200 IDs, separated by commas"`
}

// Check returns an error if through is invalid, or if there is an environment that the caller cannot see.
func (w Where) Check(v *op.View) error {
	if f := w.checkThrough(); f != nil {
		return f
	}

	if w.EnvironmentID == "" {
		return nil
	}
	return state.Wired[Wiring](v).Homes.CheckHome(v, HomeOf(w.EnvironmentID))
}

// publicRead returns the targets, or the objects of a type in the scope. An environment is never public.
func (w Where) publicRead(typ string) op.PublicRead {
	if w.EnvironmentID != "" {
		return op.PublicRead{}
	}
	if w.Through != "" {
		return op.PublicThrough(w.Through)
	}
	return op.PublicRead{In: w.ScopeID, Target: op.NewObject(typ)}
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
	// referred, unless nil, has the objects whose referrers the query counts. Those that inherit access count too.
	referred *[]urn.ID
	// parent is set for a query about the files of an object.
	parent urn.ID
	// loadsNothing keeps the query from loading its objects into the cache.
	loadsNothing bool
	// sortsAllData is set for a list with all_data in an order other than creation. Other such queries use no cache.
	sortsAllData bool
	// selection has the objects that the caller reads.
	selection Selection
	// offersOmitted reports that offered objects were left out, because they exceed their budget. With allOffers, they have none.
	offersOmitted, allOffers bool
	// collected return the memory of the values that the call has collected so far.
	collected []func() int
	// tested is nil unless a read policy may record the run.
	tested *testedTypes
	// steps is nil until a query with steps runs.
	steps *stepReader
}

// keyOrders are the orders that the indexes have.
var keyOrders = []string{"", "created_at", "-created_at", "type", "-type"}

// newQuery parses the parameters of a list, and runs its subqueries.
func newQuery(v *op.View, in *ListInput) (*query, error) {
	q, err := parseQuery(v, in)
	if err != nil {
		return nil, err
	}

	err = q.Resolve(q.runSubquery, q.copies())

	return q, err
}

// parseQuery is newQuery without running the subqueries.
func parseQuery(v *op.View, in *ListInput) (*query, error) {
	zone, f := in.zone(v)
	if f != nil {
		return nil, f
	}

	q := &query{Query: search.Query{Zone: zone}, v: v, in: in}
	if in.Filter != "" {
		if f := q.Where(in.Filter); f != nil {
			return nil, f
		}
	}
	if in.Search != "" {
		q.Search(in.Search)
	}
	if in.SearchIn != "" {
		if f := q.SearchIn(in.SearchIn); f != nil {
			return nil, f
		}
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

	return q, nil
}

func objectID(id search.ID) urn.ID { return urn.FromBytes(urn.PrefixObject, id) }

// header returns the header of an object at the revision of the answer, if the caller reads the object now.
func (q *query) header(id search.ID) (*Header, bool) {
	h, ok := Find(q.v.Now, objectID(id))
	if !ok {
		return nil, false
	}
	return q.headerIfRead(h)
}

// headerIfRead is header for the newest header of an object.
func (q *query) headerIfRead(h *Header) (_ *Header, ok bool) {
	if !q.selection.Reads(h) {
		return nil, false
	}
	if q.v.Past() {
		return findIncluded(q.v, h.ID, q.in.Include != "")
	}
	h, ok = h.InBranch(q.v)
	return h, ok && included(h, q.in.Include != "")
}

// drafted returns the objects that have a draft in the branch of the call, and may have the type of the query.
func (q *query) drafted() (ids []search.ID) {
	if q.v.Branch() == "" || q.parent != "" {
		return nil
	}
	types := Types(q.v.Now, q.in.Type)
	for d := range OpenDrafts(q.v, HomeOf(q.v.Branch()), "") {
		if q.in.Type == "" || slices.Contains(types, d.Type) {
			id, _ := d.OriginalID.Bytes()
			ids = append(ids, id)
		}
	}
	return ids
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

	if err := q.countOrderedReferrers(); err != nil {
		return page, err
	}

	found, err := q.run(o)
	if err != nil {
		return page, err
	}
	if found.Incomplete {
		return page, tooMuch()
	}
	page, err = b.page(q.fill(b, &found))
	page.Warning = q.Warning()
	page.OffersOmitted = q.offersOmitted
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
		h, ok := findIncluded(q.v, objectID(hit.ID), q.in.Include != "") // the run has decided that the caller reads it
		if !ok {
			continue
		}
		if !b.add(q.item(h), cursorAt(hit.Position)) {
			return b.last
		}
	}
	return cursorAt(found.Next)
}

// item returns an object as the list shows it.
func (q *query) item(h *Header) Object {
	item := listed(q.v, h)
	if q.in.Search != "" {
		item.Match = q.Match(q.v.Mask(h.ID).Omit(item.Data))
	}
	return item
}

func cursorAt(position []byte) op.Cursor {
	return op.Cursor(base64.RawURLEncoding.EncodeToString(position))
}

// Matched are the objects of one page of an export.
type Matched struct {
	Headers []*Header
	Walked
	Examination
	// OffersOmitted is as in op.Page.
	OffersOmitted bool
}

// Matching returns up to limit objects that a list selects, in the order of their IDs. If IDs are given, it looks only
// at these. It ignores the order and the paging of the list, and records no read. A view of the past must have v.At.
func Matching(v *op.View, in ListInput, after urn.ID, limit int, only ...urn.ID) (out Matched, err error) {
	in.Order = "created_at"
	q, err := newQuery(v, &in)
	if err != nil {
		return out, err
	}

	q.only = only
	if in.AllData {
		out.Walked, err = q.walkAll(after, func(h *Header) bool {
			out.Headers = append(out.Headers, h)
			return len(out.Headers) < limit
		})
	} else {
		out.Headers, out.Next, err = q.matching(after, limit)
	}

	if err != nil {
		return out, err
	}

	out.OffersOmitted = q.offersOmitted
	out.Examination, err = in.examine(v, &q.Query, in.typeIfEmpty(v, after == "" && out.Headers == nil))

	return out, err
}

// matching is Matching without all_data. next is the ID to continue after if there may be more.
func (q *query) matching(after urn.ID, limit int) (all []*Header, next urn.ID, err error) {
	q.allOffers = true // an export must be whole, and its pages end early instead of failing
	o := search.Options{Limit: limit}
	if id, ok := after.Bytes(); ok {
		o.After = id[:]
	}

	found, err := q.run(o)
	if err == nil && found.Incomplete && q.HasSteps() { // one object exceeds their limit, and it may be a stranger's
		q.allOffers = false
		found, err = q.run(o)
	}

	if err != nil {
		return nil, "", err
	}

	if found.Incomplete {
		return nil, "", tooMuch()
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
