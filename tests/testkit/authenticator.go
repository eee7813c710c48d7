package testkit

import (
	"testing"

	"github.com/weir-store/weir/server/webauthn"
	"github.com/weir-store/weir/tests/authenticator"
)

// site and origin are the website for which the authenticators have credentials.
const (
	site   = "weir.example"
	origin = "https://app.weir.example"
)

func authenticators(tb testing.TB) webauthn.Site {
	tb.Helper()
	s, err := webauthn.New(site, []string{origin})
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// Authenticator returns a security key that works with a Solo.
func Authenticator() *authenticator.Authenticator { return authenticator.New(site, origin) }
