package objects

import (
	"cmp"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ListInput filters and orders the objects that the caller can see.
type ListInput struct {
	Type      string `json:"type,omitempty" op:"query,max=128,completes=object_type" doc:"list only objects of this type"`
	OwnedOnly bool   `json:"owned_only,omitempty" op:"query" doc:"list only objects that you own, without offers"`
	Include   string `json:"include,omitempty" op:"query,enum=tombstoned" doc:"tombstoned: also list your deleted objects"`
	Order     string `json:"order,omitempty" op:"query,max=4096" doc:"up to three paths, such as -data.due,data.author->data.name; a minus reverses one, lower(PATH) ignores case, and referrers(TYPE:PATH) is their number; the default is created_at, oldest first, or with search the best hit first"`
	AllData   bool   `json:"all_data,omitempty" op:"query" doc:"list the objects of all owners, of one type; requires the permission data.read"`
	Accepted  bool   `json:"accepted,omitempty" op:"query" doc:"omit objects that you read only by an offer, unless the call names their scope or organization"`

	CreatedAfter  state.Time `json:"created_after,omitzero" op:"query" doc:"list only objects created after this time"`
	CreatedBefore state.Time `json:"created_before,omitzero" op:"query" doc:"list only objects created before this time"`
	UpdatedAfter  state.Time `json:"updated_after,omitzero" op:"query" doc:"list only objects whose newest version was written after this time"`
	UpdatedBefore state.Time `json:"updated_before,omitzero" op:"query" doc:"list only objects whose newest version was written before this time"`
	op.Paging
	Offset int `json:"offset,omitempty" op:"query,perpage,min=0,max=100000" doc:"skip this many items; not with cursor"`
	Where
	Related
	QueryOptions
}

func (in *ListInput) validate() *fault.Fault {
	if in.Offset > 0 && in.Cursor != "" {
		return fault.InvalidInput("/offset", "one-of", "specify either offset or cursor, but not both; a cursor already continues after the skipped items")
	}
	return in.CheckAllData()
}

// OmitsOffers implements op.OfferOmitter. With all_data, the caller reads no object by an offer.
func (in ListInput) OmitsOffers() bool { return in.Accepted && !in.AllData }

// VisibleTo returns the query for the objects that the caller can see.
func (in *ListInput) VisibleTo(v *op.View) op.ObjectQuery {
	g := op.ObjectQuery{Principal: v.Caller.ID, Time: v.Time, Environment: v.Environment(), OrgID: v.OrgID(), Type: in.Type, Owned: in.OwnedOnly}
	g.BranchID = HomeOf(v.Branch())
	if in.EnvironmentID != "" {
		g.HomeID, g.Homed = HomeOf(in.EnvironmentID), op.IncludeHomed
		g.Drafts = g.HomeID.IsBranch() && g.HomeID != g.BranchID // in their branch, drafts stand for their originals
	}
	return v.AsCaller(g)
}

// matches reports whether an object is within the requested times.
func (in *ListInput) matches(h *Header) bool {
	within := func(t, after, before state.Time) bool { return t > after && (before == 0 || t < before) }
	return within(h.CreatedAt, in.CreatedAfter, in.CreatedBefore) && within(h.UpdatedAt, in.UpdatedAfter, in.UpdatedBefore)
}

// start returns the id after which the list starts. Ids increase with the time of creation,
// so objects outside the requested times are skipped without reading them.
func (in *ListInput) start(v *op.View) urn.ID {
	switch {
	case in.Cursor != "":
		return urn.ID(in.Cursor)
	case in.Order == "-created_at" && in.CreatedBefore != 0:
		return aboveCreatedBefore(in.CreatedBefore)
	case (in.Order == "" || in.Order == "created_at") && in.CreatedAfter != 0:
		return firstIDAt(millisOf(lowestFrom(v.Now, firstIDAt(max(in.CreatedAfter, 0).Millis()))))
	}
	return ""
}

// end returns a function that reports whether no object from this one on can be within the requested times.
func (in *ListInput) end(v *op.View) func(h *Header) bool {
	switch {
	case (in.Order == "" || in.Order == "created_at") && in.CreatedBefore != 0:
		above := aboveCreatedBefore(in.CreatedBefore)
		return func(h *Header) bool { return h.CreatedAt >= in.CreatedBefore && (h.ID > above || !isLate(v.Now, h.ID)) }
	case in.Order == "-created_at" && in.CreatedAfter != 0:
		var lowest urn.ID // of the objects that are newer than the first one outside of the times
		return func(h *Header) bool {
			if h.CreatedAt <= in.CreatedAfter && lowest == "" {
				lowest = lowestFrom(v.Now, h.ID)
			}

			return h.CreatedAt <= in.CreatedAfter && h.ID <= lowest
		}
	}

	return func(*Header) bool { return false }
}

// Ordered returns the query with the order that the caller requested.
func Ordered(g op.ObjectQuery, order string) op.ObjectQuery {
	name, reverse := strings.CutPrefix(order, "-")
	g.ByType, g.Reverse = name == "type", reverse
	return g
}

// List lists the objects that the caller can see. Unless it asks for their data, its cost depends on the page
// size, not on the number of objects.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Object]]{
	Name:     "list",
	Summary:  "List, filter, sort and search the objects that you can see.",
	Doc:      relatedDoc,
	Schema:   10,
	Faults:   []fault.Code{fault.ValidationFailed, fault.LimitExceeded, fault.NotFound},
	Route:    "GET /v1/objects",
	Access:   op.Publicly(op.Anyone("list"), func(in ListInput) op.PublicRead { return in.publicRead(in.Type) }),
	Needs:    []op.Service{op.ServiceOf[calendar.Calendar]()},
	Example:  ListInput{Type: "note", Order: "-created_at"},
	Result:   op.NewPage([]Object{example}, ""),
	Validate: (*ListInput).validate,
}, func(v *op.View, in ListInput) (op.Page[Object], error) {
	if err := in.Check(v); err != nil {
		return op.Page[Object]{}, err
	}
	b, err := beginPage(v, &in)
	if err != nil {
		return op.Page[Object]{}, err
	}

	page, q, err := in.fill(v, b)
	if err != nil {
		return page, err
	}

	isEmpty := len(page.Items) == 0 && in.Cursor == "" && page.NextCursor == ""
	e, err := in.examine(v, q, slices.Concat(b.related.mentions, in.typeIfEmpty(v, isEmpty)))
	e.warning = cmp.Or(e.warning, hiddenWarning(&b.related.hidden))

	page = WithExamination(page, e)
	page.Warning = in.WithLeaseWarning(v, page.Warning)

	return page, err
})

