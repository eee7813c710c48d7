//go:build e2e

package browser_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// setStatus changes the status of the selected rows.
func (p *page) setStatus(status, confirmation string) {
	p.t.Helper()
	p.clickOn(".bulk button", "Change")
	p.clickOn("[data-field=status] input", "")
	p.press(status)
	p.clickOn("dialog button", confirmation)
}

func TestSelectedRows(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	for name, run := range map[string]func(*testing.T, *page, crew){
		"close 20": testCloseTwenty, "fields": testBulkFields, "1000 as editor": testThousandRows, "share and delete": testShareAndDelete, "branch": testBulkInBranch,
		"row of a branch": testRowOfBranch, "redaction": testBulkKeepsHiddenFields, "cascade": testBulkCascadeWarning, "viewer": testBulkAsViewer,
		"all data": testBulkWithAllData, "keys in all data": testKeysInAllData,
	} {
		t.Run(name, func(t *testing.T) { run(t, newPage(t, s), newCrew(t, s)) })
	}
}

func testCloseTwenty(t *testing.T, p *page, c crew) {
	t.Helper()
	c.owner.mustShell(t, `weir contract set ticket --org "$1" --schema '{"properties": {"title": {}, "status": {"enum": ["open", "closed"]}}}'`, c.org)
	c.owner.openTickets(t, 25, "")
	p.signInWithKey(c.owner, "/")
	p.clickOn(".type-links a", "ticket*")
	took := p.countClicks()
	p.clickOn("tbody tr:nth-child(1) input", "")
	p.shiftClick("tbody tr:nth-child(20) input")
	p.clickOn(".bulk button", "Change")
	p.waitFor("[data-field=status] > div select")
	eval[bool](p, `!document.querySelector("[data-field=status] > div select").focus()`)
	p.press("c")
	p.clickOn("dialog button", "Change 20 objects")
	p.waitText(".bands", "20 objects changed")
	const forChoice = 2 // the list, and the choice in it
	took("closing 20 tickets", 6-forChoice)
	c.owner.wantTickets(t, "data.status = 'closed' AND data.note = 'call back'", 20)
	p.clickOn(".bands button", "Undo")
	p.waitText(".bands", "Undone: the changes to 20 objects")
	took("the undo", 1)
	c.owner.wantTickets(t, "data.status = 'open'", 25)
}

func testBulkFields(t *testing.T, p *page, c crew) {
	t.Helper()
	data := object{"status": "open", "note": "x", "address": object{"city": "Bonn", "zip": "53111"}, "__proto__": 1, "big": json.Number("9007199254740993")}
	first, second := c.owner.ticket(t, data), c.owner.ticket(t, object{"title": "Contested", "status": "open"})
	p.signInWithKey(c.owner, "/objects?type=ticket")
	p.click("Select all shown")
	p.clickOn(".bulk button", "Change")
	p.clickOn("dialog button", "Change 2 objects")
	p.waitText("dialog [role=alert]", "Set or remove at least one field")
	p.clickOn("[data-field=__proto__] input", "")
	p.press("1.10")
	eval[bool](p, `!document.querySelector("[data-field=note] select").focus()`)
	p.press("R")
	p.fill("Address › City", "Ulm")
	p.fill("Name of another field", "a.b")
	p.click("Add field")
	p.press("new")
	p.inspect("bulk-change")
	p.resize(1300)
	c.owner.patchObject(t, second, object{"status": "waiting"})
	p.clickOn("dialog button", "Change 2 objects")
	p.waitText("dialog [aria-label=Refused]", "Contested\tIt was changed after you loaded it")
	p.waitText(".bands .warning", "1 of 2 objects changed")
	p.settle()
	p.inspect("bulk-refused")
	c.owner.wantData(t, second, `{"status":"waiting","title":"Contested"}`)
	const want = `"data":{"__proto__":1.10,"a.b":"new","address":{"city":"Ulm","zip":"53111"},"big":9007199254740993,"status":"open"}`
	c.owner.mustShell(t, `curl -sS -H "Authorization: Bearer $WEIR_TOKEN" "$WEIR_SERVER/v1/objects/$1" | grep -F "$2"`, first, want)
}

func testThousandRows(t *testing.T, p *page, c crew) {
	t.Helper()
	c.ann.openTickets(t, 1000, c.scope)
	p.signInWithKey(c.bob, "/objects?type=ticket")
	var batches atomic.Int32
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.URL.Path == "/v1/batch" && batches.Add(1) == 3 { // it takes effect, but its response is lost
			capture(r, next)
			panic(http.ErrAbortHandler)
		}
		next.ServeHTTP(w, r)
	})
	p.click("Select all shown")
	p.clickOn(".bulk button", "Select all*")
	p.waitText(".bulk", "1\u2009000 selected")
	p.setStatus("closed", "Change 1*")
	p.waitText(".bands .ok", "1\u2009000 objects changed")
	c.ann.wantTickets(t, "data.status = 'closed' AND version = 2", 1000)
	p.clickOn(".bands button", "Undo")
	p.clickOn("dialog button", "Undo")
	p.waitText(".bands .ok", "Undone")
	c.ann.wantTickets(t, "data.status = 'open'", 1000)
}

