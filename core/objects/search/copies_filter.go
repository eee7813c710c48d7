package search

import (
	"slices"

	"github.com/weir-store/weir/core/urn"
)

// idMatch belongs to an = or an IN that compares data with the IDs of objects. A copy has two IDs, and the condition
// holds for both: for the local one in local data, and for the partner's one in the data of the same connector.
type idMatch struct {
	// isStrict is set if the values are the IDs of objects that the caller reads. An ID in a copy then matches only by
	// its target. Otherwise the values are texts, which also match as such.
	isStrict bool
	// hasSubquery reports that the values come from a subquery.
	hasSubquery bool
	// pending are the values that may be the local IDs of copies. They are looked up when a run meets its first copy, so
	// that other queries do not pay for it.
	pending []Value
	// others are the other IDs of the copies that the values name, qualified or local, and sorted.
	others []Value
}

// isReference reports whether the expression can have the IDs of objects from data.
func (e expression) isReference() bool { return !e.isTime && e.route.Last().InData() }

// isID reports whether the expression is the ID of an object, or of a target.
func (e expression) isID() bool { return !e.isTime && slices.Equal(e.route.Last(), idColumn.path) }

// isFilter reports whether the parser reads the filter of a query. Other conditions compare only the texts of IDs.
func (p *parser) isFilter() bool { return p.dialect == filterDialect && !p.withoutSubqueries }

// matchIDs returns a new idMatch for a condition of the query.
func (q *Query) matchIDs(isStrict bool, values []Value) *idMatch {
	m := &idMatch{isStrict: isStrict, pending: values}
	q.idMatches = append(q.idMatches, m)

	return m
}

// translate looks up the pending values, and returns those that are copies.
func (m *idMatch) translate(copies Copies) (named []ID) {
	if m.pending == nil {
		return nil
	}

	for _, v := range m.pending {
		id, ok := v.objectID()
		if !ok {
			continue
		}

		importer, origin, ok := copies.OriginOf(id)
		if !ok {
			continue
		}

		named = append(named, id)
		if m.isStrict || copies.Reads(id) {
			m.others = append(m.others, origin.value().qualified([]byte(importer)))
		}
	}

	m.pending = nil
	slices.SortFunc(m.others, compare)

	return named
}

// TranslateIDs prepares MayMatch and Equality for copies, except for the values of subqueries. It returns the copies
// that the filter names by their local IDs. Their readability decides what the filter matches.
func (q *Query) TranslateIDs(copies Copies) (named []urn.ID) {
	for _, m := range q.idMatches {
		if m.hasSubquery {
			continue
		}

		for _, id := range m.translate(copies) {
			named = append(named, urn.FromBytes(urn.PrefixObject, id))
		}
	}

	return named
}

// planForCopies makes the indexes of the run find the copies that match by the IDs of their partners.
func (r *Run) planForCopies() {
	if r.plansForCopies || len(r.idMatches) == 0 {
		return
	}

	r.plansForCopies = true
	for _, m := range r.idMatches {
		m.translate(r.Copies)
	}

	r.plan = r.newPlan(r.Options) // it has the same needs
}

// storedValues returns the sorted values that a match of an = or an IN can have stored.
func (c *condition) storedValues() []Value {
	if c.ids == nil || len(c.ids.others) == 0 {
		return c.values
	}

	all := slices.Clone(c.values)
	for _, v := range c.ids.others {
		all = append(all, v.unqualified())
	}

	slices.SortFunc(all, compare)

	return all
}

// evalIDs is evalValue for a condition with an idMatch.
func (c *condition) evalIDs(v Value, row *cells) verdict {
	m := c.ids
	qualified := row.qualified(c.path, v)
	switch {
	case qualified.mayBeQualified():
	case len(m.others) == 0, v.tag() == tagCut:
		return c.evalValue(v, row)
	}

	row.meter.spent += len(qualified)
	for e := range qualified.elements() {
		isQualified := e.tag() == tagQualified
		if isQualified && row.copies != nil {
			m.translate(row.copies)
		}

		if _, found := slices.BinarySearchFunc(m.others, e, compare); found {
			return yes
		}

		if (!isQualified || !m.isStrict) && c.holds(e.unqualified(), row) {
			return yes
		}
	}

	return no
}

// evalWithID is evalPaths for an = between a reference and the ID of an object.
func (c *condition) evalWithID(reference Value, row *cells) verdict {
	reference = row.qualified(c.path, reference)
	if reference.mayBeQualified() && row.copies == nil {
		return unknown
	}

	return c.evalPaths(row.resolved(reference), row.at(c.other), row)
}

// relate prepares the subquery for its comparison with an expression of a query, and returns the idMatch for that.
func (s *Subquery) relate(outer *Query, left, selected expression) *idMatch {
	switch {
	case left.isID() && selected.isReference():
		s.selectedIDs = asResolved
	case left.isReference() && selected.isID():
		return outer.matchIDs(true, nil)
	case left.isReference() && selected.isReference():
		s.selectedIDs = asQualified
		return outer.matchIDs(false, nil)
	}

	return nil
}

// setValues puts the sorted values of its subquery into a condition.
func (c *condition) setValues(values []Value, copies Copies) {
	first, _ := slices.BinarySearchFunc(values, Value{tagQualified}, compare)
	local := values[:first:first]
	c.values = local
	if c.ids == nil { // the remaining qualified IDs have no copy
		return
	}

	c.ids.hasSubquery = true
	c.ids.pending = local
	if first == len(values) {
		return
	}

	for _, v := range values[first:] {
		c.values = append(c.values, v.unqualified())
		if id, ok := v.copyIn(copies); ok && copies.Reads(id) {
			c.ids.others = append(c.ids.others, id.value())
		}
	}

	slices.SortFunc(c.values, compare)
	slices.SortFunc(c.ids.others, compare)
}

// ComparesReferences reports whether the result of the subquery can depend on the copies that its IDs name.
func (s *Subquery) ComparesReferences() bool { return s.comparesReferences }
