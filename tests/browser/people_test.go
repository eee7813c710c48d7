//go:build e2e

package browser_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp/kb"
)

func TestPastedAddresses(t *testing.T) {
	t.Parallel()
	p := newPage(t, sharedWorld(t).store)
	p.open("/")
	for text, want := range map[string][]string{
		"a@x.org, b@x.org;c@x.org\r\nd@x.org e@x.org,,\n": {"a@x.org", "b@x.org", "c@x.org", "d@x.org", "e@x.org"},
		`"Doe, Jane" <Jane@x.org>; jane@X.org`:            {"Jane@x.org"},
		`"old@x.org" <new@x.org>, O'Neil <o'neil@x.org>`:  {"new@x.org", "o'neil@x.org"},
		"Ann Lee\tann@x.org\nbob@x.org (Bob).":            {"ann@x.org", "bob@x.org"},
		"mailto:a@x.org, 'b@x.org', \u200bc@x.org.":       {"a@x.org", "b@x.org", "c@x.org"},
		`"a@x.org","b@x.org"`:                             {"a@x.org", "b@x.org"},
		"bob, bob@, a@b@c":                                {"not bob", "not bob@", "not a@b@c"},
	} {
		got := eval[[]string](p, module("ui/addresses.js")+`.then((m) => m.readAddresses($1).map((e) => (e.valid ? "" : "not ") + e.address))`, text)
		if !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// The page is behind a path prefix, and has no clipboard API because it is not a secure context.
func TestInviteSeveral(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner, sam := w.newUser(t, "Olga Berg"), w.newUser(t, "Sam Okafor")
	org := owner.must(t, "POST", "/v1/orgs", object{"name": "Hooli"})["org"].(object)["id"].(string)
	p := newPage(t, w.store)
	p.proxy.mount("/weir")
	p.base = strings.Replace(p.proxy.url, "localhost", plainHost, 1) + "/weir/console"
	p.signInWithKey(owner, "/organizations/"+org)
	p.click("Invite")

	var many []string
	for n := range 101 {
		many = append(many, fmt.Sprintf("user%d@acme.example", n))
	}
	p.fill("E-mail address", strings.Join(many, ","))
	p.press(kb.Enter)
	p.waitText("dialog .message", "at most 100")

	p.fill("E-mail address", `"Okafor, Sam" <`+sam.email+">; "+strings.ToUpper(sam.email)+"\ntom@, una@acme.example")
	p.press(kb.Enter)
	p.waitText("dialog", "Copy all links")
	p.waitText(".invited", "This is not an e-mail address")
	if got := p.value("dialog textarea"); got != "tom@" {
		t.Errorf("the form keeps %q, want the invalid entry", got)
	}
	p.inspect("dialog-invited")
	p.resize(1300)
	invitations := owner.items(t, "/v1/orgs/"+org+"/invitations")
	if len(invitations) != 2 {
		t.Fatalf("the invitations are %v, want two", invitations)
	}
	created, _ := time.Parse(time.RFC3339, invitations[0]["created_at"].(string))
	expires, _ := time.Parse(time.RFC3339, invitations[0]["expires_at"].(string))
	if days := expires.Sub(created).Round(time.Hour) / (24 * time.Hour); days != 7 {
		t.Errorf("the invitation lasts %d days, want 7", days)
	}

	eval[bool](p, `!addEventListener("copy", () => (window.copied = document.activeElement.value))`)
	p.click("Copy link for " + sam.email)
	p.waitText("[role=status]", "Copied")
	link := eval[string](p, "window.copied")
	path, ok := strings.CutPrefix(link, p.base)
	_, token, _ := strings.Cut(link, "#token=")
	if !ok || token == "" {
		t.Fatalf("the link is %q", link)
	}
	p.click("Done")
	p.waitText("tbody", "una@acme.example")
	if eval[bool](p, `JSON.stringify([localStorage, sessionStorage, location.href, history.state, document.body.outerHTML]).includes($1)`, token) {
		t.Error("the page keeps the token")
	}

	other := newPage(t, w.store)
	other.open(path)
	other.submitPassword(sam)
	other.click("Accept")
	other.waitText("main", "You are now a member")
}

func TestFindByAddress(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner, invited, added := w.newUser(t, "Olga Berg"), w.newUser(t, "Sam Okafor"), w.newUser(t, "Tom Reyes")
	org := owner.must(t, "POST", "/v1/orgs", object{"name": "Vandelay"})["org"].(object)["id"].(string)
	owner.must(t, "POST", "/v1/orgs/"+org+"/members", object{"usr_id": added.id, "role": "member"})
	id := owner.create(t, "/v1/orgs/"+org+"/invitations", object{"identifier": invited.email, "role": "member", "expires_at": time.Now().Add(time.Hour)})
	invited.must(t, "POST", "/v1/offers/"+id+"/accept", nil)
	search := func(p *page, text, want string) {
		t.Helper()
		p.press("k", kb.ModifierCtrl)
		p.fill("Name, word, ID or command", text)
		p.waitText("dialog [role=option]", want)
		p.press(kb.Escape)
		p.waitGone("dialog")
	}

	p := newPage(t, w.store)
	p.signInWithKey(owner, "/organizations/"+org)
	search(p, strings.ToUpper(invited.email), invited.name)
	search(p, added.email, "Nothing matches")
	p.fill("Member", invited.email)
	p.wait(`document.querySelectorAll("tbody tr").length === 1`)
	p.waitText("tbody", invited.name)

	p = newPage(t, w.store)
	p.signInWithKey(added, "/")
	search(p, invited.email, "Nothing matches")
	if asked := slices.Concat(p.requests("/v1/admin/"), p.requests("/v1/orgs/"+org+"/invitations")); len(asked) > 0 {
		t.Errorf("a member sends %v", asked)
	}

	p = newPage(t, w.store)
	p.signInWithKey(w.admin, "/principals")
	search(p, added.email, added.name)
	p.fill("Name or ID", added.email)
	p.wait(`document.querySelectorAll("tbody tr").length === 1`)
	p.waitText("tbody", added.name)
}

// The first page of each search is empty or lacks the record.
func TestSearchesReadFurtherPages(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	create := func(operation string, n int, input func(i int) object) {
		for first := 0; first < n; first += 100 {
			var operations []object
			for i := first; i < first+100; i++ {
				operations = append(operations, object{"op": operation, "input": input(i)})
			}
			s.root.must(t, "POST", "/v1/batch", object{"operations": operations})
		}
	}
	create("principal.create", 1100, func(i int) object { return object{"kind": "user", "display_name": fmt.Sprint("Person ", i)} })
	create("scope.create", 300, func(i int) object { return object{"name": fmt.Sprint("Place ", i)} })
	p := newPage(t, s)
	p.signInWithKey(s.root, "/")
	p.press("k", kb.ModifierCtrl)
	for text, want := range map[string]string{"Person 1099": "Person 1099", "Place 299": "Place 299", "Person": "There may be more"} {
		p.fill("Name, word, ID or command", text)
		p.waitText("dialog [role=option]", want)
	}
}
