//go:build e2e

package browser_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// submit sends the form of the open dialog, and waits for the screen that reports the change.
func (p *page) submit() {
	p.t.Helper()
	eval[bool](p, `!document.querySelector("[data-band=done]")?.replaceChildren()`)
	p.clickOn("dialog .primary", "")
	p.waitDone()
}

func (p *page) waitDone() {
	p.t.Helper()
	p.waitText("[data-band=done]", "See the audit entry")
	p.settle()
}

// pick selects the suggestion with a name in a field.
func (p *page) pick(label, name string) {
	p.t.Helper()
	p.fill(label, name)
	p.clickOn("[role=option] bdi", name)
}

// replace replaces a part of the data in the form that edits an object.
func (p *page) replace(old, text string) {
	p.t.Helper()
	p.clickOn("dialog button", "JSON")
	p.fill("Data", strings.Replace(p.value("dialog textarea"), old, text, 1))
}

// drop drops a file on the screen.
func (p *page) drop(name, content string) {
	p.t.Helper()
	eval[bool](p, `{ data: window.data = new DataTransfer(), add: data.items.add(new File([$2], $1)) } &&
		!document.querySelector("h1").dispatchEvent(new DragEvent("drop", { dataTransfer: data, bubbles: true, cancelable: true }))`, name, content)
}

// firstFiveMinutes follows the start of the guide.
func (p *page) firstFiveMinutes(u user) {
	p.t.Helper()
	p.clickOn("#screens a", "Objects")
	p.click("New object")
	p.fill("Type", "ticket")
	p.fill("Data", `{"title": "Printer", "status": "open"}`)
	p.submit()

	p.fill("Filter", "data.status == 'open'")
	p.wait(`document.querySelector(".mistake mark")?.previousSibling.data === "data.status "`)
	p.fill("Filter", "data.status = 'open'")
	p.waitText("header.heading", "1 object")
	p.waitText("thead", "Status")
	p.clickOn("a.opens", "Printer")
	p.click("Edit")
	p.replace("Printer", "Scanner")
	p.submit()
	p.waitText("h1", "Scanner")
	p.drop("error 100%.log", "paper jam")
	p.waitText("tbody", "error 100%.log")

	p.click("History")
	p.click("Roll back*")
	p.waitText("dialog ins", `"Printer"`)
	p.submit()
	p.waitText("h1", "Printer")
	ticket := u.items(p.t, "/v1/objects?type=ticket")[0]
	if files := u.items(p.t, "/v1/objects/"+ticket["id"].(string)+"/files"); digits(ticket["version"]) != "3" || len(files) != 1 || digits(files[0]["data"].(object)["size"]) != "9" {
		p.t.Errorf("the ticket is %v, with the files %v", ticket, files)
	}

	p.press("k", kb.ModifierCtrl)
	p.press("create webhook" + kb.Enter)
	p.waitText("h1", "Create webhook")
	p.waitFor("[data-member=url] input")
}

