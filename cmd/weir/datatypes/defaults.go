package datatypes

import "slices"

// unconditional returns the schemas that apply to a value whatever it is, unless it is null. A create takes defaults
// only from these, as server/schema does.
func (e *expander) unconditional(start term) (all term) {
	for pending := slices.Clone(start); len(pending) > 0 && e.work <= maxWork; pending = pending[1:] {
		n := pending[0]
		e.work += len(all) + 1
		if !n.isObject() || slices.Contains(all, n) {
			continue
		}
		all = append(all, n)

		if n.hasAny("$ref") {
			pending = append(pending, n.referenced)
		}
		pending = append(pending, n.get("allOf").all()...)

		for _, keyword := range []string{"anyOf", "oneOf"} {
			isNull := func(branch *node) bool { return term{branch}.statedKinds() == null }
			if branches := slices.DeleteFunc(slices.Clone(n.get(keyword).all()), isNull); len(branches) == 1 {
				pending = append(pending, branches[0])
			}
		}
	}

	return all
}

// filledBelow returns the schemas with the defaults of a part of a value. part selects it in one schema of the value.
func (e *expander) filledBelow(filled term, part func(*node) *node) term {
	var parts term
	for _, n := range filled {
		parts = append(parts, part(n))
	}
	return e.unconditional(parts)
}

func (e *expander) filledField(filled term, name string) term {
	return e.filledBelow(filled, func(n *node) *node { return n.get("properties").get(name) })
}

// filledItems ignores tuples, because one type describes all their positions.
func (e *expander) filledItems(filled term) term {
	if filled.hasAny("prefixItems") {
		return nil
	}
	return e.filledBelow(filled, func(n *node) *node { return n.get("items") })
}

func (e *expander) filledValues(filled term) term {
	if filled.hasAny("patternProperties") {
		return nil
	}
	return e.filledBelow(filled, func(n *node) *node { return n.get("additionalProperties") })
}
