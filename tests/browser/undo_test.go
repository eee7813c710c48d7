//go:build e2e

package browser_test

import (
	"flag"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"
)

var undoObjects = flag.Int("undo-objects", 600, "imported objects that the console rolls back, in steps of 500")

// crew is an organization with its owner, and two members who edit the scope Support.
type crew struct {
	root, owner, ann, bob user
	org, scope            string
}

func newCrew(t *testing.T, s *store) crew {
	t.Helper()
	c := crew{root: s.root, owner: s.newUser(t, "Olga Berg"), ann: s.newUser(t, "Ann Roth"), bob: s.newUser(t, "Bob Lund")}
	c.org = c.owner.must(t, "POST", "/v1/orgs", object{"name": "Helpdesk", "owns_objects": true})["org"].(object)["id"].(string)
	c.scope = c.owner.create(t, "/v1/scopes", object{"name": "Support", "parent_id": c.org})
	for _, u := range []user{c.ann, c.bob} {
		c.owner.must(t, "POST", "/v1/orgs/"+c.org+"/members", object{"usr_id": u.id, "role": "member"})
		u.acceptOffers(t)
		c.owner.create(t, "/v1/scopes/"+c.scope+"/members", object{"principal_id": u.id, "role": "editor"})
	}
	return c
}

func (u user) acceptOffers(t *testing.T) {
	t.Helper()
	for _, offer := range u.items(t, "/v1/offers") {
		u.must(t, "POST", "/v1/offers/"+offer["id"].(string)+"/accept", object{})
	}
}

// openTickets creates tickets, oldest first. With a scope, its editors can change them.
func (u user) openTickets(t *testing.T, n int, scope string) (ids []string) {
	t.Helper()
	for len(ids) < n {
		var items []object
		for i := len(ids); i < min(n, len(ids)+100); i++ {
			items = append(items, object{"type": "ticket", "data": object{"title": fmt.Sprint("Ticket ", i+1), "status": "open", "note": "call back"}})
		}
		input := object{"items": items}
		if scope != "" {
			input["scope_id"], input["level"] = scope, "write"
		}
		for _, item := range u.must(t, "POST", "/v1/objects/bulk", input)["items"].([]any) {
			ids = append(ids, item.(object)["id"].(string))
		}
	}
	return ids
}

func (u user) wantTickets(t *testing.T, filter string, want float64) {
	t.Helper()
	if got := u.must(t, "GET", "/v1/objects/count?type=ticket&filter="+url.QueryEscape(filter), nil)["count"]; got != want {
		t.Errorf("%v tickets match %s, want %v", got, filter, want)
	}
}

// countClicks starts to count the clicks of the mouse. The result reports an error for too many since its last call.
func (p *page) countClicks() func(task string, limit int) {
	p.t.Helper()
	eval[bool](p, `(window.mouseDowns = 0, addEventListener("mousedown", () => mouseDowns++, true), true)`)
	return func(task string, limit int) {
		p.t.Helper()
		if n := eval[int](p, "[mouseDowns, mouseDowns = 0][0]"); n == 0 || n > limit {
			p.t.Errorf("%s takes %d clicks, want at most %d", task, n, limit)
		}
	}
}

func TestUndo(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	for name, run := range map[string]func(*testing.T, *page, crew){
		"band": testUndoInBand, "own changes": testUndoOwnChanges, "agent": testUndoAgent, "review": testReviewClicks,
		"rollback": testRollbackByOwner, "steps": testRollbackInSteps, "reused ID": testReusedRequestID,
		"during a large request": testChangeDuringLargeRequest, "without the right": testNoUndoWithoutTheRight,
		"by field": testUndoByField,
	} {
		t.Run(name, func(t *testing.T) { run(t, newPage(t, s), newCrew(t, s)) })
	}
}

func testUndoInBand(t *testing.T, p *page, c crew) {
	t.Helper()
	id := c.ann.openTickets(t, 1, c.scope)[0]
	p.signInWithKey(c.bob, "/objects?type=ticket")
	p.click("Select all shown")
	p.setStatus("closed", "Change 1 object")
	p.waitFor(".bands .undo")
	p.inspect("undo-band")
	p.resize(1300)
	p.clickOn(".bands button", "Undo")
	p.waitText(".bands", "Undone: the changes to 1 object")
	c.ann.wantTickets(t, "data.status = 'open'", 1)
	p.clickOn(".bands button", "Redo")
	p.waitText(".bands", "Redone")
	c.ann.wantTickets(t, "data.status = 'closed'", 1)

	c.ann.patchObject(t, id, object{"status": "waiting"})
	p.clickOn(".bands button", "Undo")
	p.waitText("dialog", "Nothing can be undone")
	p.waitText("dialog tbody", "Ticket 1\tChanged again later: /data/status")
	c.ann.wantTickets(t, "data.status = 'waiting'", 1)
}

