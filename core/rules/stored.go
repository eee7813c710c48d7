package rules

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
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

// IsReadable reports whether the caller may read the rule.
func (s *Stored) IsReadable(v *op.View) bool { return s.row.readable(v) }

// FindStored returns an active rule, without checking access.
func FindStored(v state.View, id urn.ID) (*Stored, bool) {
	r, ok := find(v, id)
	if !ok || r.Lifecycle != Active {
		return nil, false
	}

	return r.stored(), true
}

// WithPaths returns the active rules that hide or examine paths, that the caller may read, and that can apply to a
// type. For an organization, these are bound to the type, to the organization or to a scope below it. For the cluster,
// whose administrators see all rules, they can have any target.
func WithPaths(v *op.View, typ string, org urn.ID) (all []*Stored) {
	seen := map[urn.ID]bool{}
	add := func(r *row) {
		if (r.hides() || r.protects() || r.isOnData()) && !seen[r.ID] && r.readable(v) {
			seen[r.ID] = true
			all = append(all, r.stored())
		}
	}

	if org == "" {
		for r := range byPriority.Under(v) {
			add(r)
		}

		return all
	}

	pending := []target{{TargetObjectType, typ}, {TargetScope, string(org)}}
	for ; len(pending) > 0; pending = pending[1:] {
		t := pending[0]
		for _, r := range slices.Concat(boundRules(v, t, false), boundRules(v, t, true)) {
			add(r)
		}

		if t.kind != TargetScope {
			continue
		}

		for child := range tenancy.Below(v, urn.ID(t.id), "").Each {
			pending = append(pending, target{TargetScope, string(child.ID)})
		}
	}

	return all
}

// Restricting returns the active rules that the caller may read, and that hide fields or deny calls whatever the data
// are. With a type, it returns only those that are bound to it.
func Restricting(v *op.View, typ string) (all []*Stored) {
	rows := byPriority.Under(v)
	if typ != "" {
		t := target{TargetObjectType, typ}
		rows = slices.Values(slices.Concat(boundRules(v, t, false), boundRules(v, t, true)))
	}

	for r := range rows {
		if (r.hides() || (r.denies() && !r.isOnData())) && r.readable(v) {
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
