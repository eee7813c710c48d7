//go:build e2e

package browser_test

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/chromedp"

	"github.com/weir-store/weir/tests/skip"
)

const (
	trackerDir      = "../../docs/examples/tracker"
	trackerPassword = "Correct-Horse-7"
	checkout        = "Checkout fails with a voucher"
	navigation      = "nav h2, nav > a[aria-current]"
)

// tracker contains a browser for each user of the example. Ann and Bob work at Acme, Gina at Globex, and Carl for both.
type tracker struct {
	ann, bob, gina, carl *page
}

// TestTracker uses the application in docs/examples/tracker. Each step builds on the earlier ones.
func TestTracker(t *testing.T) {
	needBrowser(t)
	url := startTracker(t)
	open := func() *page { return (&page{t: t, ctx: chromium, base: url}).newTab(chromedp.WithNewBrowserContext()) }
	k := tracker{open(), open(), open(), open()}
	k.logIn()
	k.search()
	k.workTogether()
	k.attachFiles()
	k.separateCompanies()
	k.keepText()
	k.rejectOtherSites(t)
	k.removeContractor()
	k.addProject()
	k.endSession()
}

func TestTrackerIsSmall(t *testing.T) {
	t.Parallel()
	lines := 0
	err := filepath.WalkDir(trackerDir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || d.Name() == "README.md" || strings.Contains(path, "cache") {
			return err
		}
		text, err := os.ReadFile(path)
		lines += bytes.Count(text, []byte("\n"))
		return err
	})
	if err != nil || lines > 400 {
		t.Errorf("the example has %d lines, and may have 400: %v", lines, err)
	}
}

// startTracker runs the command of the README, and returns the URL of the application.
func startTracker(t *testing.T) string {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), python, "-c", "import fastapi, jinja2, multipart, uvicorn").CombinedOutput(); err != nil {
		skip.Missing(t, "Python's web frameworks", fmt.Errorf("%w\n%s", err, out))
	}
	address, _ := startExample(t, exec.Command(filepath.Join(trackerDir, "run"), "0"))
	return address
}

// post sends a form that the page does not offer, and checks the status of the response.
func (p *page) post(path, form string, want int) {
	p.t.Helper()
	if got := eval[int](p, `(await fetch($1, {method: "POST", body: new URLSearchParams($2)})).status`, path, form); got != want {
		p.t.Errorf("POST %s: status %d, want %d", path, got, want)
	}
}

func (k tracker) logIn() {
	k.ann.open("/")
	k.ann.submitPassword(user{email: "ann@acme.example", password: "wrong"})
	k.ann.waitFor("[role=alert]")
	k.ann.keepPicture("tracker-login")
	for p, email := range map[*page]string{k.ann: "ann@acme.example", k.bob: "bob@acme.example", k.gina: "gina@globex.example", k.carl: "carl@contractor.example"} {
		p.open("/")
		p.submitPassword(user{email: email, password: trackerPassword})
		p.expect("h1", "Open issues")
	}
	k.ann.expect(navigation, "Acme\nsettings", "Payroll", "Web shop")
	k.gina.expect(navigation, "Globex\nsettings", "Mobile app")
	k.carl.expect(navigation, "Acme", "Web shop", "Globex", "Mobile app")
	k.gina.expect("#issues a", "Crash at start")
	k.carl.expect("#issues a", checkout, "Search ignores accents", "Crash at start")
	k.carl.keepPicture("tracker-home")
}

func (k tracker) search() {
	p := k.ann
	p.follow("Web shop")
	p.expect("#issues a", checkout, "Search ignores accents")
	p.keepPicture("tracker-project")
	for _, row := range []struct {
		words, status, assignee string
		want                    []string
	}{
		{"cafe crem", "open", "any assignee", []string{"Search ignores accents"}},
		{"", "closed", "any assignee", []string{"Logo is blurred"}},
		{"", "any status", "Carl Cole", []string{checkout}},
		{"bonus", "any status", "any assignee", nil}, // it is in another project
		{"", "any status", "any assignee", []string{checkout, "Search ignores accents", "Logo is blurred"}},
	} {
		p.fill("Search", row.words)
		p.choose("status", row.status)
		p.choose("assignee", row.assignee)
		p.follow("Filter")
		p.expect("#issues a", row.want...)
	}
}

