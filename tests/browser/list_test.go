//go:build e2e

package browser_test

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/heapprofiler"
	"github.com/chromedp/cdproto/memory"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp/kb"
)

// createRows creates objects whose titles are the numbers from first to last, in order if there is one worker.
// They also have values of several kinds.
func createRows(tb testing.TB, u user, first, last, workers int) {
	tb.Helper()
	var group sync.WaitGroup
	for worker := range workers {
		group.Go(func() {
			for start := first + 100*worker; start <= last; start += 100 * workers {
				var operations []object
				for n := start; n <= min(last, start+99); n++ {
					data := object{"title": strconv.Itoa(n), "status": []string{"open", "closed"}[n%2], "hours": n % 40, "due": fmt.Sprintf("2027-03-%02d", 1+n%28)}
					operations = append(operations, object{"op": "object.create", "input": object{"type": "row", "data": data}})
				}
				u.must(tb, "POST", "/v1/batch", object{"operations": operations})
			}
		})
	}
	group.Wait()
	if tb.Failed() {
		tb.FailNow()
	}
}

// watchRows records the maximum number of rows, and the first place at which their numbers do not descend by one.
const watchRows = `!new MutationObserver(() => {
	const rows = [...document.querySelectorAll("a.opens")].map((a) => Number(a.textContent));
	window.mostRows = Math.max(window.mostRows ?? 0, rows.length);
	rows.forEach((n, i) => i > 0 && n !== rows[i - 1] - 1 && (window.gap ??= rows[i - 1] + " is followed by " + n));
}).observe(document.querySelector("weir-list tbody"), { childList: true })`

// hold presses keys until a condition holds for the numbers of the first row and the last one.
func (p *page) hold(keys string, done func(first, last int) bool) {
	p.t.Helper()
	var rows [2]int
	for before := rows; rows[0] == 0 || !done(rows[0], rows[1]); before = rows {
		until(p.t, fmt.Sprint("other rows than ", before), func() bool {
			p.press(keys)
			rows = eval[[2]int](p, `[0, -1].map((i) => Number([...document.querySelectorAll("a.opens")].at(i).textContent))`)
			return rows != before
		})
	}
}

// usage is the memory of a tab after garbage collection.
type usage struct{ heap, nodes, listeners int64 }

func (p *page) usage() usage {
	p.t.Helper()
	p.settle()
	eval[bool](p, `new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(() => done(true))))`)
	devtools(p, heapprofiler.CollectGarbage, cdp.Empty{})
	counters := devtools(p, memory.GetDOMCounters, cdp.Empty{})
	return usage{int64(devtools(p, runtime.GetHeapUsage, cdp.Empty{}).UsedSize), counters.Nodes, counters.JsEventListeners}
}

func (p *page) checkFlat(start, end usage) {
	p.t.Helper()
	p.t.Logf("after garbage collection: %+v at the start, %+v at the end", start, end)
	if end.nodes > start.nodes*11/10 || end.listeners > start.listeners*11/10 {
		p.t.Error("the number of nodes or listeners has grown by more than 10 %")
	}
	if most := eval[int](p, "mostRows"); most > 200 {
		p.t.Errorf("the page had %d rows", most)
	}
}

func TestLongList(t *testing.T) {
	const rows = 2000
	w := sharedWorld(t)
	u := w.newUser(t, "Lena Long")
	createRows(t, u, 1, rows, 1)
	p := newPage(t, w.store)
	p.signInWithKey(u, "/objects")
	eval[bool](p, watchRows)
	p.press("j")
	p.hold(kb.End, func(_, last int) bool { return last < rows-300 })
	start := p.usage()
	p.hold(kb.End, func(_, last int) bool { return last == 1 })
	p.checkFlat(start, p.usage())

	// The first page is now another one than the one that was shown.
	createRows(t, u, rows+1, rows+7, 1)
	p.hold(kb.PageUp+kb.PageUp+kb.PageUp+kb.PageUp, func(first, _ int) bool { return first >= rows })
	if gap := eval[string](p, `window.gap ?? ""`); gap != "" {
		t.Errorf("rows are lost or doubled: %s", gap)
	}
}

