//go:build e2e

package browser_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// proposer is an agent with its branch.
type proposer struct {
	user
	branch string
}

func newProposer(t *testing.T, of user) proposer {
	t.Helper()
	created := of.must(t, "POST", "/v1/agents", object{"name": "Tidy", "branch": true})
	agent := of
	agent.id, agent.key = created["id"].(string), created["token"].(string)
	return proposer{agent, created["environment_id"].(string)}
}

func (u user) ticket(t *testing.T, data object) string {
	t.Helper()
	return u.create(t, "/v1/objects", object{"type": "ticket", "data": data})
}

func (u user) patchObject(t *testing.T, id string, patch object) {
	t.Helper()
	u.must(t, "POST", "/v1/batch", object{"operations": []object{{"op": "object.patch", "input": object{"id": id, "patch": patch}}}})
}

// wantData compares the data of an object with JSON whose members are sorted.
func (u user) wantData(t *testing.T, id, want string) {
	t.Helper()
	if got, err := json.Marshal(u.must(t, "GET", "/v1/objects/"+id, nil)["data"]); err != nil || string(got) != want {
		t.Errorf("the data is %s, want %s (error: %v)", got, want, err)
	}
}

// proposal returns the selector of the change of an object.
func proposal(id string) string { return `.proposal[data-id="` + id + `"]` }

func TestBranches(t *testing.T) {
	t.Parallel()
	s := newStore(t, 1)
	for name, run := range map[string]func(*testing.T, *store, user, proposer){
		"merge and rollback": testMergeAndRollback, "outdated review": testOutdatedReview, "values": testBranchValues,
		"hidden changes": testHiddenChanges, "many drafts": testManyDrafts, "large drafts": testLargeDrafts, "cascade": testProposedCascade, "forms": testBranchForms,
		"requests": testRequestsInAReview,
	} {
		t.Run(name, func(t *testing.T) {
			ann := s.newUser(t, "Ann "+strings.ToUpper(name[:1])+name[1:])
			run(t, s, ann, newProposer(t, ann))
		})
	}
}

func testMergeAndRollback(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	scope := ann.create(t, "/v1/scopes", object{"name": "Support"})
	printer := ann.ticket(t, object{"title": "Printer", "status": "open", "address": object{"city": "Bonn", "zip": "53111"}})
	spam, later := ann.ticket(t, object{"title": "Spam"}), ann.ticket(t, object{"title": "Later"})
	tidy.patchObject(t, printer, object{"status": "closed", "address": object{"city": "Köln"}})
	ann.patchObject(t, printer, object{"status": "waiting", "seen": true})
	tidy.must(t, "DELETE", "/v1/objects/"+spam, nil)
	tidy.patchObject(t, later, object{"status": "closed"})
	summary := tidy.ticket(t, object{"title": "Summary"})
	ann.put(t, summary, "report.txt", "", "")

	p := newPage(t, s)
	p.signInWithKey(ann, "/")
	p.click("Tidy")
	p.waitText(proposal(printer), "Tidy for Ann")
	p.waitText(proposal(printer), "address.city")
	p.waitText(proposal(summary), "report.txt")
	if got := p.texts(proposal(printer) + " .conflicts td"); !slices.Equal(got, []string{"status", `"open"`, `"closed"`, `"waiting"`}) {
		t.Errorf("the conflict is %q", got)
	}
	p.inspect("branch")
	p.resize(1300)
	p.click("Select all shown")
	p.click("Select Later")
	p.click("Merge selected")
	p.waitText("dialog", "Not included: 1 change with conflicts")
	p.press(kb.Escape)
	p.click("Keep the original's values")
	p.click("Merge selected")
	p.fill("Share the new objects into", "Supp")
	p.clickOn("[role=option]", "Support*")
	p.inspect("branch-merge")
	p.resize(1300)
	p.click("Merge 3 changes")
	p.waitText(".bands", "3 changes merged")
	p.waitText(".selection", "0 selected of 1 change")
	p.keepPicture("branch-merged")
	ann.wantData(t, printer, `{"address":{"city":"Köln","zip":"53111"},"seen":true,"status":"waiting","title":"Printer"}`)
	ann.wantData(t, later, `{"title":"Later"}`)
	if shared := ann.items(t, "/v1/objects?scope_id="+scope); len(shared) != 1 || shared[0]["id"] != summary {
		t.Errorf("the scope has %v", shared)
	}

	p.clickOn(".bands button", "Undo")
	p.waitText(".selection", "0 selected of 4 changes")
	ann.wantData(t, spam, `{"title":"Spam"}`)
	p.visit("/objects/" + printer + "?tab=versions")
	p.waitText("main", "merged from Tidy, proposed by Tidy for Ann")
	p.visit("/environments/" + tidy.branch + "?tab=objects")
	p.waitFor(`td a[href$="` + printer + `"]`)
}

