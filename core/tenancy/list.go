package tenancy

import (
	"container/heap"
	"slices"
	"sort"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Filter selects scopes that the caller can see.
type Filter struct {
	OwnerID  urn.ID `json:"owner_id,omitempty" op:"query,id=principal" doc:"only scopes that this principal created"`
	ParentID urn.ID `json:"parent_id,omitempty" op:"query,id=scp|org" doc:"only child scopes of this scope"`
	Archived bool   `json:"include_archived,omitempty" op:"query" doc:"include archived scopes"`
	Name     string `json:"name,omitempty" op:"query,max=256" doc:"only scopes with this name; letter case is ignored"`
	Slug     string `json:"slug,omitempty" op:"query,max=63" doc:"only the organization with this slug"`
	Accepted bool   `json:"accepted,omitempty" op:"query" doc:"omit scopes that you see only by an offer"`
	ModelKey string `json:"model_key,omitempty" op:"query,max=400" doc:"only the scope with this key; with a trailing slash all keys with that prefix, and a slash alone selects all keys. A list by key also has the public scopes that you can read"`
}

// ListInput is the input of List.
type ListInput struct {
	Filter
	Order string `json:"order,omitempty" op:"query,enum=created_at|-created_at|name|-name" doc:"created_at (oldest first) if absent; a minus sign reverses the order"`
	IDs   string `json:"ids,omitempty" op:"query,max=8192,schema=5" doc:"only the scopes with these IDs, separated by commas; unknown ones are ignored"`
	op.Paging
}

// sortBound limits the scopes that a list sorts. Lists in order of creation have no such limit.
const sortBound = 10000

// List returns the scopes that the caller can see, oldest first.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Scope]]{
	Name:    "list",
	Schema:  6,
	Summary: "List the scopes that you can see.",
	Doc:     "If the order is by name, or newest first for callers who are not cluster administrators, the list can sort at most 10,000 scopes; filter by parent_id to reduce them.",
	Route:   "GET /v1/scopes",
	Access:  op.Publicly(op.Anyone("list"), func(in ListInput) op.PublicRead { return in.publicRead() }),
	Faults:  []fault.Code{fault.InvalidCursor, fault.LimitExceeded},
	Example: ListInput{Filter: Filter{OwnerID: exampleOwner}},
	Result:  op.NewPage([]Scope{example}, ""),
	Cursor:  []string{urn.PrefixScope, urn.PrefixOrg},
}, func(v *op.View, in ListInput) (op.Page[Scope], error) {
	if in.ModelKey != "" {
		return in.listKeyed(v), nil
	}

	way, f := in.iterate(v)
	if f != nil {
		return op.Page[Scope]{}, f
	}
	defer way.close()
	page := op.EagerBuilder[Scope]{Paging: in.Paging, MaxRows: op.PageScan}
	for id, more := way.next(); more; id, more = way.next() {
		var item Scope
		h, ok := Find(v, id)
		shown := ok && in.matches(h) && in.shows(v, id)
		if shown {
			item = h.shown()
		}
		if !page.Add(item, shown, op.Cursor(id)) {
			break
		}
	}
	return page.Page(), nil
})

// iterate returns an iterator in the requested order. If no index has that order, it sorts the
// scopes first.
func (in *ListInput) iterate(v *op.View) (idIterator, *fault.Fault) {
	reverse := in.Order == "-created_at"
	if in.Order == "" || in.Order == "created_at" || reverse && in.direct(v) {
		return in.candidates(v, urn.ID(in.Cursor), reverse), nil
	}
	var all []*Header
	w := in.candidates(v, "", false)
	defer w.close()
	for id, ok := w.next(); ok; id, ok = w.next() {
		if h, ok := Find(v, id); ok && in.matches(h) {
			all = append(all, h)
		}
		if len(all) > sortBound {
			return idIterator{}, fault.New(fault.LimitExceeded, "cannot sort more than %d scopes; order by created_at, or filter by parent_id", sortBound).With("limit", int64(sortBound))
		}
	}
	slices.SortFunc(all, in.compare)
	from := 0
	if last, ok := Find(v, urn.ID(in.Cursor)); ok {
		from = sort.Search(len(all), func(i int) bool { return in.compare(all[i], last) > 0 })
	}
	all = all[from:]
	return idIterator{func() (urn.ID, bool) {
		if len(all) == 0 {
			return "", false
		}
		h := all[0]
		all = all[1:]
		return h.ID, true
	}, func() {}}, nil
}

// candidates returns the scopes that the input names, or else the scopes that match its filter.
func (in *ListInput) candidates(v *op.View, after urn.ID, reverse bool) idIterator {
	if in.IDs == "" {
		return candidates(v, in.Filter, after, reverse)
	}
	ids := slices.DeleteFunc(op.ListedIDs(in.IDs, after, reverse), func(id urn.ID) bool { return !urn.IsValid(id) || !visible(v, id) })
	return idIterator{func() (urn.ID, bool) {
		if len(ids) == 0 {
			return "", false
		}
		id := ids[0]
		ids = ids[1:]
		return id, true
	}, func() {}}
}

func (in *ListInput) compare(a, b *Header) int {
	if strings.HasPrefix(in.Order, "-") {
		a, b = b, a
	}
	if strings.HasSuffix(in.Order, "name") && a.Name != b.Name {
		return strings.Compare(a.Name, b.Name)
	}
	return strings.Compare(string(a.ID), string(b.ID))
}