// fill fills a page. The query is nil if the indexes were enough.
func (in *ListInput) fill(v *op.View, b *pageBuilder) (page op.Page[Object], _ *search.Query, err error) {
	if !v.Caller.AllData && in.Indexed() && slices.Contains(keyOrders, in.Order) {
		page, err = b.page(in.walk(v, b))
		if err == nil && v.Count {
			var all Counted
			all, err = countPlain(v, *in)
			page.Total = new(int64(all.Count))
			page.OffersOmitted = all.OffersOmitted
		}

		return page, nil, err
	}

	q, err := newQuery(v, in)
	if err != nil {
		return page, nil, err
	}

	if v.Caller.AllData {
		page, err = q.listAll(b)
		return page, &q.Query, err
	}

	page, err = q.list(b)
	page.Warning = cmp.Or(in.PublicWarning(v), in.ThroughWarning(v), page.Warning)

	return page, &q.Query, err
}

// walk fills a page from the indexes, and returns the cursor of the next one.
func (in *ListInput) walk(v *op.View, b *pageBuilder) op.Cursor {
	g := Ordered(in.VisibleTo(v), in.Order)
	g.After = in.start(v)
	g.Unlimited = in.Offset > 0 // a cursor cannot continue an offset
	pastEnd := in.end(v)

	walk := v.Authorizer.Visible(v.Now, g)
	defer walk.Close()
	for skip := in.Offset; walk.Next(); {
		h, ok := currentHeader(v, walk, in.Include != "")
		switch {
		case ok && pastEnd(h):
			return ""
		case !ok || !in.matches(h):
		case skip > 0:
			skip--
		case !b.add(listed(v, h), op.Cursor(h.ID)), b.isFull():
			return b.last
		}
	}
	if walk.More() {
		return op.Cursor(walk.Last())
	}
	return ""
}

// RecordReads records one read for each type in a list, with the objects. Adjacent items of the same object count once.
func RecordReads[T any](v *op.View, items []T, object func(*T) (id urn.ID, typ string)) {
	var reads []op.Record
	var previous urn.ID
	for i := range items {
		id, typ := object(&items[i])
		if id == previous {
			continue
		}
		previous = id
		n := slices.IndexFunc(reads, func(r op.Record) bool { return r.TargetType == typ })
		if n < 0 {
			n = len(reads)
			reads = append(reads, op.Record{Action: "read", Entity: op.EntityObject, TargetType: typ})
		}
		reads[n].Items++
		reads[n].IDs = append(reads[n].IDs, id)
	}
	for _, r := range reads {
		v.AuditContentRead(r)
	}
}

// Walk is an iterator that provides the header of the current object, which saves reading
// it again.
type Walk interface {
	op.ObjectIterator
	Header() *Header
}

// currentHeader returns the header of the iterator's current object, like findIncluded.
func currentHeader(v *op.View, walk op.ObjectIterator, tombstoned bool) (*Header, bool) {
	w, ok := walk.(Walk)
	if !ok || v.Past() {
		return findIncluded(v, walk.ID(), tombstoned)
	}
	h, ok := w.Header().InBranch(v)
	return h, ok && included(h, tombstoned)
}

// findIncluded returns an object that existed at the view's revision, as the call sees it. It returns a deleted
// object only if tombstoned is set.
func findIncluded(v *op.View, id urn.ID, tombstoned bool) (*Header, bool) {
	h, ok := FindInBranch(v, id)
	return h, ok && included(h, tombstoned)
}

func included(h *Header, tombstoned bool) bool { return tombstoned || h.Lifecycle != Tombstoned }
