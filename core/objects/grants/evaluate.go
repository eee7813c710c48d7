package grants

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxReceivers is the number of values at the path of a grant that count.
const maxReceivers = 100

// Result is the outcome of a declaration for some data. Log entries contain it.
type Result struct {
	Holds bool     `cbor:"1,keyasint,omitempty" json:"holds,omitempty" doc:"whether the object matches when, or its target is admitted"`
	IDs   []urn.ID `cbor:"2,keyasint,omitempty" json:"ids,omitempty" op:"max=100" doc:"the principals or the target"`
}

// evaluator computes results on one node, never in apply.
type evaluator struct {
	view   state.View
	policy *Policy
	// conditions has the parsed when of each declaration, or nil.
	conditions []*search.Predicate
}

// newEvaluator returns the evaluator for a state. cache is a view that keeps parsed conditions.
func newEvaluator(v, cache state.View, p *Policy) (*evaluator, error) {
	e := &evaluator{view: v, policy: p, conditions: make([]*search.Predicate, len(p.Declarations))}
	for i := range p.Declarations {
		when := objects.RuleWhen(p.Declarations[i].When)
		if when == "" {
			continue
		}

		e.conditions[i] = state.Memoize(cache, when, when.Parse)
		if e.conditions[i] == nil {
			return nil, fmt.Errorf("grants: this release cannot parse a condition of the type %s", p.Type)
		}
	}

	return e, nil
}

// holds reports whether some data of an object meet the condition of a declaration.
func (e *evaluator) holds(i int, h *objects.Header, data canon.Value) bool {
	if e.conditions[i] == nil {
		return true
	}

	facts := search.Facts{
		New:     search.Subject{Data: data, Property: h.Property},
		Renamed: contract.RenamedFields(e.view, h.Type),
	}

	return e.conditions[i].Evaluate(&facts) == search.Holds
}

// texts returns the distinct texts at the path of a declaration. A reference with inherit has none in a list.
func (e *evaluator) texts(i int, data canon.Value) (found []contract.Occurrence) {
	d := &e.policy.Declarations[i]
	if d.IsToScope() {
		return nil
	}

	path := contract.Declared{
		ObjectReference: contract.ObjectReference{Names: d.Names},
		Aliases:         contract.RenamedFields(e.view, e.policy.Type).Aliases(d.Names),
	}

	seen := map[string]bool{"": true}
	for _, value := range path.In(data) {
		if value.Value.Kind == canon.String && !seen[value.Value.Text] && (!d.Inherits() || !value.InList) {
			seen[value.Value.Text] = true
			found = append(found, value)
		}
	}

	return found
}

// result returns the outcome of a declaration, given its texts. It omits those that name no principal, since they are
// content, which must not enter the log of a sealed cluster.
func (e *evaluator) result(i int, h *objects.Header, data canon.Value, texts []contract.Occurrence) Result {
	r := Result{Holds: e.holds(i, h, data)}
	if e.policy.Declarations[i].Inherits() {
		if len(texts) > 0 && texts[0].ID() != "" { // the declared path comes before the others of a renamed field
			r.IDs = []urn.ID{texts[0].ID()}
		}

		return r
	}

	for _, text := range texts[:min(len(texts), maxReceivers)] {
		id, f := urn.ParsePrincipal(text.Value.Text)
		if _, exists := identity.Peek(e.view, id); f == nil && exists {
			r.IDs = append(r.IDs, id)
		}
	}

	slices.Sort(r.IDs)

	return r
}

// results returns the outcome of each declaration.
func (e *evaluator) results(h *objects.Header, data canon.Value) []Result {
	all := make([]Result, len(e.conditions))
	for i := range all {
		all[i] = e.result(i, h, data, e.texts(i, data))
	}

	return all
}

// receivers returns the IDs that a declaration gives an object to, if its condition holds.
func (r *Result) receivers(v state.View, d *Declaration, h *objects.Header) []urn.ID {
	switch {
	case d.Inherits():
		return r.IDs
	case !d.IsToScope():
		return slices.DeleteFunc(slices.Clone(r.IDs), func(id urn.ID) bool { return !canReceive(v, id, h.OrgID) })
	case r.Holds && d.ScopeFor(h.OrgID) != "":
		return []urn.ID{d.ScopeFor(h.OrgID)}
	}

	return nil
}

// canReceive reports whether a principal can ever get the objects of an organization, or personal ones.
func canReceive(v state.View, id, org urn.ID) bool {
	state.Charge(v, state.RecordWork)
	p, ok := identity.Peek(v, id)

	return ok && p.CheckReceiver() == nil && p.PluginID == "" && (p.OrgID == "" || p.OrgID == org)
}

// next returns the row for the results of an object. A principal keeps its answer to an offer while its ID stays in the
// data, also if the grant is changed. give returns the receiver for any other principal.
func (r *row) next(
	v state.View, p *Policy, h *objects.Header, results []Result, give func(declaration int, id urn.ID) Receiver,
) *row {
	next := &row{ObjectID: h.ID, Type: h.Type, OrgID: h.OrgID, AcceptedUnbuilt: r.AcceptedUnbuilt}
	for i := range p.Declarations {
		d := &p.Declarations[i]
		was := r.entryOf(d.Name)

		e := entry{Name: d.Name, Since: d.Since, Holds: results[i].Holds}
		for _, id := range results[i].receivers(v, d, h) {
			to, kept := was.receiver(id)
			switch {
			case !d.IsToPrincipals():
				to = Receiver{ID: id}
			case !kept:
				to = give(i, id)
			}

			e.Receivers = append(e.Receivers, to)
		}

		next.add(e)
	}

	// A suspension outlasts its grant, or a rollback of the contract would end it.
	for _, was := range r.Entries {
		if _, declared := p.named(was.Name); !declared {
			suspended := slices.DeleteFunc(slices.Clone(was.Receivers), func(to Receiver) bool { return !to.Suspended })
			next.add(entry{Name: was.Name, Receivers: suspended})
		}
	}

	return next
}

func (r *row) add(e entry) {
	if len(e.Receivers) > 0 {
		r.Entries = append(r.Entries, e)
	}
}
