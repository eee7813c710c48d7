//go:build e2e

package browser_test

import (
	"flag"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"
	cdppage "github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp/kb"

	"github.com/weir-store/weir/deploy/bench/sample"
)

var (
	manyObjects = flag.Int("objects", 100_000, "the number of objects in BenchmarkLongList")
	scrollTime  = flag.Duration("scroll", time.Minute, "the time for which BenchmarkLongList holds the End key")
)

// recordFirstRows runs before the scripts of the page.
const recordFirstRows = `new MutationObserver((_, observer) => {
	if (!document.querySelector("a.opens")) return;
	observer.disconnect();
	requestAnimationFrame(() => (window.firstRows = performance.now()));
}).observe(document, { childList: true, subtree: true })`

// BenchmarkLongList opens the list of objects twice in each iteration, with an empty and with a filled browser cache, and reports the
// median times. Then it scrolls once, and reports the heap. It fails if the page grows with the rows that it has shown.
func BenchmarkLongList(b *testing.B) {
	s := newStore(b, 3)
	u := s.newUser(b, "Lena Long")
	s.root.mustShell(b, "weir cluster configure --max-write-bytes-per-hour 100000000000")
	began := time.Now()
	createRows(b, u, 1, *manyObjects, 4)
	b.Logf("created %d objects in %v", *manyObjects, time.Since(began).Round(time.Second))

	p := newPage(b, s)
	p.signIn(u, "/rules")
	devtools(p, cdppage.AddScriptToEvaluateOnNewDocument, cdppage.AddScriptToEvaluateOnNewDocumentParams{Source: recordFirstRows})
	times := map[string]sample.Sample{} // by unit
	open := func(cache string) {
		p.open("/objects")
		p.wait(`window.firstRows && performance.getEntriesByName("first-contentful-paint")[0]`)
		for name, expression := range map[string]string{
			"first-paint": `performance.getEntriesByName("first-contentful-paint")[0].startTime`,
			"first-rows":  `firstRows`,
			"list-call":   `performance.getEntriesByType("resource").find((r) => r.name.includes("/v1/objects?")).duration`,
		} {
			unit := cache + "-" + name + "-ms"
			times[unit] = append(times[unit], eval[float64](p, expression))
		}
	}
	for b.Loop() {
		devtools(p, network.ClearBrowserCache, cdp.Empty{})
		open("uncached")
		open("cached")
	}
	b.ReportMetric(0, "ns/op") // omitted, because it includes the polling
	for unit, values := range times {
		b.ReportMetric(values.Median(), unit)
	}

	eval[bool](p, watchRows)
	p.press("j")
	// In the first tenth, the browser compiles the code and fills its caches.
	start := p.scroll(*scrollTime / 10)
	end := p.scroll(*scrollTime * 9 / 10)
	p.checkFlat(start, end)
	b.Logf("%d pages were loaded, the last row is %s", len(p.requests("/v1/objects")), p.text("tbody:last-child tr:last-child a"))
	b.ReportMetric(float64(end.heap)/1e6, "heap-MB")
	b.ReportMetric(100*float64(end.heap-start.heap)/float64(start.heap), "heap-growth-%")
}

// scroll presses the End key 30 times a second for a duration, and returns the memory of the tab after that.
func (p *page) scroll(d time.Duration) usage {
	p.t.Helper()
	repeat := time.NewTicker(time.Second / 30)
	defer repeat.Stop()
	for end := time.Now().Add(d); (<-repeat.C).Before(end); {
		p.press(kb.End)
	}
	return p.usage()
}
