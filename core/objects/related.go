package objects

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Related selects the fields of objects, and the related objects that come with them. The inputs of a get and a list embed it.
type Related struct {
	Fields       string `json:"fields,omitempty" op:"query,perpage,max=4096" doc:"return only these paths: data.title,data.due"`
	Expand       string `json:"expand,omitempty" op:"query,perpage,max=4096" doc:"include the objects at these paths: data.author"`
	ExpandFields string `json:"expand_fields,omitempty" op:"query,perpage,max=4096" doc:"fields of the included objects"`
	Referrers    string `json:"referrers,omitempty" op:"query,perpage,max=4096" doc:"count referring objects by type and path: vote:data.idea"`
}

// relatedDoc continues the documentation of the operations that take Related.
const relatedDoc = "fields and expand_fields take up to 32 paths, expand up to 8, and referrers up to 4 entries, with commas between them. " +
	"An answer includes at most 1,000 objects and 4 MiB. referrers needs the permission scope object.list."

// Uncacheable implements op.Uncacheable. Related objects depend on the caller's key and on ranges of rows, which a cached answer ignores.
func (r Related) Uncacheable() bool { return r != Related{} }

// The limits of the included objects of one answer.
const (
	maxIncluded      = 1000
	maxIncludedBytes = 4 << 20
	// maxLookups is the number of IDs after which a page takes no further item. Missing and unreadable objects count alike.
	maxLookups = 10_000
)

// relations applies a Related to the objects of one answer.
type relations struct {
	// v is the view of the call. byID is the view for included objects, which any public scope can make readable if one counts for the call.
	v, byID *op.View
	// newest is nil, unless the call continues a list at an earlier revision. It has the public access of byID.
	newest *op.View
	// list has the restrictions of the call.
	list *ListInput

	fields, includedFields search.Fields
	expand                 []search.Path
	referrers              []search.Referrer

	// included has the objects in the order in which they were found, and bytes is their size. seen has all IDs that were looked up.
	included []Object
	bytes    int
	seen     map[urn.ID]bool
	// exceeded reports that an object did not fit.
	exceeded bool
}

// newRelations parses the parameters in list.Related.
func newRelations(v *op.View, list *ListInput) (*relations, error) {
	r := &relations{v: v, byID: withPublicIn(v, op.AnyScope), list: list}
	if v.Continues && list.publicRead("").In != "" {
		r.newest = v.WithPublicIn(op.AnyScope)
		r.newest.View = v.Now
		r.newest.At = v.Time
	}

	var faults [4]*fault.Fault
	r.fields, faults[0] = search.ParseFields(list.Fields, "fields")
	r.expand, faults[1] = search.ParseExpand(list.Expand)
	r.includedFields, faults[2] = search.ParseFields(list.ExpandFields, "expand_fields")
	r.referrers, faults[3] = search.ParseReferrers(list.Referrers)
	if f := cmp.Or(faults[:]...); f != nil {
		return nil, f
	}
	switch {
	case r.expand != nil:
		r.seen = map[urn.ID]bool{}
	case r.includedFields != nil:
		return nil, fault.Invalid("/expand_fields", "applies to included objects; add expand, or use fields")
	}
	if r.referrers != nil {
		return r, requireList(v)
	}
	return r, nil
}

// add includes the objects that an item refers to, and reduces its data to the fields. If these objects exceed a limit, it includes none of
// them and returns false. The first item instead keeps those that fit.
func (r *relations) add(item *Object, first bool) bool {
	count, bytes := len(r.included), r.bytes
	if r.expand != nil && !r.include(item) && !first {
		r.included, r.bytes = r.included[:count], bytes
		return false
	}
	item.Data = r.fields.Keep(item.Data)
	return true
}

// isFull reports whether the answer can take no further item.
func (r *relations) isFull() bool { return r.exceeded || len(r.seen) > maxLookups }

// include adds the objects that an item refers to, and returns false at the first one that does not fit.
func (r *relations) include(item *Object) bool {
	data := item.Data
	if len(item.Redacted) > 0 { // a replacement can look like an ID
		data = r.v.Mask(item.ID).Omit(data)
	}

	for _, text := range search.TextsAt(data, withAliases(r.v.Now, item.Type, r.expand...)) {
		id := urn.ID(text)
		if r.seen[id] || !urn.IsValid(id, urn.PrefixObject) {
			continue
		}
		r.seen[id] = true
		o, ok := r.get(r.byID, id)
		if !ok && r.newest != nil && !r.v.Decide("read", op.Read, op.Object(id)).Allowed {
			o, ok = r.get(r.newest, id)
		}
		if !ok {
			continue
		}

		o.Data = r.includedFields.Keep(o.Data)
		size := len(id) + len(`"":,`) + len(o.AppendJSON(nil))
		if len(r.included) == maxIncluded || r.bytes+size > maxIncludedBytes {
			r.exceeded = true
			return false
		}
		r.included, r.bytes = append(r.included, o), r.bytes+size
	}
	return true
}

// get returns an object if object.get would return it.
func (r *relations) get(v *op.View, id urn.ID) (Object, bool) {
	h, ok := findIncluded(v, id, false)
	if !ok || !r.keyReaches(h) || !v.Decide("read", op.Read, op.Object(id)).Allowed {
		return Object{}, false
	}
	if _, erased := state.ErasedWith(v.Now, id); erased && v.Past() {
		return Object{}, false
	}
	x := current(v, h)
	o := queried(v, h, x)
	return o, x.whyAbsent(v, o.Data) == nil
}

// keyReaches reports whether the permission scopes of the caller let it have an object. Without object.get, it has only those that a list
// can return: no file, and no object of another environment.
func (r *relations) keyReaches(h *Header) bool {
	if r.v.Caller.PermitsQuery("object", "get") {
		return true
	}
	return !h.IsFile() && (h.HomeID == "" || h.HomeID == HomeOf(cmp.Or(r.list.EnvironmentID, r.v.Branch())))
}

// finish sets the referrers of the items and of the included objects, and records the reads of the latter. It returns them, or nil
// without expand.
func (r *relations) finish(items []Object) (*map[urn.ID]Object, error) {
	for _, referrer := range r.referrers {
		if err := r.setReferrers(referrer, items, r.included); err != nil {
			return nil, err
		}
	}
	if r.expand == nil {
		return nil, nil
	}
	byID := make(map[urn.ID]Object, len(r.included))
	for i := range r.included {
		o := &r.included[i]
		byID[o.ID] = *o
		read := op.Record{Action: "read", Entity: op.EntityObject, TargetType: o.Type, TargetID: o.ID, Related: true}
		cmp.Or(r.newest, r.byID).AuditContentRead(read)
	}
	return &byID, nil
}

// addTo applies the parameters of a get to its object. The referrers of an object in an environment are those in that environment.
// scope restricts the referrers, unless it is empty.
func (r Related) addTo(v *op.View, o Object, scope urn.ID) (Object, error) {
	where := Where{ScopeID: scope}
	if o.EnvironmentID != v.Branch() { // in a branch, its objects are among all others
		where.EnvironmentID = o.EnvironmentID
	}
	related, err := newRelations(v, &ListInput{Related: r, Where: where})
	if err != nil {
		return Object{}, err
	}
	related.add(&o, true)
	items := []Object{o}
	items[0].Included, err = related.finish(items)
	return items[0], err
}
