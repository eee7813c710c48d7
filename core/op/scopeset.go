package op

import (
	"strings"

	"github.com/weir-store/weir/core/urn"
)

// ScopeSet is a small set of scopes. It is a text, so that a request with it stays comparable.
type ScopeSet string

// With returns the set with a further scope.
func (s ScopeSet) With(scope urn.ID) ScopeSet { return s + ScopeSet(scope) }

// Has reports whether the set contains a scope. All IDs have a prefix and the same length, so none matches across two others.
func (s ScopeSet) Has(scope urn.ID) bool {
	return scope != "" && strings.Contains(string(s), string(scope))
}
