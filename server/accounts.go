package server

import (
	"strings"
	"time"

	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oauth"
	identity "github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/identity/account"
	messages "github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/server/password"
	"github.com/weir-store/weir/server/schema"
	"github.com/weir-store/weir/server/template"
	"github.com/weir-store/weir/server/webauthn"
	"github.com/weir-store/weir/worker/job/cron"
	"github.com/weir-store/weir/worker/mail"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// People configures the accounts of users: registration, passwords, passkeys and e-mail.
type People struct {
	// RootDataAccess gives the first administrator of a new cluster the permissions data.read and data.write.
	RootDataAccess bool
	Registration   auth.Registration
	Policy         password.Policy
	// RefreshGrace is the time in which a repeated refresh of a user's session returns the same tokens.
	RefreshGrace time.Duration
	// Authenticators verifies passkeys and security keys.
	Authenticators webauthn.Site
	// Mail is nil if the node can't send e-mail.
	Mail     mail.Transport
	Template mail.Template
}

// services returns the services that operations on accounts and logins need.
func (p People) services(providers identity.IdentityProviders, destinations outbox.Destinations, seeds witness.Seeds, network connector.Network) op.Services {
	passwords, all := password.New(password.DefaultCost, p.Policy), op.Services{}
	op.Provide(all, p.Registration)
	op.Provide[auth.Passwords](all, passwords)
	op.Provide[account.Passwords](all, passwords)
	op.Provide[mfa.CodeVerifier](all, passwords)
	op.Provide[mfa.CredentialVerifier](all, p.Authenticators)
	op.Provide[messages.Renderer](all, template.Renderer{})
	op.Provide(all, notifications.Application{URL: p.Template.PublicURL})
	op.Provide(all, oauth.Issuer(strings.TrimRight(p.Template.APIURL, "/")))
	op.Provide(all, providers)
	op.Provide(all, destinations)
	op.Provide(all, seeds)
	op.Provide(all, network)
	op.Provide[calendar.Calendar](all, cron.New())
	op.Provide[contract.Validator](all, schema.New())
	op.Provide[integrations.Archives](all, archive.Service{})
	op.Provide[marketplace.Versions](all, archive.Service{})
	return all
}
