//go:build e2e

package browser_test

import (
	"crypto/hmac"
	"crypto/sha1"
	"encoding/base32"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/webauthn"
	"github.com/chromedp/chromedp/kb"
)

// waitAccount waits until the tab shows a screen for the principal with a name.
func (p *page) waitAccount(name string) {
	p.t.Helper()
	p.waitText("button.account", name)
	p.waitSignedIn()
}

// cookies returns the values of all cookies by name, including those that scripts cannot read.
func (p *page) cookies() map[string]string {
	p.t.Helper()
	values := map[string]string{}
	for _, c := range devtools(p, network.GetCookies, network.GetCookiesParams{URLs: []string{p.base}}).Cookies {
		values[c.Name] = c.Value
	}
	return values
}

// checkNoSecrets checks that storage, URLs and the document contain neither a token nor one of some secrets.
func (p *page) checkNoSecrets(secrets ...string) {
	p.t.Helper()
	if readable := eval[string](p, "document.cookie"); readable != "" {
		p.t.Errorf("scripts can read the cookies %s", readable)
	}
	for _, value := range p.cookies() {
		secrets = append(secrets, value)
	}
	places := eval[map[string]string](p, `{
		localStorage: JSON.stringify(localStorage), sessionStorage: JSON.stringify(sessionStorage),
		history: navigation.entries().map((e) => e.url).join(), document: document.documentElement.outerHTML,
	}`)
	places["requests"] = fmt.Sprint(p.requests("/v1/"))
	for place, text := range places {
		for _, secret := range secrets {
			if strings.Contains(text, secret) {
				p.t.Errorf("found the secret %q in %s", secret, place)
			}
		}
	}
}

func (p *page) signOut() {
	p.t.Helper()
	p.clickOn("button.account", "")
	p.click("Sign out")
	p.waitText("h1", "Sign in to Weir")
}

func TestSignInWithPassword(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	link := "/objects/" + w.invoice + "?org=none"
	p.open(link)
	wrong := w.member
	wrong.password = "Tide-pool 48 lanterns!"
	p.submitPassword(wrong)
	p.waitText("form [role=alert]", "password")
	if email, password := p.value("[name=identifier]"), p.value("[name=password]"); email != wrong.email || password != wrong.password {
		t.Errorf("after a wrong password the form contains %q and %q", email, password)
	}

	p.submitPassword(w.member)
	p.waitAccount(w.member.name)
	if got := p.location(); got != link || p.text("h1") != "Invoice 4711" {
		t.Errorf("the tab shows %s, want %s", got, link)
	}
	if len(p.cookies()) < 2 {
		t.Errorf("the cookies are %v, want an access token and a refresh token", p.cookies())
	}
	p.checkNoSecrets(w.member.password)

	p.open("/login?next=//elsewhere.example/")
	p.waitAccount(w.member.name)
}

// The lock would end after 30 seconds, and a console that waited would send the wrong password again.
func TestLockedLoginIsShownAtOnce(t *testing.T) {
	t.Parallel()
	p := newPage(t, sharedWorld(t).store)
	stranger := user{email: "locked@example.com", password: "not the password 1"}
	for range 5 {
		p.open("/login")
		p.submitPassword(stranger)
		p.waitText("form [role=alert]", "password")
	}
	p.open("/login")
	before := len(p.requests("/v1/auth/login"))
	p.submitPassword(stranger)
	p.waitText("form [role=alert]", "failed attempts")
	if attempts := len(p.requests("/v1/auth/login")) - before; attempts != 1 {
		t.Errorf("the password was sent %d times", attempts)
	}
}

// totp returns the code of RFC 6238 for a time.
func totp(t *testing.T, secret string, at time.Time) string {
	t.Helper()
	key, err := base32.StdEncoding.WithPadding(base32.NoPadding).DecodeString(secret)
	if err != nil {
		t.Fatal(err)
	}
	mac := hmac.New(sha1.New, key)
	mac.Write(big.NewInt(at.Unix() / 30).FillBytes(make([]byte, 8)))
	sum := mac.Sum(nil)
	return fmt.Sprintf("%06d", new(big.Int).SetBytes(sum[sum[19]&15:][:4]).Int64()&0x7fffffff%1_000_000)
}

