//go:build e2e

package browser_test

import (
	"testing"
	"time"
)

func TestInvitations(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	owner, sam := s.newUser(t, "Olga Berg"), s.newUser(t, "Sam Okafor")
	org := owner.must(t, "POST", "/v1/orgs", object{"name": "<b>Acme</b>"})["org"].(object)["id"].(string)
	// invite returns the link of an invitation, its token, and a function that checks its status.
	invite := func(address string) (link, token string, wantStatus func(string)) {
		i := owner.must(t, "POST", "/v1/orgs/"+org+"/invitations", object{"identifier": address, "role": "editor", "expires_at": time.Now().Add(time.Hour)})
		id, token := i["id"].(string), i["token"].(string)
		return "/invitations/" + id + "#token=" + token, token, func(want string) {
			t.Helper()
			if got := owner.must(t, "GET", "/v1/invitations/"+id, nil)["status"]; got != want {
				t.Errorf("the invitation is %s, want %s", got, want)
			}
		}
	}

	link, _, wantStatus := invite(sam.email)
	p := newPage(t, s)
	p.open(link)
	p.submitPassword(sam)
	p.waitText(".facts", "<b>Acme</b>")
	p.waitText(".facts", owner.name)
	wantStatus("pending")
	p.click("Decline")
	p.waitText("main", "You have declined")
	wantStatus("declined")

	link, token, wantStatus := invite(sam.email)
	p.open(link)
	p.click("Accept")
	p.waitText("main", "You are now a member")
	wantStatus("accepted")
	if eval[bool](p, "location.href.includes($1)", token) {
		t.Error("the URL still contains the token")
	}

	tom := user{name: "Tom Reyes", email: "tom@acme.example", password: sam.password}
	link, token, wantStatus = invite(tom.email)
	p.open(link)
	p.waitText("main", "This invitation is not open for "+sam.email)

	p = newPage(t, s)
	p.open(link)
	p.click("Create an account")
	p.watchMail("verification_token")
	p.fill("E-mail address", tom.email)
	p.fill("Name", tom.name)
	p.fill("Password", tom.password)
	p.click("Create the account and accept")
	p.wait("window.mailed")
	wantStatus("pending")
	p.fill("Link or token", "https://app.example/verify#token="+eval[string](p, "window.mailed"))
	p.click("Verify")
	p.waitText("main", "Your account is ready")
	wantStatus("accepted")
	p.submitPassword(tom)
	p.waitAccount(tom.name)
	p.checkNoSecrets(token, tom.password)
}
