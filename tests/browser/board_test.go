//go:build e2e

package browser_test

import (
	"encoding/json"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/tests/loopback"
)

const (
	boardPassword = "Correct-Horse-7"
	darkMode      = "Dark mode"
	csvExport     = "Export reports as CSV"
	shortcuts     = "Keyboard shortcuts"
	ideaTitles    = "#ideas h2"
	voteCounts    = "#ideas .vote"
	commentTexts  = "#comments p"
)

// board is the running application in docs/examples/board.
type board struct {
	url, node, scope string
	// data is the data directory of the node.
	data string
}

// startBoard runs the command of the README.
func startBoard(t *testing.T) board {
	t.Helper()
	needBrowser(t)
	addresses, err := process.FreeAddresses(2)
	if err != nil {
		t.Fatal(err)
	}
	var ports []string
	for _, address := range addresses {
		_, port, err := net.SplitHostPort(address)
		if err != nil {
			t.Fatal(err)
		}
		ports = append(ports, port)
	}
	url, temp := startExample(t, exec.Command("../../docs/examples/board/run", ports...))
	var config struct{ Server string }
	until(t, "the files of the page", func() bool {
		response, err := loopback.Client.Get(url + "/config.json")
		if err != nil {
			return false
		}
		defer func() { _ = response.Body.Close() }() // it was read
		return json.NewDecoder(response.Body).Decode(&config) == nil
	})
	data, err := filepath.Glob(filepath.Join(temp, "*", "data"))
	if err != nil || len(data) != 1 {
		t.Fatalf("data directories: %v, %v", data, err)
	}

	scopes := user{node: config.Server}.must(t, "GET", "/v1/scopes?model_key=board/board", nil)["items"].([]any)
	scope := scopes[0].(map[string]any)["id"].(string)

	return board{url: url, node: config.Server, scope: scope, data: data[0]}
}

// root returns the administrator of the node.
func (b board) root(t *testing.T) user {
	t.Helper()
	key, err := os.ReadFile(filepath.Join(b.data, "root.key"))
	if err != nil {
		t.Fatal(err)
	}
	return user{key: strings.TrimSpace(string(key)), node: b.node}
}

// newBrowser opens the board with a storage of its own.
func (b board) newBrowser(t *testing.T) *page {
	t.Helper()
	return b.show((&page{t: t, ctx: chromium, base: b.url}).newTab(chromedp.WithNewBrowserContext()))
}

// show loads the board in a tab, which confirms each deletion.
func (b board) show(p *page) *page {
	p.t.Helper()
	p.allowHost(b.node)
	p.open("/")
	p.waitFor(ideaTitles)
	eval[bool](p, "Boolean(window.confirm = () => true)")
	return p
}

// mailedLink waits for an e-mail with a link of a kind, and returns the part from its #.
func (b board) mailedLink(t *testing.T, kind string) string {
	t.Helper()
	link := regexp.MustCompile(regexp.QuoteMeta(b.url) + `/(#` + kind + `=[\w.-]+)`)
	var found []string
	until(t, "the e-mail", func() bool {
		files, _ := filepath.Glob(filepath.Join(b.data, "mail", "*.eml")) // the pattern is valid
		for _, file := range files {
			if message, err := os.ReadFile(file); err == nil && found == nil {
				found = link.FindStringSubmatch(string(message))
			}
		}
		return found != nil
	})
	return found[1]
}

// submitAccount fills the open dialog for a login or a registration.
func (p *page) submitAccount(email, password string) {
	p.t.Helper()
	p.fill("E-mail address", email)
	p.fill("Password", password)
	p.click("Continue")
}

// boardUsers contains the tabs of TestBoard. Ann has two, Cleo registers during the test, and Sam is of the staff.
type boardUsers struct {
	board
	visitor, ann, annAgain, cleo, sam *page
}

// TestBoard uses the application in Chromium. Access tokens expire every few seconds. Each step builds on the earlier ones.
func TestBoard(t *testing.T) {
	b := boardUsers{board: startBoard(t)}
	b.root(t).must(t, "PATCH", "/v1/cluster/limits", object{"access_token_seconds": 8})
	b.visitor, b.ann, b.cleo, b.sam = b.newBrowser(t), b.newBrowser(t), b.newBrowser(t), b.newBrowser(t)
	b.annAgain = b.show(b.ann.newTab())
	b.readAndSearch()
	b.logIn()
	b.register(t)
	b.vote()
	b.outlastTokens(t)
	b.postAndComment()
	b.setStatus()
	b.deleteIdea(t)
	b.logOut()
	b.resetPassword(t)
}