func testOutdatedReview(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	first, second := ann.ticket(t, object{"title": "First"}), ann.ticket(t, object{"title": "Second"})
	tidy.patchObject(t, first, object{"n": 1})
	tidy.patchObject(t, second, object{"n": 1})
	p := newPage(t, s)
	p.signInWithKey(ann, "/environments/"+tidy.branch)
	for i, verb := range []string{"Reject", "Merge"} {
		p.click("Select all shown")
		tidy.patchObject(t, second, object{"n": 700 + i})
		p.click(verb + " selected")
		p.click(verb + " 2 changes")
		p.waitText(proposal(second), fmt.Sprint(700+i))
		p.waitText(proposal(second), "Review it again")
		p.waitText(".selection", "1 selected of 2")
		ann.wantData(t, first, `{"title":"First"}`)
	}
	p.keepPicture("branch-outdated")
	p.click("Merge selected")
	p.click("Merge 1 change")
	p.waitText(".selection", "0 selected of 1 change")
	ann.wantData(t, first, `{"n":1,"title":"First"}`)
	ann.wantData(t, second, `{"title":"Second"}`)
}

func testBranchValues(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	var words []string
	for i := range 3000 {
		words = append(words, fmt.Sprint("word", i))
	}
	long := ann.ticket(t, object{"title": hostileName, "body": strings.Join(words, " "), "a.b": 1, "payee": "Acme"})
	words[700], words[1400], words[2900] = "ALPHA", "BRAVO", "CHARLIE"
	tidy.patchObject(t, long, object{"body": strings.Join(words, " "), "a.b": json.Number(longNumber), "payee": "Ac\u200bme", hostileName: hostileName})
	edited, deleted := ann.ticket(t, object{"title": "Edited"}), ann.ticket(t, object{"title": "Deleted"})
	tidy.must(t, "DELETE", "/v1/objects/"+edited, nil)
	ann.patchObject(t, edited, object{"urgent": true})
	tidy.patchObject(t, deleted, object{"n": 1})
	ann.must(t, "DELETE", "/v1/objects/"+deleted, nil)

	p := newPage(t, s)
	p.signInWithKey(ann, "/environments/"+tidy.branch)
	for _, text := range []string{markup, `"a.b"`, longNumber, `Ac\u200bme`} {
		p.waitText(proposal(long), text)
	}
	if got := p.texts("ins mark"); !slices.Equal(got, []string{"ALPHA", "BRAVO", "CHARLIE"}) {
		t.Errorf("the marked changes are %.200q", got)
	}
	p.waitText(proposal(edited)+" .conflicts", "urgent")
	p.waitText(proposal(deleted)+" h2", "Deleted")
	p.inspect("branch-values")
	p.click("Keep the original")
	p.click("Restore it with the draft's changes")
	p.keepPicture("branch-deletions-narrow")
	p.click("Merge selected")
	p.click("Merge 2 changes")
	p.waitText(".bands", "2 changes merged")
	ann.wantData(t, edited, `{"title":"Edited","urgent":true}`)
	ann.wantData(t, deleted, `{"n":1,"title":"Deleted"}`)
}

func testHiddenChanges(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	bob, scope := s.newUser(t, "Bob Tanaka"), ann.create(t, "/v1/scopes", object{"name": "Cards"})
	card := ann.ticket(t, object{"title": "Card", "number": "4111"})
	ann.create(t, "/v1/scopes/"+scope+"/projections", object{"object_id": card, "level": "write"})
	tidy.patchObject(t, card, object{"number": "5500"})
	rule := s.root.create(t, "/v1/rules", object{"name": "Hide numbers", "rule_type": "redaction", "effect": "deny", "conditions": object{
		"object_type": "ticket", "redactions": object{"number": object{}},
	}})
	s.root.create(t, "/v1/rules/"+rule+"/bindings", object{"target_type": "principal", "target_id": bob.id})
	for _, id := range []string{scope, "scp" + tidy.branch[3:]} {
		ann.create(t, "/v1/scopes/"+id+"/members", object{"principal_id": bob.id, "role": "admin"})
	}
	for _, offer := range bob.items(t, "/v1/offers") {
		bob.must(t, "POST", fmt.Sprint("/v1/offers/", offer["id"], "/accept"), object{})
	}

	p := newPage(t, s)
	p.signInWithKey(bob, "/environments/"+tidy.branch)
	p.waitText(proposal(card), "you can only reject it")
	p.keepPicture("branch-hidden")
	p.click("Select Card")
	p.click("Merge selected")
	p.waitText("dialog", "Not included: 1 change with hidden parts")
	p.press(kb.Escape)
	p.click("Reject selected")
	p.click("Reject 1 change")
	p.waitText("main", "This branch has no changes")
	ann.wantData(t, card, `{"number":"4111","title":"Card"}`)
}

