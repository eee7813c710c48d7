package op

import (
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	Authorizer Authorizer
	// CheckAgent is View.RequireAccepted for a caller that is an agent.
	CheckAgent func(v *View, action string, scope urn.ID) error
	// DecideInBranch returns the decision for a call in a branch, or nil if the access rule of its operation decides.
	DecideInBranch func(v *View, isCommand bool, use BranchUse, target Target) *Decision
	// OrgOfScope returns the organization that a scope selects for the new objects of a principal, or an empty ID.
	OrgOfScope func(v state.View, scope, principal urn.ID, at state.Time) urn.ID
	// InFrozenOrg reports whether a scope or an object belongs to a frozen organization.
	InFrozenOrg func(v state.View, place Target) bool
	// AgentRefusal returns the fault for an agent's change in a scope or of an object; nil if its organization allows it.
	AgentRefusal func(v state.View, place Target) *fault.Fault
	// Commands run after the handlers of their commands, in this order.
	Commands []Callback
	// Examiners compute the findings of commands, on the node that receives them.
	Examiners []Examiner

	// declared has the values of Declare in the sets of the catalog.
	declared []any `wiring:"optional"`
	// operations has all operations of the catalog.
	operations []*Operation `wiring:"optional"`
}

// AuthorizerOf returns the authorizer in the wiring of a view.
func AuthorizerOf(v state.View) Authorizer { return state.Wired[Wiring](v).Authorizer }

// Callback is a function that a higher layer adds to a command of a lower layer.
type Callback struct {
	command *Operation
	run     func(tx *Tx, in any) error
}

// After returns a callback that runs after the handler of a command, in the same transaction. It sees the effects of the command and
// may add to them; its error undoes the whole command. It also runs for calls that changed nothing, and for items of a batch.
func After[In, Out any](c Command[In, Out], run func(tx *Tx, in In) error) Callback {
	if run == nil {
		return Callback{} // the catalog reports it
	}
	return Callback{c.Operation, func(tx *Tx, in any) error { return run(tx, in.(In)) }}
}

// AfterID is After for a function that only needs the member id in the path of the command.
func AfterID[In, Out any](c Command[In, Out], run func(tx *Tx, id urn.ID) error) Callback {
	if run == nil {
		return Callback{}
	}
	return Callback{c.Operation, func(tx *Tx, in any) error { return run(tx, IDInPath(c.Operation, in)) }}
}

// RunCallbacks runs the callbacks of a command. Code that has the same effect as a command without calling it, such as
// Entity.Revert, must call it afterwards.
func (tx *Tx) RunCallbacks(o *Operation, in any) error {
	for _, c := range state.Wired[Wiring](tx).Commands {
		if c.command != o && c.command != o.variantOf {
			continue
		}
		if err := c.run(tx, in); err != nil {
			return err
		}
	}
	return nil
}

// Declare adds a description of a layer's own records to its set, for a package that treats the records of all layers alike. That
// package defines T, and finds the declarations with Declared.
func Declare[T any](set *Set, declaration T) T {
	set.declared = append(set.declared, declaration)
	return declaration
}

// Declared returns the declarations of a type in the catalog of a view, in the order of their sets.
func Declared[T any](v state.View) iter.Seq[T] {
	return func(yield func(T) bool) {
		for _, d := range state.Wired[Wiring](v).declared {
			if found, ok := d.(T); ok && !yield(found) {
				return
			}
		}
	}
}