// workTogether checks live updates, which keep what a user is typing, concurrent changes, the history and undo.
func (k tracker) workTogether() {
	for _, p := range []*page{k.bob, k.carl} {
		p.follow(checkout)
	}
	k.bob.expect("#readers bdi", "Bob Baker", "Ann Archer", "Carl Cole")
	k.bob.fill("Your comment", "Thank you")
	k.bob.click("Edit")
	k.bob.fill("Description", "Any voucher will do.")

	k.carl.click("Edit")
	k.carl.fill("Title", "Vouchers make the total negative")
	k.carl.choose("status", "closed")
	k.carl.keepPicture("tracker-edit")
	k.carl.follow("Save")
	k.carl.fill("Your comment", "Fixed.")
	k.carl.follow("Comment")
	k.ann.waitText("#issues", "Vouchers make the total negative closed")
	k.bob.expect("#comments article p", "The total becomes negative. I will fix it today.", "Fixed.")
	k.bob.expect("#history ins", "closed", "Vouchers make the total negative", "Carl Cole")
	if typed := k.bob.value("#edit textarea") + ", " + k.bob.value("main > form textarea"); typed != "Any voucher will do., Thank you" {
		k.bob.t.Errorf("after a live update, the forms contain %q", typed)
	}
	k.bob.follow("Save")
	k.carl.expect("#issue h1, #issue .tag, #issue article p", "Vouchers make the total negative", "closed", "Any voucher will do.")

	k.ann.open(k.carl.location()) // a live update could replace the link during a click
	k.carl.post(k.ann.location()+"/undo", "entry="+k.ann.value("[name=entry]"), http.StatusForbidden)
	k.ann.follow("Undo")
	k.carl.waitText("#issue", "SPRING10")
	k.ann.keepPicture("tracker-issue")
	k.ann.follow("Undo")
	k.carl.expect("#issue h1, #issue .tag", checkout, "open")
	k.carl.expect("#history .tag", "undone", "undone")
	k.carl.follow("Close issue")
	k.ann.expect("#issue .tag", "closed")
	k.ann.follow("Reopen issue")
	k.carl.expect("#issue .tag", "open")
}

// attachFiles uploads a page with a script, which a browser only saves.
func (k tracker) attachFiles() {
	const name, content = "发票 100%25 #1 & 'a'.html", "<h1>Invoice</h1><script>alert(1)</script>"
	issue := k.ann.location()
	for _, name := range []string{name, markup} {
		eval[bool](k.carl, `(files => (files.items.add(new File([$2], $1, {type: "text/html"})), !!(document.querySelector("[type=file]").files = files.files)))(new DataTransfer())`, name, content)
		k.carl.follow("Attach")
	}
	k.ann.expect("#files a", markup, name)
	k.ann.open(issue) // a live update could replace the link during a click
	k.ann.keepPicture("tracker-files")
	saved, err := os.ReadFile(k.ann.download(name, name))
	if err != nil || string(saved) != content {
		k.ann.t.Errorf("the download has %q: %v", saved, err)
	}
	until(k.ann.t, "the request of the link", func() bool { return len(k.ann.requests("/v1/objects/")) > 0 })
	origin := "http://" + k.ann.requests("/v1/objects/")[0].url.Host
	k.ann.allowHost(origin)
	if origin == k.ann.base {
		k.ann.t.Error("the tracker serves an upload")
	}
	k.gina.open(eval[string](k.ann, `document.querySelector("#files a").getAttribute("href")`))
	k.gina.expect("h1", "Not found")
	k.gina.post(issue+"/detach", "key="+markup, http.StatusNotFound)
	k.ann.follow("Delete " + markup)
	k.carl.expect("#files a", name)
}

func (k tracker) separateCompanies() {
	issue := k.ann.location()
	shop := eval[string](k.carl, `document.querySelector("[aria-current=true]").pathname`)
	acme := eval[string](k.ann, `document.querySelector("nav h2 a").pathname`)
	for _, path := range []string{issue, shop, acme, "/issues/obj_01890a5d0c1e7000a000000000000003"} {
		k.gina.open(path)
		k.gina.expect("h1", "Not found")
	}
	k.gina.open("/")
	k.gina.post(issue, "version=5&title=Taken", http.StatusNotFound)
	k.gina.post(issue+"/comments", "text=Hello", http.StatusNotFound)
	k.gina.post(shop+"/issues", "title=Hello", http.StatusNotFound)
	k.carl.post(issue+"/comments", "text=+", http.StatusUnprocessableEntity)
	k.carl.post(shop+"/issues", "title=Hello&status=lost", http.StatusUnprocessableEntity)

	k.bob.open("/")
	k.bob.follow("Bonus is paid twice") // Bob is a viewer of the project
	k.bob.expect("main button, main summary, aside button")
	k.bob.post(k.bob.location(), "version=1&title=Mine", http.StatusForbidden)
	k.bob.post(k.bob.location()+"/comments", "text=Hello", http.StatusForbidden)
	k.bob.keepPicture("tracker-viewer")
}

