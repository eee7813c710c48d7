//go:build e2e

package browser_test

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
)

// newOrganization returns an organization that owns the objects of its members.
func newOrganization(t *testing.T, owner user, members ...user) string {
	t.Helper()
	org := owner.must(t, "POST", "/v1/orgs", object{"name": "Hooli", "owns_objects": true})["org"].(object)["id"].(string)
	for _, m := range members {
		offer := owner.create(t, "/v1/orgs/"+org+"/members", object{"usr_id": m.id, "role": "member"})
		m.must(t, "POST", "/v1/offers/"+offer+"/accept", nil)
	}
	return org
}

// offered returns the commands in the header of the screen and in the menus of its rows.
func (p *page) offered(path string) string {
	p.t.Helper()
	p.visit(path)
	names := eval[[]string](p, `[...document.querySelectorAll("main .menu[popover]")].map((m) => (m.showPopover(), m.hidePopover())) &&
		[...document.querySelectorAll("main .actions button:not(.opens-menu), main .menu button, main .undo-cell button")]
			.filter((b) => !b.hidden).map((b) => b.textContent)`)
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

func TestOwnerManagesTheObjectOfAMemberWithoutReadingIt(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner, member := w.newUser(t, "Odile Marsh"), w.newUser(t, "Milo Kern")
	org := newOrganization(t, owner, member)
	created := member.must(t, "POST", "/v1/objects", object{"type": "memo", "data": object{"title": "First thoughts"}})
	id := created["id"].(string)
	at, err := time.Parse(time.RFC3339, created["created_at"].(string))
	if err != nil {
		t.Fatal(err)
	}
	at = at.Truncate(time.Second).Add(time.Second) // the input has whole seconds
	until(t, "the next second", func() bool { return time.Now().After(at) })
	member.patchObject(t, id, object{"title": "Second thoughts"})
	member.patchObject(t, id, object{"title": "Third thoughts"})

	p := newPage(t, w.store)
	p.liveIn("UTC")
	p.signIn(owner, "/organizations/"+org+"?tab=objects")
	p.clickOn("tbody a", "memo")
	p.waitText("main", "You can manage this object, but not read it")
	p.waitText(".facts", "memo")
	p.waitText(".facts", "Milo Kern")
	p.inspect("unreadable-object")
	p.resize(1300)
	p.clickOn(".tabs a", "Access")
	p.waitText("tbody", "Milo Kern")

	// The dialog takes a time in the second that it proposes for the proposal itself.
	until(t, "a later second", func() bool { return time.Since(at) > time.Second+time.Millisecond })
	p.click("Roll back")
	p.waitText("dialog", "The proposed time undoes only that change")
	p.submit()
	p.waitText(".bands", "rolled back")
	member.wantStored(t, id, `{"title":"Second thoughts"}`)
	p.click("Roll back")
	p.setInput("dialog [name=at]", at.UTC().Format("2006-01-02T15:04:05"))
	p.keepPicture("roll-back-to-a-time")
	p.submit()
	member.wantStored(t, id, `{"title":"First thoughts"}`)

	p.clickOn(".actions a", "Audit")
	p.waitText("tbody", "rolled back")
	p.back()
	p.click("More")
	p.click("Delete")
	p.submit()
	p.waitText(".actions", "Restore")
	if status, _ := member.ask(t, "GET", "/v1/objects/"+id, nil); status == http.StatusOK {
		t.Error("the object is still active")
	}
	p.waitText("main .status", "tombstoned")
	p.click("Roll back")
	p.waitText("dialog", "It is deleted now")
	p.checkNoSecrets("thoughts")
	if refused := owner.items(t, "/v1/audit/entries?outcome=denied&actor_id="+owner.id); len(refused) > 0 {
		t.Errorf("the console made calls that were refused: %v", refused)
	}
}

func TestScreensOfferOnlyAllowedCommands(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner, editor, viewer, member := w.newUser(t, "Oona Pike"), w.newUser(t, "Eli Rand"), w.newUser(t, "Vic Sand"), w.newUser(t, "Mae Tull")
	org := newOrganization(t, owner, editor, viewer, member)
	scope := owner.create(t, "/v1/scopes", object{"name": "Support", "parent_id": org})
	owner.create(t, "/v1/scopes/"+scope+"/members", object{"principal_id": editor.id, "role": "editor"})
	owner.create(t, "/v1/scopes/"+scope+"/members", object{"principal_id": viewer.id, "role": "viewer"})
	memo := owner.create(t, "/v1/objects", object{"type": "memo", "data": object{"title": "Rota"}})
	owner.create(t, "/v1/scopes/"+scope+"/projections", object{"object_id": memo, "level": "write"})
	stages := []object{{"name": "draft", "role": "editor"}}
	pipeline := owner.create(t, "/v1/pipelines", object{"name": "Review", "scope_id": scope, "stages": stages})
	target := owner.create(t, "/v1/targets", object{"name": "Site", "scope_id": scope})

	viewer.create(t, "/v1/scopes", object{"name": "Own"}) // in which the viewer may create pipelines and settings
	paths := []string{
		"/objects/" + memo + "?tab=history", "/scopes/" + scope, "/organizations/" + org, "/pipelines/" + pipeline, "/targets/" + target,
		"/pipelines", "/contracts", "/principals/" + owner.id, "/settings?id=" + scope,
	}
	for _, c := range []struct {
		user user
		// want has the commands for each path; - stands for a screen that the user cannot open.
		want []string
	}{
		{viewer, []string{"Use as a template", "Leave", "Adopt, Leave", "", "", "New pipeline", "", "", ""}},
		{editor, []string{"Edit, Modify, Use as a template", "Leave, Share an object", "Adopt, Leave", "Add an object", "Create deployment, Rollback deployment", "", "", "", ""}},
		{member, []string{"-", "", "Adopt, Leave", "-", "-", "", "", "", "-"}},
	} {
		p := newPage(t, w.store)
		p.signIn(c.user, "/")
		for i, path := range paths {
			if c.want[i] == "-" {
				continue
			}
			if got := p.offered(path); got != c.want[i] {
				t.Errorf("%s offers %q to %s, want %q", path, got, c.user.id, c.want[i])
			}
		}
		for _, r := range p.requests("/v1/") {
			if r.status == http.StatusForbidden {
				t.Errorf("a screen has made a refused request: %v", r)
			}
		}
	}
}

func TestScreensWorkOnANodeWithoutActions(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Ned Ash")
	memo := u.create(t, "/v1/objects", object{"type": "memo", "data": object{"title": "Rota"}})
	p := newPage(t, w.store)
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.URL.Path == "/v1/access/actions" {
			http.NotFound(w, r)
			return
		}
		next.ServeHTTP(w, r)
	})
	p.signIn(u, "/")
	if got := p.offered("/objects/" + memo); !strings.Contains(got, "Edit") || !strings.Contains(got, "Delete") || strings.Contains(got, "Restore") {
		t.Errorf("the screen offers %q", got)
	}
}

