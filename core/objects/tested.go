package objects

import (
	"slices"

	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// The limits of a query without a type. Beyond them, one record without a type stands for the remaining ones.
const (
	maxTestedTypes = 64
	// maxSkipped is the number of hidden and deleted objects that the search for its types passes over.
	maxSkipped = 10_000
)

// testedTypes records the types whose content a query has looked at. The answer depends on objects that it does not
// contain: each one that a filter rejects, or that an order puts on another page.
//
// The caller can read these records, so they name only the type in its input, or types with an object that it reads.
type testedTypes struct {
	q *query
	// strict has the mode of each type that was looked up, and found are the strict ones with a readable object.
	strict  map[string]bool
	found   []string
	skipped int
	// incomplete reports that a limit was reached.
	incomplete bool
}

// newTestedTypes returns nil if the query ignores content, or if no read is strict.
func (q *query) newTestedTypes() *testedTypes {
	if !state.Wired[Wiring](q.v).HasReadPolicies(q.v.Now) {
		return nil
	}

	if q.in.Filter == "" && q.in.Search == "" && !slices.ContainsFunc(q.Paths(), search.Path.InData) {
		return nil
	}

	return &testedTypes{q: q, strict: map[string]bool{}}
}

// lacks reports whether a type is strict, and was not found yet.
func (t *testedTypes) lacks(typ string) bool {
	strict, known := t.strict[typ]
	if !known {
		strict = state.Wired[Wiring](t.q.v).ListsAreStrict(t.q.v, typ)
		t.strict[typ] = strict
	}

	return strict && !slices.Contains(t.found, typ)
}

// add adds the type of an object that the caller reads. t may be nil.
func (t *testedTypes) add(typ string) {
	switch {
	case t == nil || t.incomplete || !t.lacks(typ):
	case len(t.found) == maxTestedTypes:
		t.incomplete = true
	default:
		t.found = append(t.found, typ)
	}
}

// addSource adds the type of a source if the caller reads one of its objects. The cache evaluates them without
// query.read.
func (t *testedTypes) addSource(s *Source) {
	v := t.q.v
	for id := range s.IDs(v.Now, "", true) {
		h, ok := Find(v.Now, objectID(id))
		if !ok || t.incomplete || !t.lacks(h.Type) {
			return
		}

		if _, reads := t.q.header(id); reads {
			t.add(h.Type)
			return
		}

		t.skipped++
		t.incomplete = t.skipped > maxSkipped
		op.TurnOf(v).Yield()
	}
}

// record records a run of the query, which has counted some objects. t may be nil.
func (t *testedTypes) record(count uint64) {
	if t == nil {
		return
	}

	q := t.q
	read := op.Record{Action: "read", Entity: op.EntityObject, Related: true}
	if q.in.Type != "" {
		t.found = Types(q.v.Now, q.in.Type)
		read.Items = count
	} else if _, named := q.namedObjects(); !named {
		sources := q.selection.Sources()
		for i := range sources {
			t.addSource(&sources[i])
		}
	}

	for _, read.TargetType = range t.found {
		q.v.AuditTestedContent(read)
	}

	if t.incomplete {
		q.v.AuditRead(op.Record{Action: "read", Entity: op.EntityObject, Tested: true})
	}
}

// AuditTested reports that the answer of a query depends on the content of the object, but does not contain it.
func (h *Header) AuditTested(v *op.View) {
	read := h.ReadRecord()
	read.Related = true
	v.AuditTestedContent(read)
}

// AuditTestedFiles is AuditTested for the keys and the metadata of the object's files.
func (h *Header) AuditTestedFiles(v *op.View) {
	read := h.ReadRecord()
	read.TargetType = FileType
	v.AuditTestedContent(read)
}
