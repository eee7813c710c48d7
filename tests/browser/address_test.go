//go:build e2e

package browser_test

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
)

func TestChangeOfAddress(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	u := s.newUser(t, "Ravi Menon")
	p := newPage(t, s)
	p.signIn(u, "/account")
	p.watchMail("confirmation_token")
	p.click("Change address")
	p.fill("New e-mail address", "ravi@harbour.example")
	p.press(kb.Enter)
	p.waitText("dialog", "An e-mail is on its way")
	p.wait("window.mailed")
	token := eval[string](p, "window.mailed")
	link := "/confirm-email#token=" + token

	p = newPage(t, s)
	p.open(link)
	p.submitPassword(s.newUser(t, "Sam Okafor"))
	p.click("Confirm the new address")
	p.waitText("main [role=alert]", "is for another user")
	p.signOut()

	p.open(link)
	p.submitPassword(u)
	p.waitText(".facts", u.email)
	p.click("Confirm the new address")
	p.waitText("main", "Your address is now ravi@harbour.example")
	p.click("Open your account")
	p.waitText(".facts", "ravi@harbour.example")
	p.checkNoSecrets(token)
}

func TestLinkToAnAddressSurvivesAProvider(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1, "WEIR_OUTBOUND_ALLOW=127.0.0.1/32")
	p := newPage(t, s)
	issuer := newProvider(t, "Olga Petrenko")
	p.allowHost(issuer)
	s.root.must(t, "PUT", "/v1/admin/oidc/providers/acme", object{
		"issuer": issuer, "client_id": "weir", "client_secret": "secret of weir", "redirect_uris": []string{p.base + "/login"}, "title": "Acme ID", "jit": "create",
	})
	signIn := func(path string) {
		p.open(path)
		p.click("Sign in with Acme ID")
		p.click("Allow")
		p.waitAccount("Olga Petrenko")
	}
	signIn("/account")
	p.watchMail("confirmation_token")
	p.click("Change address")
	p.fill("New e-mail address", "olga@harbour.example")
	p.press(kb.Enter)
	p.wait("window.mailed")
	token := eval[string](p, "window.mailed")
	p.click("Done")
	p.signOut()

	signIn("/confirm-email#token=" + token)
	p.click("Confirm the new address")
	p.waitText("main", "Your address is now olga@harbour.example")
	p.checkNoSecrets(token)
}

func TestAdministratorUpdatesAUser(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	u := s.newUser(t, "Ravi Menon")
	p := newPage(t, s)
	p.signInWithKey(s.root, "/principals/"+u.id)
	u.email, u.password = "ravi@harbour.example", "Meadow 51 compasses!"
	p.click("Set address or password")
	p.fill("New e-mail address", u.email)
	p.fill("New password", u.password)
	p.fill("To confirm*", u.name)
	p.submit()
	p.checkNoSecrets(u.password)
	u.withSession(t)
}

func TestAdministratorCreatesAnAccount(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	const email, password = "ravi@harbour.example", "Meadow 51 compasses!"
	p := newPage(t, s)
	p.signInWithKey(s.root, "/principals")
	p.click("New account")
	p.fill("Display name", "Ravi Menon")
	p.fill("E-mail address", email)
	p.fill("Password", password)
	p.submit()
	p.waitText("main", "Ravi Menon")
	p.checkNoSecrets(password)
	user{email: email, password: password, node: s.root.node}.withSession(t)
}
