package solo

import (
	"crypto/sha256"
	"net/netip"

	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/auth/oauth"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/calendar"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/identity/session"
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
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/plugin/archive"
)

// Site and Origin are the website for which a Store accepts security keys.
const (
	Site   = "weir.example"
	Origin = "https://app.weir.example"
)

// services returns the services of a node. Its password hashes are weak, so that tests are
// fast.
func services(tb Owner) op.Services {
	tb.Helper()
	passwords, all := password.New(password.Cost{Memory: 8, Passes: 1, Lanes: 1}, password.Policy{}), op.Services{}

	op.Provide(all, auth.Registration{Mode: auth.RegistrationOpen, Shown: true})
	op.Provide(all, session.Grace{Keys: Keyring{}})
	op.Provide[auth.Passwords](all, passwords)
	op.Provide[account.Passwords](all, passwords)
	op.Provide[mfa.CodeVerifier](all, passwords)
	op.Provide[mfa.CredentialVerifier](all, authenticators(tb))
	op.Provide[oidc.IdentityProviders](all, testProviders{})
	op.Provide(all, oauth.Issuer("https://weir.example.com"))
	op.Provide[oauth.Documents](all, testDocuments{})
	op.Provide[outbox.Destinations](all, outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}})
	op.Provide[mail.Renderer](all, template.Renderer{})
	op.Provide(all, notifications.Application{URL: "https://app.example"})
	op.Provide[witness.Seeds](all, Seeds{})
	op.Provide[calendar.Calendar](all, cron.New())
	op.Provide[contract.Validator](all, schema.New())
	op.Provide[integrations.Archives](all, archive.Service{})
	op.Provide[marketplace.Versions](all, archive.Service{})
	op.Provide[integrations.Runtime](all, noSandbox{})
	op.Provide[connector.Network](all, Offline{})
	return all
}

func authenticators(tb Owner) webauthn.Site {
	tb.Helper()
	s, err := webauthn.New(Site, []string{Origin})
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// Seeds implements witness.Seeds without a secret.
type Seeds struct {
	// Keyring distinguishes the seeds of different stores.
	Keyring string
}

// Seed returns the hash of the label.
func (s Seeds) Seed(label string) ([32]byte, error) {
	return sha256.Sum256([]byte(s.Keyring + "seed/" + label)), nil
}