func (b boardUsers) readAndSearch() {
	p := b.visitor
	p.expect(ideaTitles, darkMode, csvExport, shortcuts)
	p.expect(voteCounts, "2", "1", "0")
	p.expect("#ideas .status", "planned", "open", "done")
	p.inspect("board-visitor")
	p.resize(1280)
	for _, search := range []struct {
		words string
		want  []string
	}{
		{"CAFE", []string{csvExport}},
		{`"' OR 1=1 &page=2`, nil},
		{"", []string{darkMode, csvExport, shortcuts}},
	} {
		p.fill("Search ideas", search.words)
		p.click("Search")
		p.expect(ideaTitles, search.want...)
	}
	p.click(darkMode)
	p.expect(commentTexts, "It will. We start next month.", "It should follow the setting of the system.")
	p.click("Comment")
	p.expect("dialog[open] h2", "Log in")
	p.click("Cancel")
	p.click("All ideas")
}

func (b boardUsers) logIn() {
	b.ann.click("Log in")
	b.ann.submitAccount("ann@example.com", "wrong")
	b.ann.waitFor("dialog[open] [role=alert]:not(:empty)")
	b.ann.keepPicture("board-login")
	b.ann.submitAccount("ann@example.com", boardPassword)
	b.ann.expect("#name", "Ann")
	b.annAgain.expect("#name", "Ann")
	b.sam.click("Log in")
	b.sam.submitAccount("sam@example.com", boardPassword)
	b.sam.expect("#name", "Sam from Support")
}

func (b boardUsers) register(t *testing.T) {
	p := b.cleo
	p.click("Register")
	p.submitAccount("cleo@example.com", "short")
	p.waitText("dialog[open] [role=alert]", "8 characters")
	p.submitAccount("cleo@example.com", boardPassword)
	p.waitText("#notice", "Open the link")
	eval[string](p, "location.hash = $1", b.mailedLink(t, "verify"))
	p.expect("dialog[open] h2", "Log in")
	p.submitAccount("cleo@example.com", boardPassword)
	p.waitFor("#logout:not([hidden])")
	p.click("Post an idea")
	p.fill("Name*", "ANN")
	p.click("Continue")
	p.waitText("dialog[open] [role=alert]", "taken")
	p.fill("Name*", "Cleo")
	p.click("Continue")
	p.expect("#name", "Cleo")
}

// expectEverywhere waits until all tabs show the texts, without a reload.
func (b boardUsers) expectEverywhere(selector string, want ...string) {
	for _, p := range []*page{b.ann, b.annAgain, b.cleo, b.sam, b.visitor} {
		p.expect(selector, want...)
	}
}

func (b boardUsers) vote() {
	b.visitor.expect(voteCounts, "2", "1", "0")
	eval[bool](b.visitor, `Boolean(window.firstCard = document.querySelector("#ideas article"))`)
	b.cleo.click("Vote for " + shortcuts + "*")
	b.expectEverywhere(voteCounts, "2", "1", "1") // of two ideas with equal votes, the newer one is first
	if !eval[bool](b.visitor, "firstCard.isConnected") {
		b.visitor.t.Error("a vote has replaced the card of another idea")
	}
	b.cleo.expect(voteCounts+"[aria-pressed=true]", "1")
	b.annAgain.click("Vote for " + csvExport + "*") // withdraws the vote
	b.expectEverywhere(ideaTitles, darkMode, shortcuts, csvExport)
	b.ann.expect(voteCounts, "2", "1", "0")
	b.ann.expect(voteCounts+"[aria-pressed=true]", "2")

	b.visitor.click("Newest")
	b.visitor.expect(ideaTitles, darkMode, csvExport, shortcuts)
	b.visitor.expect("#orders [aria-current=true]", "Newest")
	b.visitor.click("Most votes")
	b.visitor.expect(ideaTitles, darkMode, shortcuts, csvExport)
}

// outlastTokens waits until the node rejects the tokens of all tabs. A refresh token that both of Ann's tabs use would end the session.
func (b boardUsers) outlastTokens(t *testing.T) {
	clock := b.session(t, "ben")
	until(t, "the end of an access token", func() bool {
		_, problem := clock.ask(t, "GET", "/v1/auth/me", nil)
		return problem["code"] == "token-expired"
	})
	b.ann.click("Vote for " + shortcuts + "*")
	b.expectEverywhere(voteCounts, "2", "2", "0")
	b.annAgain.click("Vote for " + csvExport + "*")
	b.expectEverywhere(voteCounts, "2", "2", "1")
	refreshes := slices.DeleteFunc(slices.Concat(b.ann.requests("/v1/auth/refresh"), b.annAgain.requests("/v1/auth/refresh")),
		func(r request) bool { return r.method != http.MethodPost })
	if len(refreshes) == 0 || slices.ContainsFunc(refreshes, func(r request) bool { return r.status >= 400 }) {
		t.Errorf("Ann's refreshes: %v", refreshes)
	}
}

