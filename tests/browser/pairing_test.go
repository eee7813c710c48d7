//go:build e2e

package browser_test

import (
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
)

// activate moves the focus to a control with the Tab key, and presses Enter.
func (p *page) activate(selector, text string) {
	p.t.Helper()
	p.settle()
	p.tabTo(selector, text)
	p.press(kb.Enter)
}

// enter types into the field of a dialog, which has the focus or is reached with the Tab key.
func (p *page) enter(label, text string) {
	p.t.Helper()
	p.waitFor("dialog :focus:not(.close)")
	if !eval[bool](p, hasFocus, "input, textarea", label) {
		p.tabTo("input, textarea", label)
	}
	devtools(p, input.InsertText, input.InsertTextParams{Text: text})
}

// find opens the first result of Ctrl K.
func (p *page) find(text, title string) {
	p.t.Helper()
	p.press("k", kb.ModifierCtrl)
	p.press(text + kb.Enter)
	p.wait(hasFocus, "h1", title)
}

// finish checks the open dialog, and submits it with the keyboard.
func (p *page) finish(name string) {
	p.t.Helper()
	p.inspect("dialog-" + name)
	p.resize(1300)
	p.activate("dialog .primary", "")
}

// testKeyboardAlone uses no mouse.
func (g *gallery) testKeyboardAlone(t *testing.T) {
	t.Parallel()
	u, author := g.newUser(t, "Kai Lund"), g.newUser(t, "Wendy Ames")
	p := newPage(t, g.store)
	p.signInWithKey(u, "/")

	p.find("organizations", "Organizations")
	p.activate("button", "New organization")
	p.enter("Name", "Umbrella")
	p.finish("organization")
	p.wait(hasFocus, "h1", "Umbrella")
	p.activate("button", "Invite")
	p.enter("E-mail address", author.email)
	p.finish("invitation")
	p.wait(hasFocus, "button", "Done")
	p.press(kb.Enter)
	p.waitText("tbody", author.email)
	author.must(t, "POST", "/v1/offers/"+author.items(t, "/v1/offers")[0]["id"].(string)+"/accept", nil)

	site := u.create(t, "/v1/scopes", object{"name": "Site", "parent_id": u.items(t, "/v1/scopes")[0]["id"]})
	u.create(t, "/v1/scopes/"+site+"/members", object{"principal_id": author.id, "role": "editor"})
	welcome := u.create(t, "/v1/objects", object{"type": "page", "data": object{"title": "Welcome", "html": "We are open"}})
	pipeline := u.create(t, "/v1/pipelines", object{"name": "Review", "scope_id": site, "stages": []object{{"name": "draft"}, {"name": "final"}}})
	target := u.create(t, "/v1/targets", object{"name": "web", "scope_id": site, "gates": []object{{"name": "release", "count": 1, "role": "admin"}}})
	p.visit("/")
	p.find("welcome", "Welcome")
	p.activate("button", "Share")
	p.enter("Scope", "Site")
	p.waitText("[role=option]", "Site")
	p.pressOnce("Enter", "\r")
	p.wait(`document.querySelector("dialog .line").innerText.includes($1)`, site)
	p.finish("share")
	p.waitDone()

	u.must(t, "POST", "/v1/pipelines/"+pipeline+"/objects/"+welcome, object{"to": "draft"})
	deployment := author.create(t, "/v1/targets/"+target+"/deployments", object{})
	p.find("pipelines", "Pipelines")
	p.activate("a.opens", "Review")
	p.waitText("article ins", "We are open")
	p.activate(`[aria-label="Move Welcome"]`, "")
	p.wait(hasFocus, "button", "Move to final")
	p.press(kb.Enter)
	p.waitText(`[aria-label="Objects at final"]`, "Welcome")
	p.activate("button", "Approve")
	p.enter("To confirm", "Deployment 1")
	p.finish("approval")
	p.waitText("main", "No deployment to a target of this scope waits")
	if got := u.must(t, "GET", "/v1/deployments/"+deployment, nil)["status"]; got != "deploying" {
		t.Errorf("the deployment is %s", got)
	}
	g.pairByKeyboard(t, p)
}

// pairByKeyboard connects the organization Umbrella to the partner, and revokes the connector.
func (g *gallery) pairByKeyboard(t *testing.T, p *page) {
	t.Helper()
	partner := g.partner.newUser(t, "Gus Adler")
	partner.must(t, "POST", "/v1/orgs", object{"name": "Gamma"})
	q := newPage(t, g.partner)
	q.signInWithKey(partner, "/connectors")
	p.find("connectors", "Connectors")
	allowInternal := func(p *page) {
		p.activate("summary", "More options")
		p.tabTo("select", "Allow internal")
		p.press("Y")
	}
	p.activate("button", "Invite a partner")
	p.enter("Send", "page")
	allowInternal(p)
	p.finish("connector")
	invitation := p.text(".secret pre")
	p.press(kb.Enter)
	q.activate("button", "Accept an invitation")
	q.enter("Invitation", invitation)
	allowInternal(q)
	q.finish("accept")
	words := func(p *page) string {
		p.waitText("article", "Compare the six words")
		return strings.Join(p.texts("article strong"), "|")
	}
	if ours, theirs := strings.Split(words(p), "|"), words(q); ours[1]+"|"+ours[0] != theirs || len(strings.Fields(ours[0])) != 6 {
		t.Errorf("the words are %q and %q", ours, theirs)
	}
	for name, p := range map[string]*page{"Gamma": p, "Umbrella": q} {
		p.inspect("connector-pending")
		p.resize(1300)
		p.activate("button", "Approve")
		p.enter("To confirm", name)
		p.press(kb.Enter)
		p.waitGone("article")
	}
	p.waitText("main", "both sides")
	p.activate("button", "More")
	p.activate("button", "Revoke")
	p.enter("To confirm", "Gamma")
	p.press(kb.Enter)
	p.waitText(".sentence", "revoked")
}