func testBulkAsViewer(t *testing.T, p *page, c crew) {
	t.Helper()
	c.bob.openTickets(t, 1, "") // the last row of the table
	c.owner.mustShell(t, `weir scope remove-member "$1" "$2" && weir scope add-member "$1" --principal-id "$2" --role viewer`, c.scope, c.bob.id)
	c.ann.openTickets(t, 300, c.scope)
	selectAll := func(total string) {
		p.click("Select all shown")
		p.waitText(".bulk", "You can only read these rows.")
		p.clickOn(".bulk button", "Select all*")
		p.waitText(".bulk", total+" selected")
		p.settle()
	}
	p.signInWithKey(c.bob, "/objects?scope_id="+c.scope)
	selectAll("300")
	p.waitText(".bulk", "You can only read these rows.")
	p.visit("/objects?type=ticket")
	selectAll("301")
	p.waitText(".bulk button", "Change")
}

func testBulkWithAllData(t *testing.T, p *page, c crew) {
	t.Helper()
	c.owner.ticket(t, object{"title": "Private", "status": "open"})
	for _, permission := range []string{"data.read", "data.write"} {
		c.root.must(t, "POST", "/v1/principals/"+c.bob.id+"/permissions", object{"permission": permission})
	}

	p.signInWithKey(c.bob, "/objects?owner=all&org="+c.org)
	p.waitText("main", "Choose or enter a type")
	p.visit("/objects?type=ticket&owner=all&org=" + c.org)
	p.click("Select all shown")
	p.setStatus("ed", "Change 1 object")
	p.waitText(".bands", "1 object changed")
	c.owner.wantTickets(t, "data.status = 'open'", 0)

	p.clickOn(".bands button", "Undo")
	p.waitText(".bands", "Undone")
	c.owner.wantTickets(t, "data.status = 'open'", 1)

	p.clickOn("tbody a", "Private")
	p.waitText("main", "with the permission data.read")
}

func testKeysInAllData(t *testing.T, p *page, c crew) {
	t.Helper()
	c.root.must(t, "POST", "/v1/principals/"+c.bob.id+"/permissions", object{"permission": "data.read"})
	c.bob.create(t, "/v1/objects", object{"type": "vendor", "data": object{"code": "V1", "name": "Own vendor"}})
	for _, u := range []user{c.bob, c.ann} {
		u.create(t, "/v1/objects", object{"type": "supply", "data": object{"vendor": "V1"}})
	}

	p.signInWithKey(c.bob, "/objects?type=supply")
	p.waitText("tbody", "Own vendor")
	p.selectIn(".filters select", "all")
	p.waitTotal(2)
	p.settle()
	if got := p.text("tbody"); strings.Contains(got, "Own vendor") {
		t.Errorf("the rows of all owners are %q, want no name from the caller's own keys", got)
	}

	p.visit("/objects?type=supply&owner=all&filter=data.vendor+%3D")
	p.waitFor(".mistake code")
	p.filterObjects("")
	p.waitText("main", "Choose or enter a type")
	p.waitGone(".mistake code")
}

func testShareAndDelete(t *testing.T, p *page, c crew) {
	t.Helper()
	c.owner.openTickets(t, 2, "")
	c.ann.openTickets(t, 1, c.scope)
	p.signInWithKey(c.owner, "/objects?type=ticket")
	p.click("Select all shown")
	p.clickOn(".bulk button", "Share")
	p.fill("Scope", "Supp")
	p.clickOn("[role=option]", "Support*")
	p.inspect("bulk-share")
	p.resize(1300)
	p.clickOn("dialog button", "Share 3 objects")
	p.waitText(".bands", "2 of 3 objects shared") // only its owner shares an object
	p.click("Done")
	c.bob.wantTickets(t, "data.status = 'open'", 3)
	p.clickOn(".bands button", "Undo")
	p.waitText(".bands", "Undone")
	c.bob.wantTickets(t, "data.status = 'open'", 1)

	p.click("Select all shown")
	p.clickOn(".bulk button", "Delete")
	p.waitText("dialog", "Undo restores them")
	p.inspect("bulk-delete")
	p.resize(1300)
	p.clickOn("dialog button", "Delete 3 objects")
	p.waitText(".bands", "3 objects deleted")
	c.bob.wantTickets(t, "data.status = 'open'", 0)
	p.clickOn(".bands button", "Undo")
	p.waitText(".bands", "Undone: the changes to 3 objects")
	c.bob.wantTickets(t, "data.status = 'open'", 1)
}

