package objects

import "github.com/weir-store/weir/core/op"

// An import keeps the IDs that its partner has sent, so a reference between two imports finds no target.

// importsWarning returns the warning for a call that has met such references; empty otherwise.
func importsWarning(hasMet bool) string {
	if !hasMet {
		return ""
	}

	return "copies from a partner contain the partner's IDs, so the result omits the references between them; " +
		"compare these IDs with origin.object_id in your application"
}

// metImports has the places in which a query has met imports that the caller reads.
type metImports struct {
	// read reports that the run has read an import without the cache.
	read bool
	// targets reports that a step has reached an import.
	targets bool
	// inner reports that a subquery, or an order by referrers, has met an import.
	inner bool
}

// readsImports reports whether an import is among the objects of a query that has run.
func (q *query) readsImports() bool {
	if q.imports.read {
		return true
	}

	for _, source := range q.selection.Sources() {
		if !source.Sealed {
			continue
		}

		// The run has read all named objects. But a subquery can name the partner's IDs instead.
		if _, named := q.namedObjects(); named && !q.imports.inner {
			return false
		}

		for id := range source.IDs(q.v.Now, "", true) {
			op.TurnOf(q.v).Yield()
			if _, ok := q.header(id); ok {
				return true
			}
		}
	}

	return false
}

// noteInner records what the inner query of a subquery, or of an order by referrers, could not read.
func (q *query) noteInner(inner *query) {
	q.NoteHiddenIn(inner.in.Type, &inner.Query)
	q.imports.inner = q.imports.inner || inner.imports.targets || inner.readsImports()
	q.FollowsImports = q.FollowsImports || inner.FollowsImports
}

// noteImports records whether a query that has run follows references between imports.
func (q *query) noteImports() {
	switch {
	case q.FollowsImports:
	case q.imports.inner:
		q.FollowsImports = q.imports.targets || q.readsImports()
	case q.HasSteps():
		q.FollowsImports = q.readsImports()
	}
}
