package auth

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, accounts, personal.Rows[account]{
	Of:    func(s *personal.Subject, r *account) bool { return s.Is(r.PrincipalID) },
	Clear: func(r *account) { r.Password, r.App, r.Factors, r.Recovery = "", nil, nil, nil },
})

var _ = personal.Declare(Ops, loginStates, personal.Rows[loginState]{
	Of: func(s *personal.Subject, r *loginState) bool {
		return s.Had(r.Under) || r.Change != nil && r.Under == callerDigest(s.ID)
	},
	End: func(tx *op.Tx, r *loginState) { (&loginState{Under: r.Under}).save(tx) },
})
