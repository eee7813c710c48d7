package rules

import (
	"reflect"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/tenancy"
)

// RestrictsPublic reports whether the rule can hide a field or an object from a public reader, which counts as a user
// with the role viewer.
func (s *Stored) RestrictsPublic() bool {
	when := s.row.Body.When
	matches := func(a attribute, value string) bool {
		return when.values(a) == nil || slices.Contains(when.values(a), value)
	}
	if !matches(attrPrincipalKind, identity.KindUser) || !matches(attrRole, string(tenancy.Viewer)) {
		return false
	}

	deniesReads := s.row.denies() && (matches(attrAction, "read") || matches(attrAction, "list"))

	return s.row.hides() || (deniesReads && when.values(attrPaths) == nil)
}

// Covers reports whether the rule has the effect and the conditions of an earlier version, and hides all its fields.
func (s *Stored) Covers(earlier *Stored) bool {
	is := &s.row.Body
	was := &earlier.row.Body
	if is.Effect != was.Effect || is.WholeOrg != was.WholeOrg || !reflect.DeepEqual(is.When, was.When) {
		return false
	}

	return !slices.ContainsFunc(was.Hide, func(hidden redaction.Field) bool {
		return !slices.ContainsFunc(is.Hide, func(f redaction.Field) bool { return reflect.DeepEqual(f, hidden) })
	})
}
