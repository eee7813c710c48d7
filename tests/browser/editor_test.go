//go:build e2e

package browser_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/chromedp/chromedp/kb"
)

// setInput gives a value to the select or date input that a selector matches.
func (p *page) setInput(selector, value string) {
	p.t.Helper()
	p.waitFor(selector)
	eval[bool](p, `[document.querySelector($1)].every((e) => (e.value = $2, e.dispatchEvent(new Event("input", { bubbles: true }))))`, selector, value)
}

// member returns the selector of the input for a path.
func member(path string) string {
	return fmt.Sprintf("dialog [data-path=%q] > :is(input, select, textarea)", path)
}

// wantStored checks the stored text of an object's data.
func (u user) wantStored(t *testing.T, id, data string) {
	t.Helper()
	if got := u.mustShell(t, `curl -sS -H "Authorization: Bearer $WEIR_TOKEN" "$WEIR_SERVER/v1/objects/$1"`, id); !strings.Contains(got, `"data":`+data) {
		t.Fatalf("the object is %s, want the data %s", got, data)
	}
}

const repairSchema = `{"$defs": {"place": {"type": "object", "properties": {"street": {"type": "string"}, "city": {"type": "string"}}}},
	"required": ["title"],
	"allOf": [{"properties": {"title": {"type": "string", "minLength": 3, "description": "What is broken."}, "7": {"type": "boolean", "title": "Urgent"}}}],
	"properties": {"state": {"enum": ["open", "done"], "default": "open"}, "due": {"anyOf": [{"type": "string", "format": "date"}, {"type": "null"}]},
		"seen_at": {"type": "string", "format": "date-time"}, "cost": {"type": "number"}, "client": {"type": "string"},
		"tags": {"type": "array", "items": {"type": "string"}}, "place": {"$ref": "#/$defs/place"}}}`

func TestFormHasTheFieldsOfTheContract(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Faye Norden")
	w.root.must(t, "PUT", "/v1/contracts/repair", object{"schema": json.RawMessage(repairSchema), "references": []object{{"path": "data.client", "type": "client"}}})
	client := u.create(t, "/v1/objects", object{"type": "client", "data": object{"name": "Globex"}})
	u.create(t, "/v1/objects", object{"type": "supplier", "data": object{"name": "Globex Parts"}})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/objects?type=repair")
	p.click("New object")
	p.waitFor("dialog .member")
	if got := strings.Join(p.texts("dialog .member label"), ", "); got != "Title, Urgent, State, Due, Seen at, Cost, Client, Tags, Place, Street, City" {
		t.Errorf("the fields are %s", got)
	}
	p.fill("Title", "Up")
	p.fill("Cost", "1,5")
	p.clickOn("dialog .primary", "")
	p.waitText(`[data-path="data.cost"] .message`, "Must be a number")
	p.fill("Cost", "9007199254740993.10")
	p.clickOn("dialog .primary", "")
	p.waitText(`[data-path="data.title"] .message`, "at least 3")
	p.fill("Title", "Lift")
	p.setInput(member("data.`7`"), "true")
	p.setInput(`[data-path="data.due"] .without`, "null")
	p.fill("Client", "Glob")
	p.waitText("[role=option]", "Globex")
	if p.has("[role=option] + [role=option]") {
		t.Errorf("the picker offers %q", p.texts("[role=option]"))
	}
	p.clickOn("[role=option] bdi", "Globex")
	p.click("Add an item to Tags")
	p.press("a, b")
	p.fill("City", "Oslo")
	p.inspect("dialog-fields")
	p.resize(1300)

	p.clickOn("dialog button", "JSON")
	p.clickOn("dialog button", "Fields")
	p.submit()
	id := u.items(t, "/v1/objects?type=repair")[0]["id"].(string)
	u.wantStored(t, id, `{"7":true,"client":"`+client+`","cost":9007199254740993.10,"due":null,"place":{"city":"Oslo"},"state":"open","tags":["a, b"],"title":"Lift"}`)

	p.visit("/objects/" + id)
	p.waitText(".fields", "9007199254740993.10")
	p.waitText(".fields a", "Globex")
	p.inspect("object-fields")
	p.click("JSON")
	p.waitText("pre", client)
}

