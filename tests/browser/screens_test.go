//go:build e2e

package browser_test

import (
	"flag"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/accessibility"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

var pictures = flag.String("pictures", "", "write pictures of all screens to this folder")

const refused = "Not found, or not allowed"

// view is a screen with the texts that it shows, separated by |. roles contains the first letters of the users that
// see them: a for the administrator, u the auditor, o the owner, m the member, and s the stranger.
type view struct {
	name, path   string
	roles, texts string
	// otherwise is the text for the other users. They skip the screen if it is empty.
	otherwise string
}

func (g *gallery) views() []view {
	return slices.Concat(g.dataAndAccessViews(), g.otherViews())
}

func (g *gallery) dataAndAccessViews() []view {
	invoice, at := "/objects/"+g.invoice, "?at="+g.past
	const hidden = "Hidden from you by a rule: " + markup + ", number"
	return []view{
		{"home", "/", "m", "All 3 nodes are healthy|Budget 2027|" + markup, "Nothing is shared with you"},
		{"objects", "/objects", "mo", "Invoice 4711|Alice Moreau|" + markup + "|" + hostileType, "You own no objects"},
		{"objects-filtered", "/objects?type=it's+%24HOME&owner=me&created_after=2020-01-01T00:00:00Z", "m", "No object matches", ""},
		{"objects-org", "/objects?org=" + g.org, "m", "Order 77|1 object", ""},
		{"object", invoice, "um", "Invoice 4711|paid|Alice Moreau", ""},
		{"object-managed", invoice, "a", "You can manage this object, but not read it", ""},
		{"object-hidden", invoice, "s", refused, ""},
		{"object-versions", invoice + "?tab=versions", "m", `Version 3|"sent"|"paid"`, ""},
		{"object-access", invoice + "?tab=access", "uo", "Bob Tanaka|viewer in Sales", ""},
		{"object-own-access", invoice + "?tab=access", "m", "See why you have access", ""},
		{"object-history", invoice + "?tab=history", "um", "object.create|object.update", ""},
		{"object-past", "/objects/" + g.deleted + at, "u", "Deleted memo", ""},
		{"import", "/objects/" + g.imported, "m", "Order 77|received through the connector", ""},
		{"import-audited", "/objects/" + g.imported, "u", "see the data of an import|received through the connector", ""},
		{"scopes", "/scopes", "am", "Acme|Alice Moreau", "You are not a member of a scope"},
		{"scope", "/scopes/" + g.sales, "am", "Sales|Bob Tanaka|Europe", refused},
		{"scope-past", "/scopes/" + g.sales + at, "m", "Invoice 4711", ""},
		{"scope-settings", "/scopes/" + g.sales + "?tab=settings", "m", "flag.checkout|on for 10 % and 1 listed key|scp_…|this scope|" + markup + "|" + longNumber, ""},
		{"scope-inherited-settings", "/scopes/" + g.europe + "?tab=settings", "o", "flag.checkout|Company|Sales", ""},
		{"scope-no-settings", "/scopes/" + g.org + "?tab=settings", "m", "Neither this scope nor one above it has settings", ""},
		{"scope-hidden-settings", "/scopes/" + g.sales + "?tab=settings", "a", "Only members of this scope, except guests", ""},
		{"redacted", "/objects/" + g.card, "m", hidden + "|************1111", ""},
		{"redacted-past", "/objects/" + g.card + at, "m", hidden + "|************1111", ""},
		{"redacted-versions", "/objects/" + g.card + "?tab=versions", "m", hidden + "|500", ""},
		{"principals", "/principals", "aum", "Bob Tanaka|" + markup, "Eve Novak"},
		{"principal", "/principals/" + g.member.id, "am", "Bob Tanaka|Sales|offered|laptop|" + markup, ""},
		{"principal-other", "/principals/" + g.owner.id, "u", "Alice Moreau|Only the principal itself", ""},
		{"principal-hidden", "/principals/" + g.owner.id, "s", refused + "|Eve Novak", ""},
		{"access", "/access?principal=" + g.member.id + "&object=" + g.invoice, "aum", "may read|viewer in Sales|granted|revoked", ""},
		{"access-empty", "/access", "s", "No objects are owned", ""},
		{"access-past", "/access" + at + "&principal=" + g.member.id + "&object=" + g.unshared, "u", "could see|Unshared memo|may read", ""},
		{"audit", "/audit", "aums", "Proof", ""},
		{"audit-reads", "/audit?view=reads", "o", "Bob Tanaka", ""},
		{"entry", "/audit/" + g.entry, "uo", `object.update|"paid"|in the log`, refused},
		{"redacted-entry", "/audit/" + g.cardEntry, "m", hidden + "|500", ""},
		{"rules", "/rules", "a", "Contracts are not deleted|" + markup, "Rules"},
		{"rule", "/rules/" + g.rule, "au", "Contracts are not deleted|Sales|deny", refused},
	}
}

func (g *gallery) otherViews() []view {
	hostile, at := "/objects/"+g.hostile.object, "?at="+g.past
	return []view{
		{"connectors", "/connectors", "ao", "Beta", "Connectors"},
		{"connector", "/connectors/" + g.connector, "o", "Beta|both sides|Our receipts|applied|order", ""},
		{"connector-overseen", "/connectors/" + g.connector, "a", "Beta|both sides|Only administrators of the organization", ""},
		{"connector-summary", "/connectors/" + g.connector, "m", "Beta|Lease left", ""},
		{"connector-hidden", "/connectors/" + g.connector, "us", refused, ""},
		{"cluster", "/cluster", "a", "All 3 nodes are healthy|No backups are scheduled|full below|Replication lag|checks pass|signer", "All 3 nodes are healthy"},
		{"cluster-past", "/cluster" + at, "a", "All 3 nodes are healthy|Replication lag", ""},
		{"objects-search", "/objects?search=onerror&order=-data.title", "m", markup, ""},
		{"organizations", "/organizations", "mo", "Acme", "Organizations"},
		{"organization", "/organizations/" + g.org, "amo", "Alice Moreau|founder|Bob Tanaka", refused},
		{"organization-invitations", "/organizations/" + g.org + "?tab=invitations", "o", g.stranger.email + "|pending", ""},
		{"organization-usage", "/organizations/" + g.org + "?tab=usage", "ao", "2 of 4|of 1 MiB|€9.00 per month (version 1)|From the next month: €12.00", ""},
		{"invoice", "/invoices/current?id=" + g.org, "o", "Plan and period|€9.00", ""},
		{"team", "/principals/" + g.group, "a", "Accounting|Members|Bob Tanaka", ""},
		{"offers", "/offers", "s", "Acme|Alice Moreau|Accept", ""},
		{"account", "/account", "m", "Second factors|Sessions|laptop|" + markup, ""},
		{"notifications", "/notifications", "o", markup + "|Invoice 4711|Mark as read", ""},
		{"pipeline", "/pipelines/" + g.pipeline, "mo", markup + `|Invoice 4711|Deployment 1|"paid"`, refused},
		{"deployment", "/deployments/" + g.deployment, "o", markup + `|another member has to approve|Blocked by|"paid"`, ""},
		{"schedules", "/schedules", "o", markup + "|0 3 1 1 *", ""},
		{"schedule", "/schedules/" + g.schedule, "o", markup + "|exports", ""},
		{"jobs", "/jobs", "o", "export|queued", ""},
		{"queues", "/queues", "a", "exports", ""},
		{"flags", "/flags?id=" + g.sales, "m", "flag.checkout|flag.export", ""},
		{"listings", "/listings", "s", "invoices|" + markup, ""},
		{"reviews", "/listings/" + g.listing + "?tab=reviews", "s", markup, ""},
		{"templates", "/templates", "o", "A template is", ""},
		{"contracts", "/contracts", "o", "A contract is", ""},
		{"settings", "/settings?id=" + g.sales, "m", "theme", ""},
		{"secrets", "/secrets", "o", "Secrets", ""},
		{"agents", "/agents", "o", "Agents", ""},
		{"roles", "/roles", "a", "auditor", ""},
		{"environments", "/environments", "o", "Environments", ""},
		{"pipelines", "/pipelines", "o", markup, ""},
		{"targets", "/targets", "o", markup, ""},
		{"webhooks", "/webhooks", "o", "Webhooks|all but archived", ""},
		{"inbox-sources", "/inbox-sources", "o", "Inbox sources", ""},
		{"notification-rules", "/notification-rules", "o", "object.stage_changed", ""},
		{"plugins", "/plugins", "o", "Plugins", ""},
		{"plans", "/plans", "a", "pro", ""},
		{"invoices", "/invoices?id=" + g.org, "o", "Invoices", ""},
		{"erasures", "/erasures", "a", "Erasures", ""},
		{"organization-teams", "/organizations/" + g.org + "?tab=teams", "o", "New team", ""},
		{"organization-projects", "/organizations/" + g.org + "?tab=projects", "o", "New project", ""},
		{"organization-objects", "/organizations/" + g.org + "?tab=objects", "o", "All objects that use", ""},
		{"invitation-ended", "/invitations/inv_01890a5d0c1e7000a000000000000050", "s", "not open for", ""},
		{"form", "/run/webhook.create", "s", "Create webhook|More options", ""},
		{"hostile-files", hostile + "?tab=files", "m", markup, ""},
		{"hostile-history", hostile + "?tab=history", "m", "Alice Moreau changed " + markup, ""},
		{"missing", "/nothing", "s", refused, ""},
		{"hostile-object", hostile, "um", markup + "|" + hostileType + "|" + longNumber, ""},
		{"hostile-versions", hostile + "?tab=versions", "m", markup + "|" + longNumber, ""},
		{"hostile-readers", hostile + "?tab=access", "o", "viewer in " + markup, ""},
		{"hostile-scope", "/scopes/" + g.hostile.scope, "m", markup + "|" + hostileType, ""},
		{"hostile-principal", "/principals/" + g.hostile.principal, "a", markup, ""},
		{"hostile-access", "/access?object=" + g.hostile.object, "m", "viewer in " + markup, ""},
		{"hostile-entry", "/audit/" + g.hostile.entry, "u", markup + "|" + longNumber + "|in the log", ""},
		{"hostile-rule", "/rules/" + g.hostile.rule, "a", markup + "|" + hostileType, ""},
	}
}

// testScreens shows each screen to each kind of user, and checks content, layout, accessibility and command lines.
func (g *gallery) testScreens(t *testing.T) {
	for _, role := range []struct {
		name, letter string
		user         user
	}{{"member", "m", g.member}, {"administrator", "a", g.admin}, {"auditor", "u", g.auditor}, {"stranger", "s", g.stranger}, {"owner", "o", g.owner}} {
		t.Run(role.name, func(t *testing.T) {
			t.Parallel()
			p := newPage(t, g.store)
			p.signInWithKey(role.user, "/")
			p.countCalls()
			commands := map[string]bool{}
			for _, v := range g.views() {
				texts := v.texts
				if !strings.Contains(v.roles, role.letter) {
					if texts = v.otherwise; texts == "" || role.letter == "o" {
						continue
					}
				}
				p.resize(1300)
				p.visit(v.path)
				p.waitIdle()
				if v.name == "audit" {
					p.waitFor("[data-proof=proven]")
				}
				if strings.HasSuffix(v.name, "entry") && role.name == "auditor" {
					p.click("Show the change")
				}
				for text := range strings.SplitSeq(texts, "|") {
					p.waitText("main", text)
				}
				p.inspect(role.name + "-" + v.name)
				p.runCommands(role.user, commands)
			}
		})
	}
}

// countCalls prepares the loaded page for waitIdle.
func (p *page) countCalls() {
	p.t.Helper()
	eval[bool](p, `{ calls: window.calls = 0, fetch: window.fetch = ((fetch) => async (url, options) => {
		if (String(url).includes("/stream")) return fetch(url, options);
		calls++;
		try {
			const response = await fetch(url, options);
			await response.clone().arrayBuffer();
			return response;
		} finally {
			setTimeout(() => calls--, 5);
		}
	})(fetch) } && true`)
}

// waitIdle is settle that also waits for the calls that find names and links.
func (p *page) waitIdle() {
	p.t.Helper()
	p.wait(`calls === 0 && document.querySelector("h1") && !document.querySelector("[aria-busy]")`)
}

func (p *page) resize(width int64) {
	p.t.Helper()
	devtools(p, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: width, Height: 900, DeviceScaleFactor: 1})
}