func testUndoByField(t *testing.T, p *page, c crew) {
	t.Helper()
	id := c.ann.openTickets(t, 1, c.scope)[0]
	c.ann.patchObject(t, id, object{"status": "closed"})
	c.ann.patchObject(t, id, object{"title": "Renamed"})
	c.bob.patchObject(t, id, object{"note": "called"})
	const list = `table[aria-label="Your changes"] `
	p.signInWithKey(c.ann, "/")
	p.clickOn(list+"tr:nth-child(2) button", "")
	p.waitText("dialog", "changed Renamed")
	p.waitText("dialog .line", "--mode fields")
	p.clickOn("dialog button", "Undo")
	p.waitText(list+"tr:nth-child(2)", "undone")
	p.settle()
	if p.has(list + "tr:first-child .tag") {
		t.Error("the later change is marked as undone")
	}
	c.ann.wantTickets(t, "data.status = 'open' AND data.title = 'Renamed' AND data.note = 'called'", 1)

	p.visit("/objects/" + id + "?tab=history")
	p.clickOn("tbody tr:nth-child(3) .undo-cell button:last-child", "")
	p.waitText("dialog ins", `"Ticket 1"`)
	p.waitText("dialog", "later ones stay")
	p.inspect("rollback-by-field")
	p.resize(1300)
	p.submit()
	c.ann.wantTickets(t, "data.status = 'open' AND data.title = 'Ticket 1' AND data.note = 'called'", 1)
}

func testUndoOwnChanges(t *testing.T, p *page, c crew) {
	t.Helper()
	c.ann.create(t, "/v1/scopes", object{"name": "Earlier"})
	ids := c.ann.openTickets(t, 100, c.scope)
	c.ann.mustShell(t, `weir object patch "$1" --patch '{"status":"closed"}'`, ids[0])
	c.bob.patchObject(t, ids[1], object{"status": "waiting"})
	const list = `table[aria-label="Your changes"] `
	p.signInWithKey(c.ann, "/")
	p.waitText(list+"tr:nth-child(2)", "and 199 more changes")
	p.waitText(list, "created the scope Earlier")

	p.clickOn(list+"tr:first-child button", "")
	p.waitText("dialog", "changed Ticket 1") // the ID in its place needs another line, which moves the button
	p.clickOn("dialog button", "Undo")
	p.waitText(list+"tr:first-child", "undone")

	p.clickOn(list+"tr:nth-child(2) button", "")
	p.waitText("dialog [aria-label=Kept]", "Ticket 2")
	p.waitText("dialog", "Nothing can be undone")
	p.inspect("undo-conflict")
	p.resize(1300)
	p.click("Allow to undo a part of a command")
	p.click("Undo the rest")
	p.waitText(".bands .warning", "Kept: 1 record")
	p.waitText(list+"tr:nth-child(2)", "partly undone")
	p.inspect("home-changes")
	p.resize(1300)
	c.ann.wantTickets(t, "data.status = 'waiting'", 1)
	c.ann.wantTickets(t, "data.status = 'open'", 0)

	p.visit("/audit?target_id=" + ids[0])
	p.waitText("tbody .undo-cell", "undone")
	p.inspect("audit-undo")
}

func testChangeDuringLargeRequest(t *testing.T, p *page, c crew) {
	t.Helper()
	const create = `curl -fsS -H "Authorization: Bearer $WEIR_TOKEN" -H "X-Request-Id: $1" --json "$2" "$WEIR_SERVER/v1/objects/bulk"`
	items := `{"items":[` + strings.Repeat(`{"type":"ticket","data":{}},`, 39) + `{"type":"ticket","data":{}}]}`
	c.ann.mustShell(t, create, c.scope, items)
	c.ann.create(t, "/v1/scopes", object{"name": "Meanwhile"})
	c.ann.mustShell(t, create, c.scope, items)
	p.signInWithKey(c.ann, "/audit?view=mine")
	p.waitText(".changes tr:nth-child(1) td", "and 79 more changes")
	p.waitText(".changes tr:nth-child(2)", "created the scope Meanwhile")
}

func testNoUndoWithoutTheRight(t *testing.T, p *page, c crew) {
	t.Helper()
	id := c.ann.openTickets(t, 1, c.scope)[0]
	c.bob.patchObject(t, id, object{"status": "closed"})
	c.ann.mustShell(t, `weir scope project "$1" --object-id "$2" --level read`, c.scope, id)
	p.signInWithKey(c.bob, "/audit?view=mine")
	p.waitText(".changes tbody tr:first-child", "Ticket 1")
	p.settle()
	if p.has(".changes tbody tr:first-child button") {
		t.Error("a reader is offered an Undo")
	}
}

