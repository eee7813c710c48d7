package tuple

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// search returns a relationship that gives the subject the relation to the object, for queries.
// It searches breadth-first, so that the result does not depend on the order of the rules and
// each relation is reached on its shortest path. Exceeding a limit is an error only if no
// relationship is found.
//
// Commands use ask, because logs were written with its results.
func (e *evaluation) search(object urn.ID, relation string) (tuple urn.ID, ok bool, limit *fault.Fault) {
	start := node{object, relation}
	seen, level := map[node]bool{start: true}, []node{start}
	e.reads = 0
	for depth := int64(0); len(level) > 0; depth++ {
		if depth > 0 && depth > e.bounds().TupleDepth {
			return "", false, limitError("max_depth", e.limits.TupleDepth)
		}
		var next []node
		for _, n := range level {
			if tuple, ok := Holds(e.view, Key{e.subject, n.relation, n.object}, e.at); ok {
				return tuple, true, nil
			}
			if decided(kind(n.object), n.relation) {
				continue
			}
			implied, f := e.implied(n)
			if f != nil {
				limit = f
			}
			for _, m := range implied {
				if !seen[m] {
					seen[m] = true
					next = append(next, m)
				}
			}
		}
		level = next
	}
	return "", false, limit
}

// implied returns the relations that each imply the relation of a node.
func (e *evaluation) implied(n node) (found []node, limit *fault.Fault) {
	branches := e.branches(n)
	for i := range branches {
		switch b := &branches[i]; b.Type {
		case nodeComputed:
			found = append(found, node{n.object, b.Relation})
		case nodeHop:
			through, f := e.subjects(n.object, b)
			if f != nil {
				limit = f
				continue
			}
			for _, object := range through {
				found = append(found, node{object, b.Computed})
			}
		}
	}
	return found, limit
}

// decided reports whether a relation is a right that core/access decides from relationships and
// memberships alone. Rules of the type do not apply to it.
func decided(typ, relation string) bool {
	return isRole(relation) && (typ == urn.PrefixObject || typ == urn.PrefixOrg || typ == urn.PrefixScope)
}

// Ignored returns the relations whose rules have no effect. They were stored before new rules
// were validated.
func (r *Rules) Ignored() (relations []string) {
	for _, x := range r.Relations {
		if decided(r.ObjectType, x.Relation) {
			relations = append(relations, x.Relation)
		}
	}
	return relations
}