func TestEditingAndRollback(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner, editor := w.newUser(t, "Ines Duarte"), w.newUser(t, "Emil Haas")
	w.root.must(t, "PUT", "/v1/contracts/ledger", object{"schema": object{"properties": object{"title": object{"type": "string"}}}})
	id := owner.create(t, "/v1/objects", object{"type": "ledger", "data": object{"title": "First", "big": json.Number("9007199254740993"), "rate": json.Number("1.10"), "state": "open"}})
	scope := owner.create(t, "/v1/scopes", object{"name": "Ledgers"})
	owner.create(t, "/v1/scopes/"+scope+"/members", object{"principal_id": editor.id, "role": "editor"})
	owner.create(t, "/v1/scopes/"+scope+"/projections", object{"object_id": id, "level": "write"})
	want := func(data string) {
		t.Helper()
		if got := owner.mustShell(t, `curl -sS -H "Authorization: Bearer $WEIR_TOKEN" "$WEIR_SERVER/v1/objects/$1"`, id); !strings.Contains(got, `"data":`+data) {
			t.Fatalf("the object is %s, want the data %s", got, data)
		}
	}
	const numbers = `{"big":9007199254740993,"rate":1.10,`

	p := newPage(t, w.store)
	p.signInWithKey(owner, "/objects/"+id)
	p.click("Edit")
	p.replace(`"First"`, "7")
	p.click("Save")
	p.waitText("[data-member=data] .message", "At /title: must be of type string")
	p.replace(`"title": 7`, `"title": "Second"`)
	editor.must(t, "PATCH", "/v1/objects/"+id, object{"state": "closed"})
	p.click("Save")
	p.waitText(".conflict ins", `"closed"`)
	p.inspect("dialog-conflict")
	p.resize(1300)
	p.click("Save")
	p.waitText("dialog [role=alert]", "Compare your input")
	want(numbers + `"state":"closed","title":"First"}`)
	p.click("Apply my changes to version 2")
	p.submit()
	want(numbers + `"state":"closed","title":"Second"}`)

	p.click("History")
	p.click("Roll back*")
	p.waitText("dialog ins", `"First"`)
	p.inspect("dialog-rollback")
	p.resize(1300)
	editor.must(t, "PATCH", "/v1/objects/"+id, object{"title": "Third"})
	p.clickOn("dialog .primary", "")
	p.waitText("dialog", "This is a new preview")
	p.click("Also undo the later changes")
	p.waitText("dialog del", `"Third"`)
	want(numbers + `"state":"closed","title":"Third"}`)
	p.submit()
	want(numbers + `"state":"closed","title":"First"}`)

	// A patch cannot set null.
	p.click("Edit")
	p.replace(`"closed"`, "null")
	p.submit()
	want(numbers + `"state":null,"title":"First"}`)
	p.click("Edit")
	p.replace(`"First"`, "null")
	editor.must(t, "PATCH", "/v1/objects/"+id, object{"state": "open"})
	p.click("Save")
	p.click("Apply my changes*")
	p.click("Save")
	p.waitText("dialog [role=alert]", "Setting null replaces all data")
	want(numbers + `"state":"open","title":"First"}`)
}

// named returns the name of a user as the console shows it if another principal has it too.
func named(u user) string { return u.name + " (…" + u.id[len(u.id)-6:] + ")" }

// testOwner does the work of an organization's owner, with the mouse.
func (g *gallery) testOwner(t *testing.T) {
	t.Parallel()
	owner, colleague, contractor := g.newUser(t, "Olga Berg"), g.newUser(t, "Sam Reyes"), g.newUser(t, "Sam Reyes")
	org := owner.must(t, "POST", "/v1/orgs", object{"name": "Initech", "owns_objects": true})["org"].(object)["id"].(string)
	contractor.must(t, "POST", "/v1/offers/"+owner.create(t, "/v1/orgs/"+org+"/members", object{"usr_id": contractor.id, "role": "editor"})+"/accept", nil)
	plan := owner.create(t, "/v1/objects", object{"type": "plan", "data": object{"title": "Launch plan", "text": "We start with a zeppelin."}})
	createRows(t, owner, 1, 110, 1)

	p := newPage(t, g.store)
	p.signInWithKey(owner, "/organizations")
	p.clickOn("a.opens", "Initech")
	p.waitText("tbody", "founder")
	p.click("Invite")
	p.fill("E-mail address", colleague.email)
	p.press(kb.Enter)
	p.waitText(".secret pre", "/console/invitations/inv_")
	p.click("Done")
	p.waitText("tbody", colleague.email)
	other := newPage(t, g.store)
	other.signInWithKey(colleague, "/")
	other.click("Accept: Initech")
	other.submit()
	other.waitText("#screens select", "Initech")

	p.click("Teams")
	p.click("New team")
	p.fill("Name", "Crew")
	p.submit()
	p.click("Add member")
	p.fill("Member", "Sam")
	p.clickOn("[role=option] bdi", named(colleague))
	p.submit()
	p.waitText("tbody", named(colleague))

	p.visit("/organizations/" + org + "?tab=projects")
	p.click("New project")
	p.fill("Name", "Launch")
	p.submit()
	p.click("Add member")
	p.pick("User or team", "Crew")
	p.submit()
	p.click("Share an object")
	p.pick("Object", "Launch plan")
	p.submit()
	colleague.must(t, "GET", "/v1/objects/"+plan, nil)

	project := strings.TrimPrefix(p.location(), "/scopes/")
	owner.create(t, "/v1/scopes/"+project+"/members", object{"principal_id": contractor.id, "role": "editor"})
	owner.must(t, "DELETE", "/v1/scopes/"+project+"/projections/"+plan, nil)
	owner.create(t, "/v1/scopes/"+project+"/projections", object{"object_id": plan, "level": "write"})
	contractor.must(t, "PATCH", "/v1/objects/"+plan, object{"title": "Wrong plan"})
	p.visit("/organizations/" + org)
	p.click("Commands for " + named(contractor))
	p.click("Remove")
	p.submit()
	if status, _ := contractor.ask(t, "GET", "/v1/objects/"+plan, nil); status != http.StatusNotFound {
		t.Errorf("the removed member gets status %d", status)
	}
	p.visit("/organizations/" + org + "?former=yes")
	p.click("Commands for " + named(contractor))
	p.click("Check access")
	p.wait(`document.querySelector("dialog tbody")?.innerText.match(/no access/g)?.length === 2`)
	p.press(kb.Escape)
	p.waitGone("dialog")
	p.undoEditOf(contractor)
	p.retryDelivery(owner)
}

