package tuple

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// maxReads multiplied by the fan-out limit is the number of relationships that one evaluation
// reads. It bounds the work, far above what practical rules need.
const maxReads = 16

// evaluation computes the relations of one subject in one view at one time.
type evaluation struct {
	view    state.View
	at      state.Time
	subject urn.ID
	// limits are read on first use.
	limits system.Limits
	rules  map[string]*Rules
	// visited contains the relations that were visited. Rules are unions, so none needs a second
	// visit: it is either part of a cycle or was negative.
	visited map[node]bool
	reads   int64
}

type node struct {
	object   urn.ID
	relation string
}

func evaluate(v state.View, at state.Time, subject urn.ID) *evaluation {
	return &evaluation{view: v, at: at, subject: subject, rules: map[string]*Rules{}, visited: map[node]bool{}}
}

// ask returns a relationship that gives the subject the relation to the object, directly or
// through the rules of the object's type.
func (e *evaluation) ask(object urn.ID, relation string) (tuple urn.ID, ok bool, f *fault.Fault) {
	if tuple, ok, f = e.step(node{object, relation}, 0); ok {
		// Relations on the path to a positive result were not negative.
		clear(e.visited)
	}
	return tuple, ok, f
}

func (e *evaluation) step(n node, depth int64) (tuple urn.ID, ok bool, f *fault.Fault) {
	if e.visited[n] {
		return "", false, nil
	}
	state.Charge(e.view, state.RecordWork)
	if depth > 0 && depth > e.bounds().TupleDepth {
		return "", false, limitError("max_depth", e.limits.TupleDepth)
	}
	if tuple, ok := Holds(e.view, Key{e.subject, n.relation, n.object}, e.at); ok {
		return tuple, true, nil
	}
	branches := e.branches(n)
	if len(branches) == 0 {
		return "", false, nil
	}
	e.visited[n] = true
	for i := range branches {
		if tuple, ok, f = e.branch(n, &branches[i], depth); ok || f != nil {
			return tuple, ok, f
		}
	}
	return "", false, nil
}

func (e *evaluation) bounds() system.Limits {
	if e.limits == (system.Limits{}) {
		e.limits = system.LimitsOf(e.view)
	}
	return e.limits
}

// branches returns the rules of the object's type for the relation.
func (e *evaluation) branches(n node) []Node {
	typ := kind(n.object)
	r, known := e.rules[typ]
	if !known {
		r, _ = FindRules(e.view, typ)
		e.rules[typ] = r
	}
	return r.of(n.relation)
}

func (e *evaluation) branch(n node, b *Node, depth int64) (tuple urn.ID, ok bool, f *fault.Fault) {
	switch b.Type {
	case nodeComputed:
		return e.step(node{n.object, b.Relation}, depth+1)
	case nodeHop:
		through, f := e.subjects(n.object, b)
		if f != nil {
			return "", false, f
		}
		for _, object := range through {
			if tuple, ok, f := e.step(node{object, b.Computed}, depth+1); ok || f != nil {
				return tuple, ok, f
			}
		}
	}
	return "", false, nil
}

// subjects returns the subjects that have the relation of a tuple_to_userset rule to an object,
// in order of creation.
func (e *evaluation) subjects(object urn.ID, b *Node) (found []urn.ID, f *fault.Fault) {
	most := e.bounds().TupleFanOut
	add := func(subject urn.ID, counts func() bool) bool {
		state.Charge(e.view, state.RecordWork)
		e.reads++
		if e.reads > maxReads*most {
			f = limitError("max_tuples", maxReads*most)
			return false
		}
		if (b.SubjectType == "" || b.SubjectType == kind(subject)) && counts() {
			found = append(found, subject)
		}
		if int64(len(found)) > most {
			f = limitError("max_fan_out", most)
		}
		return f == nil
	}
	if isScope(object) && isRole(b.Tupleset) {
		tenancy.GrantsOn(e.view, object, "").Each(func(m *tenancy.Membership) bool {
			return add(m.PrincipalID, func() bool { return string(m.Role) == b.Tupleset && inEffect(e.view, m, e.at) })
		})
		return found, f
	}
	byObject.Open(e.view, state.Range{Prefix: toObject(object, b.Tupleset)}).Each(func(r *Row) bool {
		return add(r.SubjectID, func() bool { return r.InForce(e.view, e.at) })
	})
	return found, f
}

func limitError(bound string, n int64) *fault.Fault {
	return fault.New(fault.EvaluationLimit, "the rules of this relation exceed an evaluation limit; reduce their depth, or the number of subjects that they lead through").With(bound, n)
}