// structureProblems finds errors in headings and title, scrolling areas, markup from the store, and overrides of the direction that
// reach other text.
const structureProblems = `(() => {
	const found = [], headings = document.querySelectorAll("h1");
	if (headings.length !== 1) found.push(headings.length + " h1 elements");
	if (!document.title.includes(headings[0].textContent)) found.push("the title is " + document.title);
	for (const e of document.querySelectorAll("body *")) {
		if (e.scrollHeight > e.clientHeight + 1 && /auto|scroll/.test(getComputedStyle(e).overflowY) && !e.matches("dialog")) found.push("a scrolling area: " + e.outerHTML.slice(0, 80));
	}
	if (document.querySelector("img[onerror]")) found.push("text has become markup");
	if (/\bundefined\b|\bNaN\b|\[object /.test(document.body.innerText)) found.push("a value is not formatted");
	for (const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT); walker.nextNode(); ) {
		if (!walker.currentNode.data.includes("\u202e")) continue;
		let e = walker.currentNode.parentElement;
		while (getComputedStyle(e).display === "inline" && getComputedStyle(e).unicodeBidi !== "isolate") e = e.parentElement;
		if (e.textContent !== walker.currentNode.data) found.push("the direction is not isolated in " + e.outerHTML.slice(0, 200));
	}
	return found;
})()`

