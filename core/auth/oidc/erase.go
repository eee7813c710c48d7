package oidc

import (
	"github.com/weir-store/weir/core/personal"
)

var _ = personal.Declare(Ops, links, personal.Rows[link]{
	Of: func(s *personal.Subject, r *link) bool { return s.Is(r.PrincipalID) },
})

var _ = personal.Declare(Ops, ofOrgs, personal.Rows[Provider]{
	Of: func(s *personal.Subject, r *Provider) bool { return r.Name == s.ID },
	Clear: func(r *Provider) {
		r.Title, r.Issuer, r.ClientID, r.Secret, r.Claim = personal.Name, "", "", "", ""
		r.Redirects, r.Domains, r.Roles = nil, nil, nil
	},
})