func (k tracker) keepText() {
	const text = `"></textarea>` + markup + `{{ 7 * 7 }}`
	p := k.carl
	p.follow("Mobile app")
	p.click("New issue")
	p.fill("Title", hostileName)
	p.fill("Description", text)
	p.follow("Create issue")
	p.fill("Your comment", text)
	p.follow("Comment")
	k.gina.expect("#issues a", hostileName, "Crash at start")
	k.gina.follow(hostileName)
	k.gina.expect("article p", text, text)
	k.gina.expect("img")
	devtools(k.gina, emulation.SetDeviceMetricsOverride, emulation.SetDeviceMetricsOverrideParams{Width: 390, Height: 1200, DeviceScaleFactor: 1})
	k.gina.wait("document.documentElement.scrollWidth <= 390")
	k.gina.keepPicture("tracker-phone")
	k.gina.follow("Mobile app")
	k.gina.open(k.gina.location() + `?status=x"+OR+data.status+!%3D+"x`)
	k.gina.expect("#issues li", "No issues found.")
}

// rejectOtherSites posts from another port of the same host, to which the browser sends the cookies.
func (k tracker) rejectOtherSites(t *testing.T) {
	t.Helper()
	issue := k.ann.location()
	form := fmt.Sprintf(`<h1>Prize</h1><form method=post action="%s%s/comments"><button name=text value=Forged>Win</button></form>`, k.ann.base, issue)
	site := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, form) }))
	defer site.Close()
	other := *k.ann
	other.base = site.URL
	other.allowHost(site.URL)
	other.open("/")
	other.follow("Win")
	other.waitText("[role=alert]", "another site")
	k.ann.open(issue)
	k.ann.expect("#comments bdi", "Carl Cole", "Carl Cole")
}

func (k tracker) removeContractor() {
	k.carl.follow("Web shop")
	k.carl.follow("Search ignores accents") // Carl wrote it
	issue := k.carl.location()
	list := k.carl.newTab()
	list.open("/")
	k.bob.open(issue)
	k.bob.waitText("#readers", "Carl Cole")

	k.ann.follow("Settings of Acme")
	k.ann.keepPicture("tracker-company")
	k.bob.post(k.ann.location()+"/remove", "membership="+eval[string](k.ann, `document.querySelector("[aria-label='Remove Carl Cole']").value`), http.StatusForbidden)
	eval[bool](k.ann, "Boolean(window.confirm = () => true)")
	k.ann.follow("Remove Carl Cole")
	k.ann.expect("#people bdi", "Ann Archer", "Bob Baker")

	k.carl.expect("h1", "Not found")
	k.carl.keepPicture("tracker-removed")
	k.carl.post(issue+"/comments", "text=Hello", http.StatusNotFound)
	list.expect(navigation, "Globex", "Mobile app")
	list.expect("#issues a", hostileName, "Crash at start")
	k.bob.expect("#readers bdi", "Ann Archer", "Bob Baker")
	k.bob.expect("#issue article bdi", "Carl Cole")
}

func (k tracker) addProject() {
	k.ann.fill("New project", "Intranet")
	k.ann.follow("Create project")
	k.ann.click("Add a member")
	k.ann.choose("user", "Bob Baker")
	k.ann.follow("Add")
	k.ann.expect("#members li", "Ann Archer owner", "Bob Baker editor")
	k.bob.expect(navigation, "Acme", "Intranet", "Payroll", "Web shop")
}

// endSession checks that concurrent requests renew an expired session, and that a logout reaches other tabs.
func (k tracker) endSession() {
	p := k.bob
	devtools(p, network.DeleteCookies, network.DeleteCookiesParams{Name: "access", URL: p.base})
	p.wait(`(await Promise.all([1, 2, 3, 4].map(() => fetch("/")))).every((r) => r.ok && !r.redirected)`)
	tab := p.newTab()
	tab.open("/")
	tab.follow("Log out")
	p.expect("h1", "Log in to Tracker")
	p.submitPassword(user{email: "gina@globex.example", password: trackerPassword})
	p.expect("nav bdi", "Gina Green")
}
