package session

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, sessions, personal.Rows[Session]{
	Of:    func(s *personal.Subject, r *Session) bool { return s.Is(r.PrincipalID) },
	Clear: func(r *Session) { r.Device, r.Secrets, r.Sign, r.Recent = "", Secrets{}, op.Digest{}, nil },
})
