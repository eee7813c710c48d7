package objects

import (
	"fmt"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Use is the way in which a list uses the objects of a Dependency.
type Use int

const (
	// AsItems returns them.
	AsItems Use = iota
	// InSubquery compares other objects with their values.
	InSubquery
	// AsReferrers counts them for the objects of the page.
	AsReferrers
	// InOrder counts them for all objects, to order these.
	InOrder
)

// Dependency is a set of objects from which a list computes its answer. A watch asks it about single objects, and so
// finds out without a query whether a write concerns the list. It is not safe for concurrent use.
type Dependency struct {
	// In has the type of the objects, their scope and the other restrictions besides the filter.
	In  *ListInput
	Use Use

	// NamedImports are the imports whose local IDs the filter has. It matches the references to those that the caller
	// reads. ComparesReferences reports that a subquery can depend on any import in this way.
	NamedImports       []urn.ID
	ComparesReferences bool

	query search.Query
	// ignoresContent is set by IgnoreContent.
	ignoresContent bool
}

// Dependencies parses a list, and returns its dependencies. The first one has its items. The objects that the list
// reaches by their IDs are in none of them; see TargetLog.
func (in *ListInput) Dependencies(v *op.View) ([]*Dependency, error) {
	q, err := parseQuery(v, in)
	if err != nil {
		return nil, err
	}

	related, err := newRelations(v, in)
	if err != nil {
		return nil, err
	}

	all := []*Dependency{{In: in, query: q.Query}}
	for _, s := range q.Subqueries() {
		d := &Dependency{In: in.ofSubquery(s), Use: InSubquery, query: s.Query}
		d.ComparesReferences = s.ComparesReferences()
		all = append(all, d)
	}

	for _, d := range all {
		d.NamedImports = d.query.TranslateIDs(q.copies())
	}

	for _, referrer := range related.referrers {
		all = append(all, in.referring(v, referrer, AsReferrers))
	}

	for _, counts := range q.OrderedReferrers() {
		all = append(all, in.referring(v, counts.Referrer, InOrder))
	}

	return all, nil
}

func (in *ListInput) referring(v *op.View, referrer search.Referrer, use Use) *Dependency {
	d := &Dependency{In: in.within(referrer.Type), Use: use}
	for _, path := range withAliases(v.Now, referrer.Type, referrer.Path) {
		d.query.Select(path)
	}

	return d
}

// HasSteps reports whether the filter or the order of the objects reads the targets of their references.
func (d *Dependency) HasSteps() bool { return d.query.HasSteps() }

// View returns the view in which the list reads the objects, given the one of its handler.
func (d *Dependency) View(v *op.View) *op.View {
	if d.Use == AsItems {
		return v
	}

	if !d.Inherits(v) {
		v = withPublicIn(v, d.In.ScopeID)
	}

	return v.WithoutOffers()
}

// Inherits reports whether the objects include those that inherit their access from the object that they refer to.
func (d *Dependency) Inherits(v *op.View) bool {
	return (d.Use == AsReferrers || d.Use == InOrder) && state.Wired[Wiring](v).Inherits(v.Now, d.In.Type)
}

// IgnoreContent makes the dependency cover its objects whatever their data are.
func (d *Dependency) IgnoreContent() {
	d.query = search.Query{}
	d.ignoresContent = true
}

// Resolve runs the subqueries of the filter, and keeps their values if these need at most some bytes. Otherwise the
// conditions with a subquery can have any result.
func (d *Dependency) Resolve(v *op.View, maxBytes int) error {
	if len(d.query.Subqueries()) == 0 {
		return nil
	}

	q, err := newQuery(v, d.In)
	if err != nil {
		return err
	}

	for _, size := range q.collected {
		maxBytes -= size()
	}

	if maxBytes >= 0 {
		q.TranslateIDs(q.copies())
		d.query = q.Query
	}

	return nil
}

// MayMatch is search.Query.MayMatch for the filter and the search.
func (d *Dependency) MayMatch(whole *search.Document, masks ...*redaction.Mask) bool {
	return d.query.MayMatch(whole, masks...)
}

// Equality is search.Query.Equality for the filter.
func (d *Dependency) Equality() (search.Path, []search.Value) { return d.query.Equality() }

// Contribution returns a text for all that the list takes from an object, as the caller of a view reads it; empty for
// nothing. known is false if that depends on content which is gone. onPage reports whether the list counts the
// referrers of an object, and target is the object from which this one inherits access, if it has one.
func (d *Dependency) Contribution(
	v *op.View, id, target urn.ID, onPage func(urn.ID) bool,
) (contribution string, known bool) {
	if d.Use == InOrder {
		onPage = func(urn.ID) bool { return true }
	}

	q := &query{Query: d.query, v: d.View(v), in: d.In, only: []urn.ID{id}}
	if d.Inherits(v) && target != "" && onPage(target) {
		q.referred = &[]urn.ID{target}
	}

	q.selection = q.selectObjects(search.Single)
	key, _ := id.Bytes()
	h, ok := q.header(key)
	if !ok || !d.In.matches(h) {
		return "", true
	}

	doc := q.read(key)
	switch {
	case doc.Data == nil:
		return "", false
	case !d.query.MayMatch(doc):
		return "", true
	case d.Use == AsItems, d.ignoresContent:
		item := listed(q.v, h)
		return string(item.AppendJSON(nil)), true
	case d.Use == InSubquery:
		return fmt.Sprintf("%q", d.query.SelectedIn(doc)), true
	}

	var references []byte
	for text := range distinctTexts(d.query.SelectedIn(doc)) {
		if onPage(urn.ID(text)) {
			references = fmt.Appendln(references, text, h.OwnerID == v.Caller.ID)
		}
	}

	return string(references), true
}

// Reaches reports whether the caller gets an object if the list expands a reference to it, or steps through one.
func (in *ListInput) Reaches(v *op.View, id urn.ID) bool {
	finder := newTargetFinder(v, in)
	_, ok := finder.find(id)

	return ok
}

// WholeDocument returns an object without a mask, for Dependency.MayMatch. Its data are nil if they are gone or cold.
func (h *Header) WholeDocument(v *op.View) *search.Document {
	data, _, _ := current(v.Now, h).Unmasked(withoutColdStore(v))

	return &search.Document{Property: h.Property, Data: data, Importer: h.importer()}
}
