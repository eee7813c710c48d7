package objects

import (
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// FileQuery selects files of one object.
type FileQuery struct {
	// Prefix is the beginning of their keys, or with Exact the whole key.
	Prefix string
	Exact  bool
	// Filter, Include and Paging work as in ListInput.
	Filter, Include string
	op.Paging
	// Only restricts the query to some files, unless it is nil.
	Only []urn.ID
}

// ListFiles returns a page of the files of an object that the caller reads, in the order of their keys.
func (h *Header) ListFiles(v *op.View, in FileQuery) (op.Page[Object], error) {
	list := &ListInput{Include: in.Include, Paging: in.Paging, Where: Where{Filter: in.Filter}}
	b, err := newPageBuilder(v, list)
	if err != nil {
		return op.Page[Object]{}, err
	}
	q, err := newQuery(v, list)
	if err != nil {
		return op.Page[Object]{}, err
	}
	q.parent, q.only = h.ID, in.Only
	q.ByName("key", in.Prefix, in.Exact)

	page, err := q.list(b)
	if len(page.Items) == 0 && (in.Filter != "" || in.Prefix != "") { // other pages are recorded with their files
		h.AuditTestedFiles(v)
	}

	page.Warning = cmp.Or(page.Warning, firstMistake(&q.Query))

	return page, err
}

// FilesPrefix returns Source.Prefix for the files of an object.
func FilesPrefix(parent urn.ID) []byte { return state.Key(ParentSpace, parent) }

// NewestFiles returns the files of an object, including deleted ones, newest first.
func NewestFiles(v state.View, parent urn.ID) iter.Seq[*Header] {
	return func(yield func(*Header) bool) {
		for id := range (&Source{Prefix: FilesPrefix(parent)}).IDs(v, "", true) {
			if h, ok := Find(v, objectID(id)); ok && !yield(h) {
				return
			}
		}
	}
}

// selectObjects returns the selection of the query.
func (q *query) selectObjects(deleted search.Admission) Selection {
	if q.v.Caller.AllData {
		s := q.selectAll()
		if _, named := q.namedObjects(); !named {
			s.findObjects(deleted)
		}

		return s
	}
	selector, g := state.Wired[Wiring](q.v).Selector, q.in.VisibleTo(q.v)
	if q.parent != "" {
		return selector.SelectFiles(q.v.Now, g, q.parent, deleted, q.IsAffectedBy)
	}
	return selector.Select(q.v.Now, q.withTargets(g), q.in.ScopeID, deleted, q.IsAffectedBy)
}

// HeadersAfter returns the stored headers of all objects and files after an ID, or all of them if it is empty.
func HeadersAfter(v state.View, after urn.ID) iter.Seq[*Header] { return headers.After(v, after) }