// overflowProblems finds elements beyond the right edge of the window that no ancestor cuts or scrolls.
const overflowProblems = `(() => {
	const root = document.documentElement, list = [...document.querySelectorAll("weir-list")].find((e) => e.scrollWidth > e.clientWidth);
	if (list) return ["a list scrolls horizontally at " + innerWidth + " px: " + list.firstChild.ariaLabel];
	if (root.scrollWidth <= root.clientWidth) return [];
	const wide = [...document.querySelectorAll("body *")].filter((e) => e.getBoundingClientRect().right > root.clientWidth && !e.closest("td"));
	return ["horizontal overflow at " + innerWidth + " px: " + wide.slice(0, 3).map((e) => e.outerHTML.slice(0, 120))];
})()`

// contrastProblems finds text whose contrast with the nearest background is below 4.5, by the formula of WCAG 2.
const contrastProblems = `(() => {
	const parse = (colour) => /^rgba?\((\d+), (\d+), (\d+)(?:, ([\d.]+))?\)$/.exec(colour).slice(1).map((n) => Number(n ?? 1));
	const luminance = (colour) => parse(colour).slice(0, 3).map((c) => c / 255).map((c) => (c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4))
		.reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0.05);
	const background = (e) => (parse(getComputedStyle(e).backgroundColor)[3] ? getComputedStyle(e).backgroundColor : background(e.parentElement));
	const found = new Set();
	for (const e of document.querySelectorAll("body *")) {
		if (!(e.matches("input, select") || [...e.childNodes].some((n) => n.data?.trim())) || !e.checkVisibility()) continue;
		for (const { color } of [getComputedStyle(e), ...(e.placeholder ? [getComputedStyle(e, "::placeholder")] : [])]) {
			const [a, b] = [luminance(color), luminance(background(e))];
			if (Math.max(a / b, b / a) < 4.5 || parse(color)[3] < 1) found.add("low contrast of " + color + " on " + background(e));
		}
	}
	return [...found];
})()`

