//go:build e2e

package browser_test

import (
	"net/http"
	"strings"
	"testing"
)

func TestOwnerRemovesTheObjectOfAMember(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner, member := w.newUser(t, "Olga Berg"), w.newUser(t, "Max Ito")
	p := newPage(t, w.store)
	p.signIn(owner, "/organizations")
	p.click("New organization")
	p.fill("Name", "Initech")
	p.submit()
	p.waitText("h1", "Initech")

	id := owner.items(t, "/v1/scopes")[0]["id"].(string)
	org := owner.must(t, "GET", "/v1/orgs/"+id, nil)
	if org["owns_objects"] != true || org["guests_create"] != false || org["personal_objects"] != false {
		t.Fatalf("the new organization is %v, want owns_objects without guests_create and personal_objects", org)
	}
	owner.must(t, "POST", "/v1/orgs/"+id+"/members", object{"usr_id": member.id, "role": "member"})
	member.must(t, "POST", "/v1/offers/"+member.items(t, "/v1/offers")[0]["id"].(string)+"/accept", nil)
	diary := member.create(t, "/v1/objects", object{"type": "diary", "data": object{"title": "Private thoughts"}})

	p.clickOn(".tabs a", "Objects")
	p.waitText("tbody", "diary")
	p.checkNoSecrets("Private thoughts")
	p.click("Commands for " + diary)
	p.click("Delete")
	p.submit()
	if status, _ := member.ask(t, "GET", "/v1/objects/"+diary, nil); status == http.StatusOK {
		t.Error("the object is still active")
	}
}

func TestDeletionWarnsOfACascade(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	author := w.newUser(t, "Ada Cole")
	references := []object{{"path": "data.essay", "type": "essay", "on_delete": "cascade"}}
	w.admin.must(t, "PUT", "/v1/contracts/remark", object{"schema": object{}, "references": references})
	essay := author.create(t, "/v1/objects", object{"type": "essay", "data": object{"title": "On Raft"}})
	remark := author.create(t, "/v1/objects", object{"type": "remark", "data": object{"title": "Thanks", "essay": essay}})
	p := newPage(t, w.store)
	p.signIn(author, "/objects/"+essay)
	p.click("More")
	p.click("Delete")
	p.waitText("dialog .band.warning", "remark")

	p.visit("/objects/" + remark)
	p.click("More")
	p.click("Delete")
	p.waitFor("dialog form")
	if p.has("dialog .band.warning") {
		t.Errorf("an object without cascades has the warning %q", p.text("dialog .band.warning"))
	}
}

func TestBlockAndUnblockAGiver(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	giver, receiver := w.newUser(t, "Gil Shaw"), w.newUser(t, "Rita Voss")
	offer := func(name string) {
		scope := giver.create(t, "/v1/scopes", object{"name": name})
		giver.create(t, "/v1/scopes/"+scope+"/members", object{"principal_id": receiver.id, "role": "viewer"})
	}
	offer("Prizes")
	p := newPage(t, w.store)
	p.signIn(receiver, "/offers")
	p.click("Decline: Prizes")
	p.waitFor("dialog select:focus")
	p.press("Y")
	p.submit()
	offer("More prizes")
	if offers := receiver.items(t, "/v1/offers"); len(offers) > 0 {
		t.Fatalf("a blocked giver has made the offers %v", offers)
	}

	p.visit("/offers?blocked=true")
	p.click("Unblock*")
	p.submit()
	if blocks := receiver.items(t, "/v1/offers?blocked=true"); len(blocks) > 0 {
		t.Errorf("the blocks are %v", blocks)
	}
}

func TestStageIsGivenAgainAfterAnUpload(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Pia Roth")
	site := u.create(t, "/v1/scopes", object{"name": "Site"})
	brochure := u.create(t, "/v1/objects", object{"type": "page", "data": object{"title": "Brochure"}})
	u.create(t, "/v1/scopes/"+site+"/projections", object{"object_id": brochure, "level": "read"})
	pipeline := u.create(t, "/v1/pipelines", object{"name": "Review", "scope_id": site, "stages": []object{{"name": "approved"}}})
	stage := "/v1/pipelines/" + pipeline + "/objects"
	u.must(t, "POST", stage+"/"+brochure, object{"to": "approved"})
	u.must(t, "PUT", "/v1/objects/"+brochure+"/files/prices.json", object{"price": 5})

	p := newPage(t, w.store)
	p.signIn(u, "/pipelines/"+pipeline)
	p.waitText(`[aria-label="Objects at approved"]`, "files changed since")
	p.click("Move Brochure")
	p.click("Move to approved")
	p.waitDone()
	if item := u.items(t, stage)[0]; item["files_changed"] != false {
		t.Errorf("after the move, the stage is %v", item)
	}
}

func TestFindingsOfARuleAreShownUntilItIsBound(t *testing.T) {
	t.Parallel()

	w := sharedWorld(t)
	u := w.newUser(t, "Ida Kern")
	scope := u.create(t, "/v1/scopes", object{"name": "Archive"})
	rule := u.create(t, "/v1/rules", object{
		"name": "Keep all", "rule_type": "access", "effect": "deny", "scope_id": scope,
		"conditions": object{"action": "delete"},
	})

	p := newPage(t, w.store)
	p.signIn(u, "/rules")
	p.waitText("tbody", "rule-unbound")

	p.click("New rule")
	p.waitText("dialog form", "Targets")

	p.visit("/rules/" + rule)
	p.waitText("main", "not bound to a target")

	u.create(t, "/v1/rules/"+rule+"/bindings", object{"target_type": "scope", "target_id": scope})
	p.visit("/rules")
	p.waitText("tbody", "Keep all")

	if shown := p.text("tbody"); strings.Contains(shown, "rule-unbound") {
		t.Errorf("after the binding, the list has %q", shown)
	}
}
