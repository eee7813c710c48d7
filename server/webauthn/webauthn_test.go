package webauthn_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/webauthn"
	"github.com/weir-store/weir/tests/authenticator"
)

// New accepts the sites on which browsers allow authenticators.
func TestSites(t *testing.T) {
	for _, row := range []struct{ id, origins, site, problem string }{
		{"", "https://app.example.org", "app.example.org", ""},
		{"example.org", "https://app.example.org https://example.org:8443", "example.org", ""},
		{"", "http://localhost:3000", "localhost", ""},
		{"", "https://example.org " + androidApp, "example.org", ""},
		{"example.org", androidApp, "example.org", ""},
		{"", androidApp, "", "no site is configured"},
		{"example.org", androidApp[:len(androidApp)-1], "", "has 43 characters"},
		{"", "", "", "no site is configured"},
		{"example.org", "", "", "no site is configured"},
		{"example.org", "https://example.com", "", "can't use authenticators registered for"},
		{"example.org", "https://badexample.org", "", "can't use authenticators registered for"},
		{"", "https://a.example.org https://b.example.org", "", "can't use authenticators registered for"},
		{"org", "https://example.org", "", "has only one label"},
		{"", "http://app.example.org", "", "must use https"},
		{"", "https://10.0.0.1", "", "is an IP address"},
		{"", "https://example.org/", "", "is not an origin"},
		{"example.org", "https://*.example.org", "", "is not an origin"},
	} {
		site, err := webauthn.New(row.id, strings.Fields(row.origins))
		if site.Domain() != row.site || (err == nil) != (row.problem == "") || err != nil && !strings.Contains(err.Error(), row.problem) {
			t.Errorf("%q with %q is %q, %v; want %q, %q", row.id, row.origins, site.Domain(), err, row.site, row.problem)
		}
	}
}

const androidApp = "android:apk-key-hash:NztP-sfNqy2_XIe4erm4qR-w4eRJ2Dl6JduFbPCYHik"

// Only listed Android apps can use passkeys.
func TestAndroidApps(t *testing.T) {
	site, err := webauthn.New("", []string{"https://example.org", androidApp})
	if err != nil {
		t.Fatal(err)
	}
	for origin, want := range map[string]mfa.Flaw{androidApp: "", strings.Replace(androidApp, "Nz", "nz", 1): mfa.FlawOrigin} {
		key := authenticator.New("example.org", origin)
		made, flaw := site.Register(key.Make("AAAA", "AAAA"), "AAAA")
		if flaw != want {
			t.Errorf("%s: %q, want %q", origin, flaw, want)
		}
		if flaw != "" {
			continue
		}
		if _, flaw := site.Verify(key.Sign("AAAA"), "AAAA", made.Public); flaw != "" {
			t.Errorf("%s signs: %q", origin, flaw)
		}
	}
}

// Changed credentials and assertions are rejected.
func TestInvalidCredentials(t *testing.T) {
	site, err := webauthn.New("example.org", []string{"https://example.org"})
	if err != nil {
		t.Fatal(err)
	}
	key := authenticator.New("example.org", "https://example.org")
	made, flaw := site.Register(key.Make("AAAA", "AAAA"), "AAAA")
	if flaw != "" || made.ID == "" || made.Public == "" || made.Count != 1 {
		t.Fatalf("what was made is %+v, %q", made, flaw)
	}
	if _, flaw := site.Register(key.Make("AAAA", "AAAA"), "BBBB"); flaw != mfa.FlawSignature {
		t.Errorf("for another challenge: %q", flaw)
	}
	if _, flaw := (webauthn.Site{}).Register(key.Make("AAAA", "AAAA"), "AAAA"); flaw != mfa.FlawOrigin {
		t.Errorf("without a configured site: %q", flaw)
	}
	signed := string(key.Sign("AAAA"))
	if count, flaw := site.Verify(op.JSON(signed), "AAAA", made.Public); flaw != "" || count != 4 {
		t.Errorf("what was signed counts %d, %q", count, flaw)
	}
	other, _ := site.Register(authenticator.New("example.org", "https://example.org").Make("AAAA", "AAAA"), "AAAA")
	if _, flaw := site.Verify(op.JSON(signed), "AAAA", other.Public); flaw != mfa.FlawSignature {
		t.Errorf("by the key of another: %q", flaw)
	}
	for i := range signed {
		if _, flaw := site.Verify(op.JSON(signed[:i]), "AAAA", made.Public); flaw != mfa.FlawForm {
			t.Errorf("%s is read: %q", signed[:i], flaw)
		}
		if _, flaw := site.Register(op.JSON(signed[:i]), "AAAA"); flaw != mfa.FlawForm {
			t.Errorf("%s is read as a credential: %q", signed[:i], flaw)
		}
	}
}