func TestEditingChangesOnlyTheTouchedFields(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Otto Lind")
	const kept = `"__proto__":{"constructor":1.10},"a.b":"x\r\ny","at":"2027-03-01T10:00:00.123456+05:30","blank":"","list":[1,null,"z"],"none":null,`
	id := u.create(t, "/v1/objects", object{"type": "sample", "data": json.RawMessage(`{` + kept + `"old":1,"text":"Words","title":"First"}`)})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/objects/"+id)
	p.click("Edit")
	p.click("Save")
	p.waitText("dialog [role=alert]", "Nothing was changed")
	p.click("Remove Old")
	p.press(kb.Escape)
	p.click("Keep editing")
	p.fill("Text", "")
	p.fill("Title", "Second")
	p.clickOn(`[aria-label=Fields] > .adder button`, "Add field")
	p.press("title" + kb.Enter)
	p.waitText(".adder .message", "This field exists")
	p.fill("Name of the new field", "weight")
	p.setInput(`[aria-label=Fields] > .adder select`, "number")
	p.click("Add")
	p.press("2.50")
	p.submit()
	u.wantStored(t, id, `{`+kept+`"text":"","title":"Second","weight":2.50}`)

	p.click("Edit")
	p.clickOn("dialog button", "JSON")
	p.fill("Data", "{\"lines\": [{\"price\": 1,\n \"pr\\u0069ce\": 2}]}")
	p.clickOn("dialog button", "Fields")
	p.waitText("[data-member=data] .message", `Has the name "price" twice in /lines/0 (line 2, column 2)`)
}

func TestEditingKeepsHiddenAndProtectedFields(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	owner, editor := w.newUser(t, "Hana Vik"), w.newUser(t, "Rolf Egg")
	scope := owner.create(t, "/v1/scopes", object{"name": "Patients"})
	owner.create(t, "/v1/scopes/"+scope+"/members", object{"principal_id": editor.id, "role": "editor"})
	id := owner.create(t, "/v1/objects", object{
		"type": "patient", "scope_id": scope, "level": "write",
		"data": object{"title": "Case", "state": "new", "pin": 1234, "home": object{"zip": "0150", "city": "Oslo"}},
	})
	for kind, conditions := range map[string]object{
		"redaction": {"redactions": object{"pin": object{"strategy": "omit"}, "home.zip": object{}}},
		"access":    {"paths": []string{"state"}},
	} {
		rule := w.root.create(t, "/v1/rules", object{"name": "Patients: " + kind, "rule_type": kind, "effect": "deny", "conditions": conditions})
		w.root.create(t, "/v1/rules/"+rule+"/bindings", object{"target_type": "object_type", "target_id": "patient"})
	}
	p := newPage(t, w.store)
	p.signInWithKey(editor, "/objects/"+id)
	p.click("Edit")
	p.waitFor(member("data.home.zip") + ":disabled")
	p.fill("City", "Bergen")
	p.fill("State", "closed")
	p.click("Save")
	p.waitText(`[data-path="data.state"] .message`, "protected")
	p.fill("State", "new")
	p.submit()
	owner.wantStored(t, id, `{"home":{"city":"Bergen","zip":"0150"},"pin":1234,"state":"new","title":"Case"}`)
}

func TestRefusedPasswordShowsItsReasons(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Wim Roos")
	p := newPage(t, w.store)
	p.signIn(u, "/account")
	// A node of an earlier release has the rules only in reasons.
	p.commands(func(w http.ResponseWriter, _ *http.Request, _ http.Handler) {
		respond(w, http.StatusUnprocessableEntity, object{
			"code": "password-policy", "detail": "the password is too easy to guess; see reasons",
			"reasons": []string{"min_length", "missing_digit"},
		})
	})
	p.click("Change password")
	p.fill("Current password", u.password)
	p.fill("New password", "Short one")
	p.clickOn("dialog .primary", "")
	p.waitText("dialog [role=alert]", "too easy to guess: it is too short; it has no digit.")
	p.clickOn("dialog .primary", "")
	p.waitText("dialog [role=alert]", "must have at least 12 characters and contain a digit.")
}

func TestNewObjectLandsInItsView(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	u := w.newUser(t, "Nils Brook")
	scope := u.create(t, "/v1/scopes", object{"name": "Shed"})
	branch := u.create(t, "/v1/environments", object{"name": "spring", "branch": true})
	u.create(t, "/v1/objects", object{"type": "tool", "data": object{"title": "Rake", "stock": 1}})
	p := newPage(t, w.store)
	p.signInWithKey(u, "/account")
	for title, view := range map[string]string{"Spade": "scope_id=" + scope, "Hoe": "environment_id=" + branch} {
		p.visit("/objects?type=tool&" + view)
		p.click("New object")
		p.fill("Title", title) // the fields come from the first tool
		p.fill("Stock", "2")
		p.submit()
	}
	for path, want := range map[string]int{"/v1/objects?type=tool": 2, "/v1/objects?scope_id=" + scope: 1, "/v1/environments/" + branch + "/diff": 1} {
		if got := len(u.items(t, path)); got != want {
			t.Errorf("%s has %d items, want %d", path, got, want)
		}
	}
}