func TestSignInWithSecondFactor(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Tomas Ferreira")
	session := u.withSession(t)
	factor := session.must(t, "POST", "/v1/auth/mfa/totp", object{})
	secret := factor["secret"].(string)
	confirmed := session.must(t, "POST", "/v1/auth/mfa/"+factor["id"].(string)+"/confirm", object{"code": totp(t, secret, time.Now())})
	recovery := confirmed["recovery_codes"].([]any)[0].(string)

	p := newPage(t, w.store)
	p.open("/")
	p.submitPassword(u)
	p.fill("Code", totp(t, secret, time.Now().Add(-time.Hour)))
	p.click("Verify")
	p.waitText("form [role=alert]", "Attempts left")
	p.fill("Code", totp(t, secret, time.Now().Add(30*time.Second))) // the current code was used for the confirmation
	p.press(kb.Enter)
	p.waitAccount(u.name)
	p.checkNoSecrets(u.password)

	p = newPage(t, w.store)
	p.open("/")
	p.submitPassword(u)
	p.fill("Code", recovery)
	p.press(kb.Enter)
	p.waitAccount(u.name)
	p.checkNoSecrets(u.password, recovery)
}

func TestSignInWithPasskey(t *testing.T) {
	t.Parallel()
	via := newProxy(t, "")
	s := newStore(t, 1, "WEIR_WEBAUTHN_ORIGINS="+via.url)
	via.route(s.Nodes()[0])
	u := s.newUser(t, "Priya Raman")
	p := newPageAt(t, via)
	p.open("/scopes")
	devtools(p, webauthn.Enable, webauthn.EnableParams{})
	devtools(p, webauthn.AddVirtualAuthenticator, webauthn.AddVirtualAuthenticatorParams{Options: &webauthn.VirtualAuthenticatorOptions{
		Protocol: "ctap2", Transport: "internal", HasResidentKey: true, HasUserVerification: true, IsUserVerified: true, AutomaticPresenceSimulation: true,
	}})
	p.click("Use a passkey")
	p.waitText(".sign-in [role=alert]", "No security key was used")

	p.submitPassword(u)
	p.waitAccount(u.name)
	p.visit("/account")
	p.click("Add a passkey")
	p.fill("Name", "laptop")
	p.press(kb.Enter)
	p.click("Done")
	p.waitText("tbody", "passkey")
	p.signOut()
	p.click("Use a passkey")
	p.waitAccount(u.name)
	p.checkNoSecrets()

	p.signOut()
	p.submitPassword(u)
	p.click("Use a security key")
	p.waitAccount(u.name)
}

func TestSignInWithProvider(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1, "WEIR_OUTBOUND_ALLOW=127.0.0.1/32")
	p := newPage(t, s)
	issuer := newProvider(t, "Olga Petrenko")
	p.allowHost(issuer)
	configure := func(redirect string) {
		s.root.must(t, "PUT", "/v1/admin/oidc/providers/acme", object{
			"issuer": issuer, "client_id": "weir", "client_secret": "secret of weir", "redirect_uris": []string{redirect}, "title": "Acme ID", "jit": "create",
		})
	}
	configure("https://app.acme.example/login")
	p.open("/objects?type=invoice")
	p.click("Sign in with Acme ID")
	p.waitText(".sign-in [role=alert]", "add "+p.base+"/login to its redirect URIs")

	configure(p.base + "/login")
	p.click("Sign in with Acme ID")
	p.click("Deny")
	p.waitText(".sign-in [role=alert]", "did not sign you in")
	p.click("Sign in with Acme ID")
	p.click("Allow")
	p.waitAccount("Olga Petrenko")
	if got := p.location(); got != "/objects?type=invoice" {
		t.Errorf("the tab shows %s, want the screen from before the sign-in", got)
	}
	p.checkNoSecrets(`"secret`, "secret=", "code=")

	p.signOut()
	p.open("/login?state=unknown&code=unknown")
	p.waitText(".sign-in [role=alert]", "not started in this tab")
}

func TestSignInWithKey(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.open("/objects/" + w.invoice)
	wrong := user{key: w.member.key[:len(w.member.key)-8] + "AAAAAAAA"}
	p.submitKey(wrong)
	p.waitText("form [role=alert]", ".")
	if got := p.value("[name=key]"); got != wrong.key {
		t.Errorf("after a wrong key the form contains %q", got)
	}
	p.submitKey(user{key: "schlüssel"})
	p.waitText("form [role=alert]", "paste the whole token")

	p.submitKey(user{key: " Bearer " + w.member.key})
	p.waitAccount(w.member.name)
	p.waitText("h1", "Invoice 4711")
	p.checkNoSecrets(w.member.key)
	if cookies := p.cookies(); len(cookies) > 0 {
		t.Errorf("a sign-in with a key has set the cookies %v", cookies)
	}
	p.open("/")
	p.waitFor(".sign-in [name=key]")
}

func TestPlainHTTPExplainsTLS(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.base = strings.Replace(p.base, "localhost", plainHost, 1)
	p.open("/")
	p.waitText(".sign-in", "needs TLS")
	if p.has("[name=password]") || slices.Contains(p.texts("button"), "Use another method") {
		t.Error("the page offers a sign-in with a password")
	}
	p.submitKey(w.member)
	p.waitAccount(w.member.name)
	p.signOut()
}
