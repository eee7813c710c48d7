package rules

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Stored is a rule with the properties that decide whether it has an effect.
type Stored struct {
	Rule
	// Parsed reports that a redaction or a quota is stored in the form that has an effect.
	Parsed bool
	// MayCoverFiles reports that a retention rule can remove files.
	MayCoverFiles bool
	row           *row
}

// ControlsAccess reports whether the rule has the type access, or a synonym of it.
func (s *Stored) ControlsAccess() bool { return controlsAccess(s.Type) }

// Placement returns the Placement of the rule at a target.
func (s *Stored) Placement(v state.View, t Target) Placement { return s.row.placement(v, t.target()) }

// Targets returns up to limit targets of the rule's active bindings.
func (s *Stored) Targets(v state.View, limit int) (all []Target) {
	for b := range byRule.Under(v, s.ID) {
		if len(all) == limit {
			break
		}

		if b.Lifecycle == Active {
			all = append(all, Target{b.TargetType, b.TargetID})
		}
	}

	return all
}

// IsBoundTo reports whether the rule has an active binding to a target.
func (s *Stored) IsBoundTo(v state.View, t Target) bool {
	return state.OrZero(bound(v, s.ID, t.target())).Lifecycle == Active
}

// MaxCount returns the limit of a quota rule that is Parsed.
func (s *Stored) MaxCount() int64 { return s.row.Body.Quota.Max }

// FindStored returns an active rule if the caller may read it.
func FindStored(v *op.View, id urn.ID) (*Stored, bool) {
	r, ok := find(v, id)
	if !ok || r.Lifecycle != Active || !r.readable(v) {
		return nil, false
	}

	return r.stored(), true
}

// WithPaths returns the active rules that hide or protect paths and that the caller may read, among the first ones of a
// list.
func WithPaths(v *op.View, examined int) (all []*Stored) {
	for r := range byPriority.Under(v) {
		examined--
		if examined < 0 {
			break
		}

		if (r.hides() || r.protects()) && r.readable(v) {
			all = append(all, r.stored())
		}
	}

	return all
}

func (r *row) stored() *Stored {
	return &Stored{Rule: r.shown(), Parsed: r.hides() || r.limits(), MayCoverFiles: r.MayCoverFiles, row: r}
}

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Examine returns a function for the findings of rules that the caller may read.
	Examine func(v *op.View) func(rule urn.ID) []op.GuardFinding
}
