package op

import (
	"reflect"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Exemption declares that a command can change a frozen organization. The zero value declares nothing, so the command
// is refused.
type Exemption struct {
	// Reason is the kind of the change, and Condition describes the calls that pass; empty if all do. Both are for the
	// reference.
	Reason, Condition string

	// holders and selects implement the condition. One of them is sufficient.
	holders []Permission
	selects func(tx *Tx, in any) bool
	input   reflect.Type
}

// The reasons for an exemption. Each is a heading of the reference.
var (
	EndsAccess   = Exemption{Reason: "Ending access"}
	EndsEffect   = Exemption{Reason: "Stopping an effect"}
	ChangesState = Exemption{Reason: "Changing the state of the organization, or freezing a scope"}
	RotatesKey   = Exemption{Reason: "Rotating a key, or finishing the running rotation of a secret"}
	Bookkeeping  = Exemption{Reason: "Recording reads, usage and the progress of jobs"}
	LogsIn       = Exemption{Reason: "Logging in, which adds no member and raises no role"}
	ByOperator   = Exemption{Reason: "Operating the cluster, including holds and erasures"}
	// Reverts is for a command that calls Tx.CheckRevert for each of its changes.
	Reverts = Exemption{Reason: "Rolling back, if that only ends access or an effect"}
)

// ForHolders limits an exemption to the callers with one of the permissions.
func (e Exemption) ForHolders(some ...Permission) Exemption {
	e.holders = some
	return e.orWhen("with the permission `" + strings.Join(slicesx.Strings(some), "` or `") + "`")
}

// Only limits an exemption to the calls that selects returns true for. It runs before the handler, so the records in
// the input may not exist.
func Only[In any](e Exemption, condition string, selects func(tx *Tx, in In) bool) Exemption {
	e.selects = func(tx *Tx, in any) bool { return selects(tx, in.(In)) }
	e.input = reflect.TypeFor[In]()
	return e.orWhen(condition)
}

func (e Exemption) orWhen(condition string) Exemption {
	if e.Condition != "" {
		e.Condition += ", or "
	}

	e.Condition += condition
	return e
}

// IsUnconditional reports whether all calls of the command are exempt.
func (e Exemption) IsUnconditional() bool { return e.Reason != "" && e.Condition == "" }

func (e *Exemption) covers(tx *Tx, in any) bool {
	if e.IsUnconditional() || tx.Caller.HoldsAny(e.holders...) {
		return true
	}

	return e.selects != nil && e.selects(tx, in)
}

// Changes names the scope or the object whose organization a command changes, if its RecordField does not lead there.
// The stage for frozen organizations finds each change without it, but only after the handler, so probes and the
// order of errors need it.
func Changes[In any](place func(v *View, in In) Target) Option {
	return func(o *Operation) {
		requireType[In](o, o.Input)
		o.changes = func(v *View, in any) Target { return place(v, in.(In)) }
	}
}

// ChangesOrgOfCall is Changes for a command about the organization in the key or the header of its call.
func ChangesOrgOfCall(o *Operation) {
	o.changes = func(v *View, _ any) Target { return Scope(v.OrgID()) }
}

// Freezing describes an entity to the stage for frozen organizations. An entity without one belongs to the
// organization that its EntityState leads to, and no rollback changes it there.
type Freezing struct {
	Entity string
	// Place returns the record whose organization the entity belongs to. If it is nil, that follows from the
	// EntityState.
	Place func(v state.View, id urn.ID) Target
	// Allows reports whether a rollback can make a change in a frozen organization. before is nil if the question is
	// about the side effect of a command on a record elsewhere, such as the end of the shares of a personal object.
	Allows func(tx *Tx, before, after *EntityState) bool
	// Code replaces scope-frozen for a refused rollback, where another code was released.
	Code fault.Code
}

// IfEnded is Freezing.Allows for an entity whose end only ends access or an effect.
func IfEnded(_ *Tx, _, after *EntityState) bool { return after.Ended }

// IfOperator is Freezing.Allows for an entity that only the operator can change.
func IfOperator(*Tx, *EntityState, *EntityState) bool { return true }

// IfAdministrator is Freezing.Allows for an entity that cluster administrators manage as the operator.
func IfAdministrator(tx *Tx, _, _ *EntityState) bool { return tx.Caller.Holds(Administer) }

// freezingOf returns the declaration for an entity, or the zero value.
func (c *Catalog) freezingOf(entity string) Freezing {
	if i := slices.IndexFunc(c.freezing, func(f Freezing) bool { return f.Entity == entity }); i >= 0 {
		return c.freezing[i]
	}

	return Freezing{}
}

func (c *Catalog) addFreezing(s *Set) {
	for _, d := range s.declared {
		if f, ok := d.(Freezing); ok {
			c.freezing = append(c.freezing, f)
		}
	}
}
