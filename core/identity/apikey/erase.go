package apikey

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, credentials, personal.Rows[Credential]{
	Of:    func(s *personal.Subject, r *Credential) bool { return s.Is(r.PrincipalID) },
	Clear: func(r *Credential) { r.Name = "" },
})