// The server ends a page early if few items match. The list keeps its first rows, and does not read on without being asked.
func TestShortPages(t *testing.T) {
	w := sharedWorld(t)
	u := w.newUser(t, "Sam Short")
	createRows(t, u, 1, 15, 1)
	p := newPage(t, w.store)
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if r.URL.Path == "/v1/objects" {
			r.URL.RawQuery += "&limit=1"
		}
		next.ServeHTTP(w, r)
	})
	p.signInWithKey(u, "/objects")
	p.waitFor(".further")
	if rows := p.texts("a.opens"); len(rows) != 10 || rows[0] != "15" {
		t.Errorf("before the user asks for more, the rows are %v", rows)
	}
	p.click("Search further")
	p.wait(`document.querySelectorAll("a.opens").length === 15 && !document.querySelector(".further")`)

	// A change offers a refresh, and causes no read.
	until(t, "the button for a refresh", func() bool {
		createRows(t, u, 16, 16, 1) // again if the stream was not open yet
		return p.has("header.heading button:not([hidden])")
	})
	if first := p.text("a.opens"); first != "15" {
		t.Errorf("the list was read again: its first row is %s", first)
	}
	p.click("Refresh")
	p.waitText("a.opens", "16")
}

func TestFilterWithResponsesOutOfOrder(t *testing.T) {
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.owner, "/objects")
	// Without their signals, calls cannot be cancelled, as if their responses were already in the browser.
	eval[bool](p, `!!(window.fetch = ((fetch) => (url, options) => fetch(url, { ...options, signal: undefined }))(fetch))`)
	gates := map[string]chan struct{}{"offer": make(chan struct{}), "note": make(chan struct{}), "contract": make(chan struct{})}
	p.proxy.intercept(func(w http.ResponseWriter, r *http.Request, next http.Handler) {
		if kind := r.URL.Query().Get("type"); kind != "" {
			select {
			case <-gates[kind]: // the parts of a word are never answered
			case <-r.Context().Done():
				return
			}
		}
		next.ServeHTTP(w, r)
	})
	calls := func(kind string) []request {
		return slices.DeleteFunc(p.requests("/v1/objects"), func(r request) bool { return r.url.Path != "/v1/objects" || r.url.Query().Get("type") != kind })
	}
	const state = `[...document.querySelectorAll("a.opens")].map((a) => a.href).join()`
	before := eval[string](p, state)
	p.click("Type")
	for _, kind := range []string{"offer", "note", "contract"} {
		p.press("a", kb.ModifierCtrl)
		p.press(kind)
		until(t, "the call for "+kind, func() bool { return len(calls(kind)) > 0 })
	}
	release := func(kind string) {
		close(gates[kind])
		until(t, "the response for "+kind, func() bool { return calls(kind)[0].status != 0 })
		eval[bool](p, `fetch("/v1/audit/keys").then(() => true)`) // the page has now read the earlier response
	}
	release("note")
	if got := eval[string](p, state); got != before {
		t.Errorf("before the last response, the list has changed from %s to %s", before, got)
	}
	release("contract")
	p.waitText("header.heading", "43 objects")
	release("offer")
	kinds := eval[[]string](p, `[...document.querySelectorAll("a.opens")].map((a) => a.innerText.split(" ")[0])`)
	if got := fmt.Sprint(slices.Compact(kinds), p.location()); got != "[Contract]/objects?type=contract" {
		t.Errorf("types and address are %s", got)
	}
}

func TestObjectsByTheirData(t *testing.T) {
	w := sharedWorld(t)
	p := newPage(t, w.store)
	p.signInWithKey(w.owner, "/objects?filter="+url.QueryEscape("type = 'contract'"))
	p.waitText("header.heading", "43 objects")
	enter := func(placeholder, text string) {
		eval[bool](p, `Object.assign(document.querySelector(".filters input[placeholder^='" + $1 + "']"), { value: $2 }).dispatchEvent(new Event("input"))`, placeholder, text)
	}
	enter("Any words", "nowhere")
	p.waitText("main", "No object matches")
	enter("data.", "status = 1")
	p.waitText("main", "write data.status")

	p.visit("/objects?type=offer")
	for _, first := range []string{"Offer 1001", "Offer 1130"} {
		p.clickOn("th button", "Title")
		p.waitText("tbody tr:first-child", first)
	}
	p.visit("/objects?search=globex")
	p.waitText("td small", "customer: Globex")
	p.waitText("td mark", "Globex")
}