// testManyDrafts uses only the keyboard for the review.
func testManyDrafts(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	for i := range 10 {
		var items, patches []object
		for j := range 100 {
			items = append(items, object{"type": "ticket", "data": object{"title": fmt.Sprint("Ticket ", 100*i+j), "status": "open"}})
		}
		for _, item := range ann.must(t, "POST", "/v1/objects/bulk", object{"items": items})["items"].([]any) {
			patches = append(patches, object{"op": "object.patch", "input": object{"id": item.(object)["id"], "patch": object{"status": "closed"}}})
		}
		tidy.must(t, "POST", "/v1/batch", object{"operations": patches})
	}
	closed := func() any { return ann.must(t, "GET", "/v1/objects/count?filter=data.status%3D'closed'", nil)["count"] }

	p := newPage(t, s)
	p.signInWithKey(ann, "/environments/"+tidy.branch)
	p.waitText(".selection", "50 changes shown; more follow")
	eval[bool](p, `!document.querySelector(".selection input").focus()`)
	p.press(kb.End + kb.Tab + kb.Enter)
	p.waitText(".selection", "0 selected of 1\u2009000 changes")
	p.press(kb.Home + " " + kb.ArrowDown + kb.ArrowDown + " ")
	p.waitText(".selection", "999 selected")
	p.press(kb.Home + kb.Tab + kb.Enter)
	p.waitText("dialog", "This takes 2 steps")
	p.waitFor("dialog .primary:focus")
	p.press(kb.Enter)
	p.waitText(".bands", "999 changes merged")
	p.waitText(".proposals", "Ticket 1")
	if got := closed(); got != 999.0 {
		t.Errorf("%v tickets are closed after the merge", got)
	}
	p.clickOn(".bands button", "Undo")
	p.clickOn("dialog button", "Close")
	p.clickOn(".bands button", "Undo")
	p.clickOn("dialog button", "Undo")
	p.waitText(".bands", "Undone: the changes to")
	if got := closed(); got != 0.0 {
		t.Errorf("%v tickets are closed after the rollback", got)
	}
}

// testLargeDrafts stops a merge at its second step.
func testLargeDrafts(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	var ids []string
	for i := range 10 {
		ids = append(ids, ann.ticket(t, object{"title": fmt.Sprint("Large ", i), "body": strings.Repeat("x", 250<<10)}))
		tidy.patchObject(t, ids[i], object{"n": 1})
	}
	p := newPage(t, s)
	p.signInWithKey(ann, "/environments/"+tidy.branch)
	p.click("Select all shown")
	ann.patchObject(t, ids[9], object{"n": 2})
	p.click("Merge selected")
	p.waitText("dialog", "This takes 2 steps")
	p.click("Merge 10 changes")
	p.waitText(".review", "Only 8 of 10 were merged")
	p.waitText(".bands", "8 changes merged")
	p.waitText(".selection", "1 selected of 2 changes · 1 with conflicts")
	p.keepPicture("branch-partly-merged")
}

func testProposedCascade(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	s.root.must(t, "PUT", "/v1/contracts/footnote", object{"schema": object{}, "references": []object{{"path": "data.article", "type": "article", "on_delete": "cascade"}}})
	article := ann.create(t, "/v1/objects", object{"type": "article", "data": object{"title": "Article"}})
	ann.create(t, "/v1/objects", object{"type": "footnote", "data": object{"article": article}})
	tidy.must(t, "DELETE", "/v1/objects/"+article, nil)
	p := newPage(t, s)
	p.signInWithKey(ann, "/environments/"+tidy.branch)
	p.waitText(proposal(article), "also deletes the objects that refer to it")
	p.click("Select Article")
	p.click("Merge selected")
	p.waitText("dialog", "also deletes")
}

func testRequestsInAReview(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	scope := ann.create(t, "/v1/scopes", object{"name": "Desk"})
	tidy.ticket(t, object{"title": "Alone"})
	items := []object{
		{"type": "ticket", "data": object{"title": "Debit"}, "reason": "Refund"},
		{"type": "ticket", "data": object{"title": "Credit"}, "reason": "Refund"},
	}
	tidy.must(t, "POST", "/v1/objects/bulk", object{"items": items, "scope_id": scope})

	p := newPage(t, s)
	p.signInWithKey(ann, "/environments/"+tidy.branch)
	p.waitText(".proposals", "Reason: Refund")
	p.waitText(".proposals", "shares it into Desk at the level read")
	p.inspect("branch-requests")
	p.resize(1300)

	p.click("Select Debit")
	p.click("Merge selected")
	p.waitText("dialog", "leaves out a part of 1 command")
	p.press(kb.Escape)

	p.clickOn(".request button", "Select these")
	p.waitText(".selection", "2 selected of 3 changes")
	p.click("Merge selected")
	p.waitText("dialog", "belong to the users who proposed them")
	p.click("Merge 2 changes")
	p.waitText(".bands", "2 changes merged")
	if shared := ann.items(t, "/v1/objects?scope_id="+scope); len(shared) != 2 {
		t.Errorf("the scope has %v, want 2 objects", shared)
	}
}

func testBranchForms(t *testing.T, s *store, ann user, tidy proposer) {
	t.Helper()
	p := newPage(t, s)
	p.signInWithKey(ann, "/environments")
	p.click("New branch")
	p.fill("Name", "Cleanup")
	p.clickOn("dialog button", "New branch")
	p.waitText("main", "This branch has no changes")
	p.visit("/principals/" + tidy.id)
	p.waitFor(`main a[href$="` + tidy.branch + `"]`)
	p.visit("/agents")
	p.click("New agent")
	p.clickOn("dialog select", "Branch")
}