// undoEditOf finds the plan by a word, rolls back the edit of a removed member, and reads the audit trail.
func (p *page) undoEditOf(contractor user) {
	t := p.t
	p.press("k", kb.ModifierCtrl)
	p.press("zeppel" + kb.Enter)
	p.waitText("h1", "Wrong plan")
	p.click("History")
	p.waitText("tbody tr:first-child", named(contractor)+" changed Wrong plan")
	p.click("Roll back*")
	p.waitText("dialog ins", "Launch plan")
	p.submit()

	p.clickOn("#screens a", "Audit")
	p.waitText("tbody tr:first-child", "Olga Berg rolled back a change of Launch plan")
	p.waitText("tbody", "Olga Berg removed "+named(contractor)+" from Initech")
	if operations := p.texts("tbody td:nth-child(2)"); slices.Contains(operations, "audit.entries") {
		t.Errorf("the changes contain reads: %q", operations)
	}
	p.click("Reads")
	p.waitText("tbody", "read Launch plan")
}

// retryDelivery sends a dead delivery again. A refused event is dead at once while more than 900 retries wait.
func (p *page) retryDelivery(u user) {
	t := p.t
	var repaired atomic.Bool
	var received atomic.Pointer[string]
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if id := received.Load(); id == nil || *id != r.Header.Get("Webhook-Id") {
			w.WriteHeader(http.StatusBadRequest)
			return
		}
		repaired.Store(true)
	}))
	defer receiver.Close()
	hook := u.create(t, "/v1/webhooks", object{"name": "Billing", "url": receiver.URL, "event_types": []string{"object.created"}})
	createRows(t, u, 1, 910, 1)
	dead := "/v1/webhooks/" + hook + "/deliveries?status=dead"
	until(t, "a dead delivery", func() bool { return len(u.items(t, dead)) > 0 })
	u.must(t, "POST", "/v1/webhooks/"+hook+"/pause", nil)

	p.find("webhooks", "Webhooks") // the navigation moves a frame after a group opens, so a click could miss
	p.clickOn("a.opens", "Billing")
	p.waitText(".tabs", "Deliveries")
	p.visit(fmt.Sprintf("/webhooks/%s?tab=deliveries&status=dead", hook))
	received.Store(new(eval[string](p, `document.querySelector("tbody code[title^=evt_]").title`)))
	p.click("Commands for object.created")
	p.click("Redeliver")
	p.fill("To confirm*", "Billing")
	p.submit()
	until(t, "the delivery", repaired.Load)
}
