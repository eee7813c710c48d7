//go:build e2e

package browser_test

import (
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp/kb"
)

// hasFocus reports whether the focused element matches the selector $1, and its text starts with $2.
const hasFocus = `document.activeElement.matches($1) && (document.activeElement.labels?.[0] ?? document.activeElement).textContent.startsWith($2)`

// tabTo presses Tab until an element has the focus.
func (p *page) tabTo(selector, text string) {
	p.t.Helper()
	for range 90 {
		p.press(kb.Tab)
		if eval[bool](p, hasFocus, selector, text) {
			return
		}
	}
	p.t.Fatalf("Tab does not reach %s %q", selector, text)
}

// pressOnce sends a key and its text in one event, so that the page can prevent the input. press sends two.
func (p *page) pressOnce(key, text string) {
	p.t.Helper()
	devtools(p, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyDown", Key: key, Text: text})
	devtools(p, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: "keyUp", Key: key})
}

func TestKeyboard(t *testing.T) {
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signIn(w.member, "/")
	p.wait(hasFocus, "h1", "Home")

	p.press("k", kb.ModifierCtrl)
	p.press("invoice 47" + kb.Enter)
	p.wait(hasFocus, "h1", "Invoice 4711")
	p.tabTo(".tabs a", "Versions")
	p.press(kb.Enter)
	p.waitText("del", `"sent"`)
	p.settle()
	p.tabTo("select", "From")
	p.press(kb.ArrowUp)
	p.waitText("del", `"draft"`)
	p.waitText("ins", `"paid"`)
	p.press(kb.Escape)

	for _, screen := range [][2]string{{"s", "Scopes"}, {"a", "Access"}, {"u", "Audit"}, {"c", "Cluster"}, {"o", "Objects"}} {
		p.press("g" + screen[0])
		p.wait(hasFocus, "h1", screen[1])
	}
	p.settle()
	rows := p.texts("a.opens")
	for _, move := range []struct {
		key string
		row int
	}{{"j", 0}, {"j", 1}, {"k", 0}, {kb.ArrowDown, 1}, {kb.ArrowUp, 0}} {
		p.press(move.key)
		p.wait(hasFocus, "a.opens", rows[move.row])
	}
	for name, open := range map[string]func(){
		"Keys": func() { p.press("?") }, "Show an earlier moment": func() { p.press("t") }, "Find": func() { p.press("k", kb.ModifierCtrl) },
	} {
		open()
		p.waitText("dialog[open] h2", name)
		p.settle()
		p.inspect("dialog-" + name[:4])
		p.resize(1300)
		p.press(kb.Escape)
		p.waitGone("dialog")
		p.wait(hasFocus, "a.opens", rows[0])
	}

	p.pressOnce("/", "/")
	p.wait(hasFocus, "input", "Search")
	p.press("budget") // it contains the shortcuts g and t
	p.wait(`document.querySelectorAll("a.opens").length === 1`)
	p.press(kb.Escape + "j" + kb.Enter)
	p.wait(hasFocus, "h1", "Budget 2027")

	p.press("?")
	p.press(" " + kb.Escape) // the check box has the focus
	p.waitGone("dialog")
	p.press("t")
	if p.has("dialog") {
		t.Error("single letters still work after they were switched off")
	}

	p.tabTo("button.account", "")
	p.press(kb.Enter)
	p.tabTo("button", "Sign out")
	p.press(kb.Enter)
	p.waitText("h1", "Sign in to Weir")
}
