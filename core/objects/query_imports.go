package objects

// An import keeps the IDs that its partner has sent, so a reference between two imports finds no target.

// importsWarning returns the warning for a call that has met such references; empty otherwise.
func importsWarning(hasMet bool) string {
	if !hasMet {
		return ""
	}

	return "copies from a partner contain the partner's IDs, so the result omits the references between them; " +
		"compare these IDs with origin.object_id in your application"
}

// readsImports reports whether the caller reads an import in the sources of a query that has run.
func (q *query) readsImports() bool {
	for _, source := range q.selection.Sources() {
		if !source.Sealed {
			continue
		}

		for id := range source.IDs(q.v.Now, "", true) {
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
	q.hasInnerImports = q.hasInnerImports || inner.readsImports()
	q.FollowsImports = q.FollowsImports || inner.FollowsImports
}

// noteImports records whether a query that has run follows references between imports.
func (q *query) noteImports() {
	if !q.FollowsImports && (q.HasSteps() || q.hasInnerImports) {
		q.FollowsImports = q.readsImports()
	}
}