const (
	markupTitle = `<img src=x onerror=alert(1)> & "calendar"`
	draft       = "Half a sentence"
)

func (b boardUsers) postAndComment() {
	b.cleo.click("Post an idea")
	b.cleo.fill("Title", markupTitle)
	b.cleo.fill("Description", "Show <b>due dates</b>\nin a month view.")
	b.cleo.keepPicture("board-post")
	b.cleo.click("Post")
	b.cleo.expect(ideaTitles, markupTitle)
	b.visitor.expect(ideaTitles, darkMode, shortcuts, csvExport, markupTitle)

	b.ann.click(markupTitle)
	b.ann.expect(ideaTitles, markupTitle)
	b.cleo.fill("Your comment", draft)
	b.ann.click("Vote for *")
	b.ann.fill("Your comment", "Yes, with a feed for my phone.")
	b.ann.click("Comment")
	b.cleo.expect(commentTexts, "Yes, with a feed for my phone.")
	b.cleo.expect(voteCounts, "1")
	b.cleo.waitText("#comments .author", "Ann, ")
	if got := b.cleo.value("#comment textarea"); got != draft {
		b.cleo.t.Errorf("a live update changed the draft to %q", got)
	}
	b.annAgain.expect("#ideas .comments", "2 comments", "0 comments", "1 comment", "0 comments")
	b.cleo.inspect("board-idea")
}

func (b boardUsers) setStatus() {
	b.cleo.expect("#ideas select:not([hidden])")
	b.sam.click("Newest")
	b.sam.expect(ideaTitles, markupTitle, darkMode, csvExport, shortcuts)
	eval[bool](b.sam, `Object.assign(document.querySelector("#ideas select"), {value: "declined"}).dispatchEvent(new Event("change"))`)
	b.cleo.expect("#ideas .status", "declined")
	b.visitor.expect("#ideas .status", "planned", "done", "declined", "open")
	b.sam.inspect("board-staff")
}

func (b boardUsers) deleteIdea(t *testing.T) {
	b.sam.click("Delete")
	b.visitor.expect(ideaTitles, darkMode, shortcuts, csvExport)
	b.ann.expect(ideaTitles)
	b.ann.expect(commentTexts)
	until(t, "the deletion of its comment and its vote", func() bool {
		return b.count(t, "comment") == 2 && b.count(t, "vote") == 5
	})
}

// logOut checks that a logout reaches the other tab, which then reads as a visitor.
func (b boardUsers) logOut() {
	b.ann.click("Log out")
	b.annAgain.expect("#name", "")
	b.annAgain.expect(voteCounts + "[aria-pressed=true]")
	b.annAgain.expect(voteCounts, "2", "2", "1")
	b.annAgain.expect("#error", "")
}

// resetPassword checks that a reset in one browser logs the user out in another.
func (b boardUsers) resetPassword(t *testing.T) {
	p := b.visitor
	p.click("Log in")
	p.click("Forgot password")
	p.fill("E-mail address", "cleo@example.com")
	p.click("Continue")
	eval[string](p, "location.hash = $1", b.mailedLink(t, "reset"))
	p.fill("New password", "another long password")
	p.click("Continue")
	p.waitText("#notice", "Your password is set")
	b.cleo.expect("#name", "")
	p.click("Log in")
	p.submitAccount("cleo@example.com", "another long password")
	p.expect("#name", "Cleo")
}

// list returns the objects of a type on the board, as a visitor reads them.
func (b board) list(t *testing.T, objectType string) []any {
	t.Helper()
	return user{node: b.node}.must(t, "GET", "/v1/objects?scope_id="+b.scope+"&type="+objectType, nil)["items"].([]any)
}

func (b board) count(t *testing.T, objectType string) int {
	t.Helper()
	return len(b.list(t, objectType))
}

// find returns the ID of the object whose data has a text in a member.
func (b board) find(t *testing.T, objectType, member, text string) string {
	t.Helper()
	for _, item := range b.list(t, objectType) {
		if o := item.(object); strings.HasPrefix(o["data"].(object)[member].(string), text) {
			return o["id"].(string)
		}
	}
	t.Fatalf("no %s has the %s %q", objectType, member, text)
	return ""
}
