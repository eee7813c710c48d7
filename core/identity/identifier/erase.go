package identifier

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var _ = personal.Declare(Ops, bindings, personal.Rows[binding]{
	Of:   func(s *personal.Subject, r *binding) bool { return s.Is(r.PrincipalID) },
	Late: true,
})

// Had reports whether a principal has or had an identifier that no other user has now.
func Had(v state.View, principal urn.ID, login op.Digest) bool {
	if !bindings.Has(v, (&binding{Login: login, PrincipalID: principal}).key()) {
		return false
	}
	holder, held := Holder(v, op.Identifier{Login: login})
	return !held || holder == principal
}