func testBulkInBranch(t *testing.T, p *page, c crew) {
	t.Helper()
	tidy := newProposer(t, c.owner)
	tidy.patchObject(t, c.owner.openTickets(t, 3, "")[0], object{"note": "draft"})
	p.signInWithKey(c.owner, "/objects?type=ticket&environment_id="+tidy.branch)
	p.click("Select all shown")
	p.setStatus("closed", "Change 3 objects")
	p.waitText(".bands", "3 objects changed in the branch")
	tidy.wantTickets(t, "data.status = 'closed'", 3)
	c.owner.wantTickets(t, "data.status = 'open'", 3)
	p.clickOn(".bands button", "Undo")
	p.waitText(".bands", "Undone")
	tidy.wantTickets(t, "data.status = 'open'", 3)
	tidy.wantTickets(t, "data.note = 'draft'", 1)

	p.click("Select all shown")
	p.clickOn(".bulk button", "Delete")
	p.clickOn("dialog button", "Delete 3 objects")
	p.waitText(".bands", "3 objects deleted in the branch")
	tidy.wantTickets(t, "data.status = 'open'", 0)
	c.owner.wantTickets(t, "data.status = 'open'", 3)
	p.clickOn(".bands button", "Undo")
	p.waitText(".bands", "Undone")
	tidy.wantTickets(t, "data.status = 'open'", 3)
}

func testRowOfBranch(t *testing.T, p *page, c crew) {
	t.Helper()
	tidy := newProposer(t, c.owner)
	c.owner.openTickets(t, 1, "")
	p.signInWithKey(c.owner, "/objects?type=ticket&environment_id="+tidy.branch)
	p.clickOn("a.opens", "Ticket 1")
	for _, note := range []string{"first", "second"} {
		p.click("Edit")
		p.fill("Note", note)
		p.submit()
		p.waitText(".readable", note)
		tidy.wantTickets(t, "data.note = '"+note+"'", 1)
	}
	p.inspect("object-in-branch")
	p.resize(1300)
	p.click("Delete")
	p.submit()
	p.waitText(".heading", "The drafts of the branch")
	tidy.wantTickets(t, "data.status = 'open'", 0)
	c.owner.wantTickets(t, "version = 1", 1)
}

func testBulkKeepsHiddenFields(t *testing.T, p *page, c crew) {
	t.Helper()
	id := c.owner.ticket(t, object{"status": "open", "cost": 5, "address": object{"city": "Bonn", "zip": "53111"}})
	c.owner.create(t, "/v1/scopes/"+c.scope+"/projections", object{"object_id": id, "level": "write"})
	rule := c.root.create(t, "/v1/rules", object{"name": "Hide costs", "rule_type": "redaction", "effect": "deny", "conditions": object{
		"object_type": "ticket", "redactions": object{"cost": object{}, "address.zip": object{}},
	}})
	c.root.create(t, "/v1/rules/"+rule+"/bindings", object{"target_type": "scope", "target_id": c.scope})
	c.bob.ticket(t, object{"cost": 7})
	p.signInWithKey(c.bob, "/objects?type=ticket")
	p.waitText("tbody", "hidden")
	p.waitText("tfoot", "Partial sum")
	p.clickOn("tbody tr:last-child input", "")
	p.clickOn(".bulk button", "Change")
	p.waitText("dialog .warning", "you cannot undo")
	p.fill("Address › City", "Ulm")
	p.clickOn("dialog button", "Change 1 object")
	p.waitText(".bands", "1 object changed")
	c.owner.wantData(t, id, `{"address":{"city":"Ulm","zip":"53111"},"cost":5,"status":"open"}`)

	p.visit("/objects/" + id)
	p.click("Edit")
	p.fill("Status", "closed")
	p.submit()
	c.owner.wantData(t, id, `{"address":{"city":"Ulm","zip":"53111"},"cost":5,"status":"closed"}`)
}

func testBulkCascadeWarning(t *testing.T, p *page, c crew) {
	t.Helper()
	c.root.mustShell(t, `weir contract set shelf_item --schema '{}' --references '[{"path":"data.shelf","type":"shelf","on_delete":"cascade"}]'`)
	shelf := c.owner.create(t, "/v1/objects", object{"type": "shelf", "data": object{"name": "Top"}})
	c.owner.create(t, "/v1/objects", object{"type": "shelf_item", "data": object{"shelf": shelf}})
	p.signInWithKey(c.owner, "/objects?type=shelf")
	p.click("Select all shown")
	p.clickOn(".bulk button", "Delete")
	p.waitText("dialog .warning", "shelf_item")
	p.clickOn("dialog button", "Delete 1 object")
	p.clickOn(".bands button", "Undo")
	p.waitText(".bands", "Undone: the changes to 2 objects")
}

// shiftClick clicks on an element with the Shift key held.
func (p *page) shiftClick(selector string) {
	p.t.Helper()
	center := eval[[]float64](p, `((e) => (e.scrollIntoView({block: "center"}), ((r) => [r.x + r.width / 2, r.y + r.height / 2])(e.getBoundingClientRect())))(document.querySelector($1))`, selector)
	do(p, chromedp.MouseClickXY(center[0], center[1], chromedp.ButtonModifiers(kb.ModifierShift)))
}
