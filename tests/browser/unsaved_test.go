//go:build e2e

package browser_test

import (
	"testing"

	"github.com/chromedp/chromedp/kb"
)

const question = "dialog.question[open]"

// keepEditing answers the question about unsaved input, and checks that a field still has its value.
func (p *page) keepEditing(selector, want string) {
	p.t.Helper()
	p.click("Keep editing")
	p.waitGone(question)
	if got := p.value(selector); got != want {
		p.t.Fatalf("the field contains %q, want %q", got, want)
	}
}

func TestDialogAsksBeforeItDropsInput(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.newUser(t, "Dora Quist"), "/account")
	p.clickOn("#screens a", "Scopes")
	const name = "dialog[open] [data-member=name] input"

	p.click("New scope")
	p.fill("Name", "x")
	p.press(kb.Backspace + kb.Escape) // it is as before
	p.waitGone("dialog")

	p.click("New scope")
	p.fill("Name", "Garden")
	for range 5 { // Chromium lets only one Escape be prevented by the event cancel
		p.press(kb.Escape)
	}
	p.keepEditing(name, "Garden")
	p.click("Close")
	p.keepEditing(name, "Garden")
	p.back()
	p.keepEditing(name, "Garden")
	if p.location() != "/scopes" {
		t.Errorf("the location is %s", p.location())
	}
	p.back()
	p.click("Discard")
	p.waitText("h1", "Your account")
	p.waitGone("dialog")

	p.clickOn("#screens a", "Scopes")
	p.click("New scope")
	p.fill("Name", "Garden")
	p.submit()
	p.back()
	p.waitText("h1", "Scopes")
}

func TestScreenAsksBeforeItDropsInput(t *testing.T) {
	t.Parallel()
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signIn(w.newUser(t, "Piet Kamp"), "/run/scope.create")
	const name = "[data-member=name] input"
	p.fill("Name", "Garden")
	p.clickOn("#screens a", "Scopes")
	p.keepEditing(name, "Garden")
	p.press("k", kb.ModifierCtrl)
	p.press("your account" + kb.Enter)
	p.keepEditing(name, "Garden")
	p.open("/run/scope.create")
	if n := p.log.warnings.Load(); n != 1 {
		t.Errorf("the browser has asked %d times before a reload", n)
	}

	p.fill("Name", "Garden")
	p.clickOn("#screens a", "Scopes")
	p.click("Discard")
	p.waitText("h1", "Scopes")
	p.back()
	p.fill("Name", "Garden")
	p.press(kb.Enter)
	p.waitText(".verdict", "Done")
	p.open("/account")
	if n := p.log.warnings.Load(); n != 1 {
		t.Error("the browser has asked after a success")
	}
}
