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

	"github.com/weir-store/weir/tests/bench/sample"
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

// recordFrames notes the time from each frame to the next one. Its memory is fixed, and outside of the measured heap.
const recordFrames = `(() => {
	const times = new Float32Array(100_000);
	let [frames, last] = [0, performance.now()];
	requestAnimationFrame(function record() {
		times[frames++ % times.length] = performance.now() - last;
		last = performance.now();
		requestAnimationFrame(record);
	});
	window.frameTime = (share) => times.slice(0, frames).sort()[Math.floor(share * (Math.min(frames, times.length) - 1))];
	return true;
})()`

// turnWheel scrolls by 60 pixels in each frame, which is 100 rows a second, for $1 milliseconds.
const turnWheel = `new Promise((done) => {
	const end = performance.now() + $1;
	requestAnimationFrame(function turn() {
		scrollBy(0, 60);
		if (performance.now() < end) requestAnimationFrame(turn);
		else done(true);
	});
})`

// BenchmarkLongList opens the list of objects twice in each iteration, with an empty and with a filled browser cache, and reports the
// median times. Then it scrolls evenly and reports the times of the frames, and holds the End key and reports the heap.
// It fails if the page grows with the rows that it has shown.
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
		p.waitTotal(*manyObjects)
		p.wait(`window.firstRows && performance.getEntriesByName("first-contentful-paint")[0]`)
		for name, expression := range map[string]string{
			"first-paint": `performance.getEntriesByName("first-contentful-paint")[0].startTime`,
			"first-rows":  `firstRows`,
			"types":       `performance.getEntriesByType("resource").findLast((r) => r.name.includes("group_by=type")).responseEnd`,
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

	eval[bool](p, recordFrames)
	eval[bool](p, turnWheel, min(*scrollTime/4, patience/2).Milliseconds())
	for unit, share := range map[string]float64{"frame-p50-ms": 0.5, "frame-p95-ms": 0.95, "frame-p99-ms": 0.99} {
		b.ReportMetric(eval[float64](p, "frameTime($1)", share), unit)
	}

	eval[bool](p, watchRows)
	p.press("j")
	// In the first tenth, the browser compiles the code and fills its caches.
	start := p.scroll(*scrollTime / 10)
	end := p.scroll(*scrollTime * 9 / 10)
	p.checkFlat(start, end)
	b.Logf("%d pages were loaded, the last row is %s", len(p.requests("/v1/objects")), p.text("tbody tr:last-child a"))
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