func TestButtonsStayWhileRightsLoad(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Pia Holt")
	memo := u.create(t, "/v1/objects", object{"type": "memo", "data": object{"title": "Rota"}})
	p := newPage(t, w.store)
	holdRights := func() (release func()) {
		held, release := context.WithCancel(t.Context())
		p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
			if r.URL.Path == "/v1/access/actions" {
				body, _ := io.ReadAll(r.Body) // the node refuses an incomplete one
				r.Body = io.NopCloser(bytes.NewReader(body))
				if bytes.Contains(body, []byte(`"operations"`)) { // the calls for rows; a screen asks about all operations
					<-held.Done()
				}
			}
			next.ServeHTTP(w, r)
		})
		return release
	}
	const isShown = `document.querySelector($1).checkVisibility({visibilityProperty: true})`
	const place = `JSON.stringify(document.querySelector(".undo-cell > :last-child").getBoundingClientRect())`

	p.signInWithKey(u, "/objects/"+memo)
	p.settle()
	release := holdRights()
	p.click("History")
	p.waitText(".undo-cell", "Roll back")
	before := eval[string](p, place)
	release()
	p.wait(isShown, ".undo-cell > :first-child")
	if after := eval[string](p, place); after != before {
		t.Errorf("Roll back has moved from %s to %s", before, after)
	}

	p.visit("/objects?type=memo")
	release = holdRights()
	p.click("Select all shown")
	if eval[bool](p, isShown, ".bulk") {
		t.Error("the bar appears before its commands")
	}
	release()
	p.waitText(".bulk", "Delete")
}

func TestAdministratorSeesOwnRolesAmongAllOrganizations(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	admin := s.newUser(t, "Ada Voss", "admin")
	admin.must(t, "POST", "/v1/orgs", object{"name": "Own"})
	ben := s.newUser(t, "Ben Kolb")
	other := ben.must(t, "POST", "/v1/orgs", object{"name": "Other"})["org"].(object)["id"].(string)
	ben.must(t, "POST", "/v1/orgs/"+other+"/members", object{"usr_id": admin.id, "role": "member"}) // an offer
	p := newPage(t, s)
	p.signInWithKey(admin, "/organizations")
	p.waitText("tbody", "Own\towner")
	if got := p.texts("tbody td:nth-child(2)"); !slices.Equal(got, []string{"owner", ""}) {
		t.Errorf("the roles are %q, want only owner", got)
	}
}