// inspect checks what every screen and dialog must fulfil, and leaves the window narrow.
func (p *page) inspect(name string) {
	p.t.Helper()
	p.resize(1300)
	problems := slices.Concat(eval[[]string](p, structureProblems), eval[[]string](p, overflowProblems), p.unnamedControls())
	for _, scheme := range schemes {
		p.useScheme(scheme)
		problems = append(problems, eval[[]string](p, contrastProblems)...)
		p.keepPicture(name + "-1300-" + scheme)
	}
	p.resize(420)
	problems = append(problems, eval[[]string](p, overflowProblems)...)
	if *pictures != "" { // no color depends on the width
		for _, scheme := range schemes {
			p.useScheme(scheme)
			p.keepPicture(name + "-420-" + scheme)
		}
	}
	for _, problem := range problems {
		p.t.Errorf("%s: %s", name, problem)
	}
}

var schemes = []string{"dark", "light"}

func (p *page) useScheme(scheme string) {
	p.t.Helper()
	features := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}
	devtools(p, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features})
}

var namedRoles = regexp.MustCompile(`^"(button|link|textbox|searchbox|combobox|listbox|option|checkbox|slider|spinbutton|Date|InputTime|DisclosureTriangle|dialog|table|image|heading)"$`)

func (p *page) unnamedControls() (problems []string) {
	p.t.Helper()
	controls := 0
	for _, node := range devtools(p, accessibility.GetFullAXTree, accessibility.GetFullAXTreeParams{}).Nodes {
		if node.Ignored || node.Role == nil || !namedRoles.Match(node.Role.Value) {
			continue
		}
		controls++
		if node.Name == nil || strings.Trim(string(node.Name.Value), `" `) == "" {
			problems = append(problems, "no name for a control with the role "+string(node.Role.Value))
		}
	}
	if controls == 0 {
		problems = append(problems, "the accessibility tree has no controls")
	}
	return problems
}

func (p *page) keepPicture(name string) {
	p.t.Helper()
	if *pictures == "" {
		return
	}
	if err := os.MkdirAll(*pictures, 0o750); err != nil {
		p.t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(*pictures, name+".png"), do(p, chromedp.CaptureScreenshot()), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// variable matches the parts of addresses and command lines that differ between records of one kind.
var variable = regexp.MustCompile(`[0-9a-f]{32}|\d[\d:.TZ-]*`)

// runCommands runs the command lines and requests that the screen shows, unless one of the same form is in done.
func (p *page) runCommands(u user, done map[string]bool) {
	p.t.Helper()
	lines := eval[[]string](p, `[...document.querySelectorAll(".requests details code")].map((e) => e.textContent)`)
	if len(lines) == 0 && !p.has(".screen > .failure, form .line") {
		p.t.Errorf("%s shows no command line", p.location())
	}
	for _, line := range lines {
		if strings.Contains(line, u.key) {
			p.t.Errorf("%s contains the key", line)
		}
		form := variable.ReplaceAllString(line, "")
		if done[form] {
			continue
		}
		done[form] = true
		if out, err := u.shell(p.t, `curl() { command curl --silent --fail-with-body "$@"; }; `+line); err != nil {
			p.t.Errorf("%s: %v\n%.500s", line, err, out)
		}
	}
}
