package access

import (
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// memberships evaluates the condition unless_member_of for one principal.
type memberships struct {
	view      state.View
	at        state.Time
	principal urn.ID
	known     map[urn.ID]bool
}

// has reports whether the principal is an accepted member of a scope, itself or by a group, with another role than guest.
func (ms *memberships) has(scope urn.ID) bool {
	return remember(&ms.known, scope, func() bool {
		state.Charge(ms.view, state.RecordWork)
		s := reachability{view: ms.view, at: ms.at, scopes: map[urn.ID]*tenancy.Header{}}
		chain := s.chain(scope)
		subject := tenancy.SubjectOf(ms.view, ms.principal)
		return len(chain) > 0 && slices.ContainsFunc(subject.Held(ms.view, scope), func(m tenancy.Holding) bool {
			return m.Live(ms.at) && m.Role != tenancy.Guest && s.ineffectiveReason(&m, chain) == "" && !m.Group.Offered && m.IsAccepted(ms.view, ms.at)
		})
	})
}
