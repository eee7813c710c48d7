//go:build e2e

package browser_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

// watchMail keeps a member of the responses in window.mailed. The nodes of the tests return the tokens of their e-mails.
func (p *page) watchMail(member string) {
	p.t.Helper()
	eval[bool](p, `(window.send = fetch, window.fetch = async (...call) => {
		const response = await send.apply(window, call);
		if (call[1]?.method === "POST") window.mailed ??= (await response.clone().json().catch(() => ({})))[$1];
		return response;
	}, true)`, member)
}

func TestAccount(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Ravi Menon")
	p := newPage(t, w.store)
	p.open("/account")
	p.watchMail("reset_token")
	p.click("Forgot password")
	p.fill("E-mail address", u.email)
	p.press(kb.Enter)
	p.wait("window.mailed")
	u.password = "Harbour 93 kites, second try"
	p.fill("Link or token", "https://app.example/reset#token="+eval[string](p, "window.mailed"))
	p.fill("New password", u.password)
	p.press(kb.Enter)
	p.waitText(".sign-in", "Your password is set")
	p.submitPassword(u)
	p.waitAccount(u.name)

	p.click("Change password")
	p.fill("Current password", "not the password 1")
	p.fill("New password", "Meadow 51 compasses!")
	p.press(kb.Enter)
	p.waitFor("dialog .message:not(:empty)")
	if attempts := p.requests("/v1/auth/password/change"); len(attempts) != 1 || p.has(signInDialog) {
		t.Errorf("a wrong password has caused %v, or a sign-in", attempts)
	}
	p.fill("Current password", u.password)
	p.submit()
	u.password = "Meadow 51 compasses!"

	other := u.withSession(t)
	p.click("End all others")
	p.submit()
	if status, _ := other.ask(t, "GET", "/v1/auth/me", nil); status != http.StatusUnauthorized {
		t.Errorf("the other session gets status %d", status)
	}

	p.click("Add an authenticator app")
	secret := p.text(".secret pre")
	p.fill("Code from the app", totp(t, secret, time.Now()))
	p.press(kb.Enter)
	p.waitText("dialog", "Recovery codes")
	codes := p.text(".secret pre")
	p.click("Done")
	p.waitText("tbody", "Authenticator app")
	p.checkNoSecrets(secret, codes, u.password)
}

func TestRequiredSecondFactor(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Mona Falk")
	w.root.mustShell(t, `weir mfa require --principal-id "$1" --required`, u.id)
	p := newPage(t, w.store)
	p.open("/")
	p.submitPassword(u)
	p.fill("Code from the app", totp(t, p.text(".secret pre"), time.Now()))
	p.press(kb.Enter)
	p.waitText(".secret", "Recovery codes")
	recovery := strings.Fields(p.text(".secret pre"))[0]
	p.click("Sign in with the next code")
	p.submitPassword(u)
	p.fill("Code", recovery)
	p.press(kb.Enter)
	p.waitAccount(u.name)
}