func testUndoAgent(t *testing.T, p *page, c crew) {
	t.Helper()
	ids := c.ann.openTickets(t, 3, c.scope)
	created := c.bob.must(t, "POST", "/v1/agents", object{"name": "Tidy"})
	tidy := c.bob
	tidy.id, tidy.key = created["id"].(string), created["token"].(string)
	for _, id := range ids {
		tidy.patchObject(t, id, object{"status": "closed"})
	}
	c.ann.patchObject(t, ids[0], object{"status": "waiting"})
	p.signInWithKey(c.bob, "/principals/"+tidy.id)
	p.clickOn(".changes tr:first-child button", "")
	p.clickOn("dialog button", "Undo")
	p.waitText(".changes tr:first-child", "undone")
	c.ann.wantTickets(t, "data.status = 'closed'", 1)
	p.inspect("agent-changes")
	p.resize(1300)
	p.click("Undo its changes")
	p.waitText("dialog [aria-label=Kept]", "Ticket 1")
	p.inspect("agent-undo")
	p.resize(1300)
	p.click("Undo the rest")
	p.waitText(".bands .warning", "Kept: 1 record")
	c.ann.wantTickets(t, "data.status = 'open'", 2)
	p.click("Undo its changes")
	p.waitText("dialog", "Nothing can be undone")
}

func testReviewClicks(t *testing.T, p *page, c crew) {
	t.Helper()
	tidy := newProposer(t, c.owner)
	for _, id := range c.owner.openTickets(t, 3, "") {
		tidy.patchObject(t, id, object{"status": "closed"})
	}
	p.signInWithKey(c.owner, "/")
	took := p.countClicks()
	p.clickOn("[aria-label=Branches] a", "Tidy")
	p.click("Merge all shown")
	p.click("Merge 3 changes")
	p.waitText(".bands", "3 changes merged")
	took("the merge of a branch", 3)
	c.owner.wantTickets(t, "data.status = 'closed'", 3)
}

// The command line that the preview shows has the same effect as its button.
func testRollbackByOwner(t *testing.T, p *page, c crew) {
	t.Helper()
	ids := c.ann.openTickets(t, 2, c.scope)
	p.signInWithKey(c.owner, "/")
	for i, id := range ids {
		c.ann.patchObject(t, id, object{"status": "closed"})
		p.visit("/objects/" + id + "?tab=history")
		p.click("Roll back*")
		p.fill("Reason", "it's wrong")
		line := p.text("dialog .line code")
		if !strings.Contains(line, "--content-only ") || !strings.Contains(line, "--reason") {
			t.Errorf("the command is %s", line)
		}
		if i == 0 {
			c.owner.mustShell(t, line)
			p.clickOn("dialog button", "Close")
			p.click("Discard")
		} else {
			p.submit()
		}
		c.ann.wantTickets(t, "data.status = 'closed'", 0)
	}
}

func testRollbackInSteps(t *testing.T, p *page, c crew) {
	t.Helper()
	c.ann.mustShell(t, `{ echo title,status; seq -f 'Ticket %g,open' "$1"; } > "$2/tickets.csv" && weir import "$2/tickets.csv" --type ticket`,
		fmt.Sprint(*undoObjects), t.TempDir())
	p.signInWithKey(c.ann, "/objects/"+c.ann.items(t, "/v1/objects?limit=1")[0]["id"].(string)+"?tab=history")
	p.click("Roll back*")
	began := time.Now()
	p.click("Also undo the rest of the same request")
	p.clickOn("dialog button", "Undo")
	previewed := time.Now()
	p.waitText(".bands .ok", "Undone")
	t.Logf("the preview took %v, and the undo %v", previewed.Sub(began), time.Since(previewed))
	c.ann.wantTickets(t, "data.status = 'open'", 0)
	p.visit("/audit?view=mine")
	p.waitText(".changes tr:first-child .tag", "undone")
	if p.has(".changes tr:first-child button") {
		t.Error("the import still has an Undo")
	}
}

func testReusedRequestID(t *testing.T, p *page, c crew) {
	t.Helper()
	ids := c.ann.openTickets(t, 2, c.scope)
	const patch = `curl -fsS -X PATCH -H "Authorization: Bearer $WEIR_TOKEN" -H "X-Request-Id: $2" --json '{"status":"closed"}' "$WEIR_SERVER/v1/objects/$1"`
	c.ann.mustShell(t, patch, ids[0], c.scope)
	c.bob.mustShell(t, patch, ids[1], c.scope)
	p.signInWithKey(c.ann, "/objects/"+ids[0]+"?tab=history")
	p.click("Undo the request*")
	p.waitText("dialog .warning", "has made with the same request ID")
}