func (f *Filter) matches(h *Header) bool {
	return (f.OwnerID == "" || h.OwnerID == f.OwnerID) && (f.ParentID == "" || h.ParentID == f.ParentID) && (f.Archived || !h.Archived) &&
		(f.Name == "" || strings.EqualFold(canon.NormalizeText(h.Name), canon.NormalizeText(f.Name))) && (f.Slug == "" || h.Slug == f.Slug)
}

func (f *Filter) shows(v *op.View, id urn.ID) bool {
	return visible(v, id) && (!f.Accepted || consent.Sees(v, op.Scope(id)))
}

// direct reports whether the list scans the table of scopes and not the memberships of the
// caller.
func (f *Filter) direct(v *op.View) bool { return f.ParentID != "" || v.Caller.Holds(op.Administer) }

// countScan limits the scopes that one count visits.
const countScan = 5000

// Count is the result of Counted.
type Count struct {
	Count    uint64 `json:"count" doc:"number of scopes"`
	Complete bool   `json:"complete" doc:"false if the count stopped at the limit"`
	// OffersOmitted is as in op.Page.
	OffersOmitted bool `json:"offers_omitted,omitempty" doc:"for an agent: scopes that are only offered to its user were not counted"`
}

// Counted returns the number of scopes that List would return.
var Counted = op.NewQuery(Ops, op.Spec[Filter, Count]{
	Name:    "count",
	Schema:  4,
	Summary: "Count the scopes that you can see.",
	Doc:     "Visits at most 5,000 scopes.",
	Route:   "GET /v1/scopes/count",
	Access:  op.PubliclyWithCredential(op.Anyone("list"), func(in Filter) op.PublicRead { return in.publicRead() }),
	Example: Filter{OwnerID: exampleOwner},
	Result:  Count{Count: 1, Complete: true},
}, func(v *op.View, in Filter) (Count, error) {
	if in.ModelKey != "" {
		return Count{Count: uint64(len(in.keyed(v))), Complete: true}, nil
	}

	w := candidates(v, in, "", false)
	defer w.close()
	var n Count
	for range countScan {
		id, ok := w.next()
		if !ok {
			n.Complete = true
			break
		}
		if h, ok := Find(v, id); ok && in.matches(h) && in.shows(v, id) {
			n.Count++
		}
	}
	return n, nil
})

// idIterator iterates over IDs of scopes.
type idIterator struct {
	next  func() (urn.ID, bool)
	close func()
}

// candidates returns the cheapest iterator, ordered by ID, that includes all scopes which match
// the filter. Only a direct one can be reversed.
func candidates(v *op.View, f Filter, after urn.ID, reverse bool) idIterator {
	if f.Slug != "" {
		h, ok := SlugHolder(v, f.Slug)
		return idIterator{func() (urn.ID, bool) {
			if !ok || h.ID <= after {
				return "", false
			}
			ok = false
			return h.ID, true
		}, func() {}}
	}
	if !f.direct(v) {
		r := reachable(v, after)
		return idIterator{r.next, func() {}}
	}
	space, scan, parts := key.Scope, headers.Open, []any(nil)
	if f.ParentID != "" {
		space, scan, parts = key.ScopeParent, byParent.Open, []any{f.ParentID}
	}
	r := state.After(after, space, parts...)
	r.Reverse = reverse
	rows := scan(v, r)
	return idIterator{func() (urn.ID, bool) {
		if !rows.Next() {
			return "", false
		}
		return rows.Row().ID, true
	}, rows.Close}
}

// reachableScopes iterates over the scopes that a principal can reach by memberships, and all
// scopes below them, ordered by ID. Child scopes have higher IDs than their parents, so a heap
// that adds the children of each visited scope returns them in order. The cost is proportional
// to the scopes visited up to the end of the page.
type reachableScopes struct {
	v     *op.View
	after urn.ID
	last  urn.ID
	ids   idHeap
}

func reachable(v *op.View, after urn.ID) *reachableScopes {
	r := &reachableScopes{v: v, after: after}
	s := SubjectOf(v.Now, v.Caller.ID)
	s.EachHeld(v.Now, func(h Holding) bool {
		if h.Live(v.Time) {
			r.ids = append(r.ids, h.ScopeID)
		}
		return true
	})
	heap.Init(&r.ids)
	return r
}

func (r *reachableScopes) next() (urn.ID, bool) {
	for len(r.ids) > 0 {
		id := heap.Pop(&r.ids).(urn.ID)
		if id == r.last {
			continue
		}
		r.last = id
		if h, ok := Find(r.v.Now, id); ok && h.Shares() {
			r.descend(id)
		}
		if id > r.after {
			return id, true
		}
	}
	return "", false
}

func (r *reachableScopes) descend(id urn.ID) {
	for child := range Below(r.v.Now, id, "").IDs(urn.PrefixScope) {
		heap.Push(&r.ids, child)
	}
}

// idHeap implements heap.Interface.
type idHeap []urn.ID

func (h idHeap) Len() int           { return len(h) }
func (h idHeap) Less(i, j int) bool { return h[i] < h[j] }
func (h idHeap) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *idHeap) Push(x any)        { *h = append(*h, x.(urn.ID)) }
func (h *idHeap) Pop() any {
	old := *h
	last := old[len(old)-1]
	*h = old[:len(old)-1]
	return last
}
