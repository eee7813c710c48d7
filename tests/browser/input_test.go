//go:build e2e

package browser_test

import (
	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
)

// open loads a path below the console, and waits until its content is loaded. A tab loses its API key that way.
func (p *page) open(path string) {
	p.t.Helper()
	p.startLoading(path)
	p.settle()
}

// back presses the browser's back button. The result of a script that calls history.back could be lost with its page.
func (p *page) back() {
	p.t.Helper()
	history := devtools(p, cdppage.GetNavigationHistory, cdp.Empty{})
	devtools(p, cdppage.NavigateToHistoryEntry, cdppage.NavigateToHistoryEntryParams{EntryID: history.Entries[history.CurrentIndex-1].ID})
}

// startLoading loads a path below the console, and waits only until the old page is gone.
func (p *page) startLoading(path string) {
	p.t.Helper()
	eval[bool](p, "window.replaced = true")
	if result := devtools(p, cdppage.Navigate, cdppage.NavigateParams{URL: p.base + path}); result.ErrorText != "" {
		p.t.Fatalf("open %s: %s", path, result.ErrorText)
	}
	p.wait("!window.replaced")
}

// visit shows a path below the console without loading the page, as a link does, and waits for its content.
func (p *page) visit(path string) {
	p.t.Helper()
	eval[bool](p, `(history.pushState(null, "", $1), dispatchEvent(new PopStateEvent("popstate")))`, p.base+path)
	p.settle()
}

// signIn opens a path, signs in with a password, and waits for the screen.
func (p *page) signIn(u user, path string) {
	p.t.Helper()
	p.open(path)
	p.submitPassword(u)
	p.waitSignedIn()
}

// signInWithKey is signIn with an API key. It is faster, but lasts only until the next page load.
func (p *page) signInWithKey(u user, path string) {
	p.t.Helper()
	p.open(path)
	p.submitKey(u)
	p.waitSignedIn()
}

func (p *page) submitPassword(u user) {
	p.t.Helper()
	p.fill("E-mail address", u.email)
	p.fill("Password", u.password)
	p.press(kb.Enter)
}

func (p *page) submitKey(u user) {
	p.t.Helper()
	p.waitFor(".sign-in input")
	if !p.has("input[name=key]") {
		p.click("Use an API key")
	}
	p.fill("API key", u.key)
	p.press(kb.Enter)
}

// waitSignedIn waits until a screen is loaded and no sign-in form is open.
func (p *page) waitSignedIn() {
	p.t.Helper()
	p.wait(`document.querySelector(".shell h1") && !document.querySelector(".sign-in, [aria-busy]")`)
}

// wait waits until an expression is truthy, also across page loads. $1, $2 and so on are the arguments.
func (p *page) wait(expression string, args ...any) {
	p.t.Helper()
	var err error
	if !eventually(func() (holds bool) {
		holds, err = evaluate[bool](p, "Boolean(await ("+expression+"))", args...)
		return holds
	}) {
		p.t.Fatalf("timed out waiting for %s %q (last error: %v)", expression, args, err)
	}
}

// settle waits until the page is loaded and has a heading, and no content is loading.
func (p *page) settle() {
	p.t.Helper()
	p.wait(`document.readyState === "complete" && document.querySelector("h1") && !document.querySelector("[aria-busy]")`)
}

// waitFor waits until an element matches a selector.
func (p *page) waitFor(selector string) {
	p.t.Helper()
	p.wait("document.querySelector($1)", selector)
}

// waitGone waits until no element matches a selector.
func (p *page) waitGone(selector string) {
	p.t.Helper()
	p.wait("!document.querySelector($1)", selector)
}

// waitText waits until an element that matches a selector contains a text.
func (p *page) waitText(selector, text string) {
	p.t.Helper()
	p.wait("[...document.querySelectorAll($1)].some((e) => (e.innerText ?? e.textContent).includes($2))", selector, text)
}

// has reports whether an element matches a selector.
func (p *page) has(selector string) bool {
	p.t.Helper()
	return eval[bool](p, "document.querySelector($1) !== null", selector)
}

// text waits for an element that matches a selector, and returns its text.
func (p *page) text(selector string) string {
	p.t.Helper()
	p.waitFor(selector)
	return p.texts(selector)[0]
}

// texts returns the texts of all elements that match a selector.
func (p *page) texts(selector string) []string {
	p.t.Helper()
	return eval[[]string](p, "[...document.querySelectorAll($1)].map((e) => e.innerText ?? e.textContent)", selector)
}

// location returns the path and query of the tab, below the console.
func (p *page) location() string {
	p.t.Helper()
	return eval[string](p, "location.href.replace($1, '')", p.base)
}

// locate returns the centre of the first element that matches the selector $1, has the name $2 unless that is empty,
// and is not covered by another element. The name is the aria-label, the label or the text, and * at its end matches any rest.
// It waits for the style sheets, because they move the elements.
const locate = `{
	if (document.readyState !== "complete") return null;
	const label = (e) => e.labels?.[0] && (e.labels[0].querySelector("span") ?? e.labels[0]).innerText;
	const name = (e) => (e.ariaLabel || label(e) || e.innerText || e.textContent).replace(/\s+/g, " ").trim();
	for (const e of document.querySelectorAll($1)) {
		if (!e.checkVisibility() || ($2 && !($2.endsWith("*") ? name(e).startsWith($2.slice(0, -1)) : name(e) === $2))) continue;
		if (e.closest("[role=listbox][aria-busy]")) continue; // its options are about to be replaced
		if (e.closest("dialog")?.querySelector(".region[aria-busy]")) continue; // the new content will move it
		for (const block of ["nearest", "center"]) {
			e.scrollIntoView({ block, behavior: "instant" });
			const { x, y, width, height } = e.getClientRects()[0] ?? e.getBoundingClientRect();
			const centre = [x + width / 2, y + height / 2];
			if (e.contains(document.elementFromPoint(...centre))) return centre;
		}
	}
	return null;
}`

// click waits for a control with a name, and clicks it with the mouse.
func (p *page) click(name string) {
	p.t.Helper()
	p.clickOn("a, button, summary, input, select, [role=option], [role=tab], [role=treeitem]", name)
}

// clickOn is click for the elements that match a selector. An empty name matches all.
func (p *page) clickOn(selector, name string) {
	p.t.Helper()
	var centre []float64
	var err error
	if !eventually(func() bool {
		centre, err = evaluate[[]float64](p, "(() => "+locate+")()", selector, name)
		return len(centre) == 2
	}) {
		p.t.Fatalf("timed out waiting for %q in %s (last error: %v)", name, selector, err)
	}
	do(p, chromedp.MouseClickXY(centre[0], centre[1]))
}

// fill replaces the text of the field with a label, as pasting does. Use press to type key by key.
func (p *page) fill(label, text string) {
	p.t.Helper()
	p.clickOn("input, textarea", label)
	p.press("a", kb.ModifierCtrl)
	if text == "" {
		p.press(kb.Backspace)
		return
	}
	devtools(p, input.InsertText, input.InsertTextParams{Text: text})
}

// value returns the value of the field that matches a selector.
func (p *page) value(selector string) string {
	p.t.Helper()
	return eval[string](p, "document.querySelector($1).value", selector)
}

// press presses keys in turn: characters, or constants such as kb.Enter.
func (p *page) press(keys string, modifiers ...kb.Modifier) {
	p.t.Helper()
	do(p, chromedp.KeyEvent(keys, chromedp.KeyModifiers(modifiers...)))
}
