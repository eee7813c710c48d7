package reads

import (
	"iter"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// AllPolicies returns the policies that were ever set.
func AllPolicies(v state.View) iter.Seq[*Policy] { return policies.Under(v) }

// ModeOfScope returns the mode for the reads through a scope, unless another policy applies to them.
func ModeOfScope(v state.View, scope urn.ID) string {
	for _, id := range []urn.ID{policyOf("scope", string(scope)), ofCluster} {
		if mode := modeOf(v, id); mode != Default {
			return mode
		}
	}

	return Batched
}

// IsWeaker reports whether a mode records less than another. Default is not compared.
func IsWeaker(mode, other string) bool { return mode != Default && stricter(mode, other) != mode }
