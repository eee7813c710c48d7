package objects

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Related selects the fields of objects, and the related objects that come with them. The inputs of a get and a list embed it.
type Related struct {
	Fields       string `json:"fields,omitempty" op:"query,perpage,max=4096" doc:"return only these paths: data.title,data.due"`
	Expand       string `json:"expand,omitempty" op:"query,perpage,max=4096" doc:"include the objects at these paths: data.author,data.album->data.artist"`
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
	// maxPending is the number of IDs after which the steps from one item go no further.
	maxPending = 100_000
)

// relations applies a Related to the objects of one answer.
type relations struct {
	targetFinder

	fields, includedFields search.Fields
	expand                 []search.Route
	referrers              []search.Referrer
	mentions               []search.Mention
	// hidden collects the paths of referrers that a mask has hidden.
	hidden search.Query

	// included has the objects in the order in which they were found, and bytes is their size.
	included []Object
	bytes    int
	// seen has all IDs that were looked up, each with the rests of the routes that were followed from it.
	seen map[urn.ID][]string
	// copies has the references from imports.
	copies copyReferences
	// exceeded reports that an object did not fit.
	exceeded bool
}

// newRelations parses the parameters in list.Related.
func newRelations(v *op.View, list *ListInput) (*relations, error) {
	r := &relations{targetFinder: newTargetFinder(v, list)}

	var faults [4]*fault.Fault
	var fields []search.Path
	fields, faults[0] = search.ParseFieldPaths(list.Fields, "fields")
	r.expand, faults[1] = search.ParseExpand(list.Expand)
	r.includedFields, faults[2] = search.ParseFields(list.ExpandFields, "expand_fields")
	r.referrers, faults[3] = search.ParseReferrers(list.Referrers)
	if f := cmp.Or(faults[:]...); f != nil {
		return nil, f
	}

	if fields != nil {
		r.fields = search.FieldsOf(fields)
	}

	r.mention(fields)

	switch {
	case r.expand != nil:
		r.seen = map[urn.ID][]string{}
	case r.includedFields != nil:
		return nil, fault.Invalid("/expand_fields", "applies to included objects; add expand, or use fields")
	}

	if r.referrers != nil {
		return r, requireList(v)
	}

	return r, nil
}

// mention notes the paths of the parameters.
func (r *relations) mention(fields []search.Path) {
	for _, path := range fields {
		r.mentions = append(r.mentions, search.Mention{Parameter: "fields", Route: search.Route{path}})
	}

	for _, route := range r.expand {
		m := search.Mention{Parameter: "expand", Route: route}
		if !route.HasSteps() { // a column, such as data.album->data.title, ends in any field
			m.Role = search.Followed
		}

		r.mentions = append(r.mentions, m)
	}

	for _, referrer := range r.referrers {
		r.mentions = append(r.mentions, referrer.Mention("referrers"))
	}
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
func (r *relations) isFull() bool { return r.exceeded || len(r.seen)+r.copies.missing > maxLookups }

// include adds the objects that an item refers to, and the targets of further steps. It returns false at the first
// one that does not fit.
func (r *relations) include(item *Object) bool {
	pending := r.referencesOf(item, r.v, r.expand...)

	for i := 0; i < len(pending); i++ {
		id := r.localID(pending[i])
		if id == "" {
			continue
		}

		o, fits := r.includeTarget(id, pending[i].rest)
		if !fits || !r.noteFollowed(pending[i], id) {
			return false
		}

		if o == nil || pending[i].rest == nil {
			continue
		}

		if len(pending) > maxPending {
			r.exceeded = true
			return false
		}

		pending = append(pending, r.referencesOf(o, r.byID, pending[i].rest)...)
	}

	return true
}

// reference is an ID that expand has found, with the rest of its route; nil at the end.
type reference struct {
	id   urn.ID
	rest search.Route
	// from is the object that has the ID. connector is set if that is an import, so that the ID is the partner's.
	from, connector urn.ID
}

// referencesOf returns the IDs at the first paths of some routes, path by path.
func (r *relations) referencesOf(from *Object, v *op.View, routes ...search.Route) (all []reference) {
	data := from.Data
	if len(from.Redacted) > 0 { // a replacement can look like an ID
		data = v.Mask(from.ID).Omit(data)
	}

	var connector urn.ID
	isID := func(text string) bool { return urn.IsValid(urn.ID(text), urn.PrefixObject) }
	if from.Origin != nil {
		connector = from.Origin.ConnectorID
		isID = search.IsObjectID
	}

	for _, route := range routes {
		var rest search.Route
		if route.HasSteps() && route[1].InData() {
			rest = route[1:]
		}

		for _, text := range search.TextsAt(data, withAliases(r.v.Now, from.Type, route[0])) {
			if isID(text) {
				all = append(all, reference{id: urn.ID(text), rest: rest, from: from.ID, connector: connector})
			}
		}
	}

	return all
}

// includeTarget adds the target of a reference. It returns the whole object, or nil if the caller does not get it,
// or if the same rest was followed from it before.
func (r *relations) includeTarget(id urn.ID, route search.Route) (_ *Object, fits bool) {
	rest := route.String()
	followed, seen := r.seen[id]
	if seen && (rest == "" || slices.Contains(followed, rest)) {
		return nil, true
	}

	r.seen[id] = append(followed, rest)
	whole, ok := r.get(id)
	if !ok {
		return nil, true
	}

	if seen {
		return &whole, true
	}

	o := whole
	o.Data = r.includedFields.Keep(o.Data)
	size := len(id) + len(`"":,`) + len(o.AppendJSON(nil))
	if len(r.included) == maxIncluded || r.bytes+size > maxIncludedBytes {
		r.exceeded = true
		return nil, false
	}

	r.included = append(r.included, o)
	r.bytes += size
	if o.Origin != nil {
		setIn(&r.copies.fitted, id, true)
	}

	return &whole, true
}

// get returns an object if object.get would return it.
func (r *relations) get(id urn.ID) (Object, bool) {
	t, ok := r.find(id)
	if !ok {
		return Object{}, false
	}

	x := current(t.v, t.Header)
	o := queried(t.v, t.Header, x)

	return o, x.whyAbsent(t.v, o.Data) == nil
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

	r.setOriginReferences(items, byID)
	r.setOriginReferences(r.included, byID)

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
