//go:build e2e

package browser_test

import (
	"strings"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/network"

	"github.com/weir-store/weir/tests/bench/sample"
)

// timeForm opens the form of the command $2 in the console at $1, and returns the milliseconds until the frame that shows it.
const timeForm = `new Promise((done) => {
	const start = performance.now();
	new MutationObserver(() => document.querySelector("h1 + code")?.textContent === $2 && requestAnimationFrame(() => done(performance.now() - start)))
		.observe(document.body, { childList: true, subtree: true });
	history.pushState(null, "", $1 + "/run/" + $2), dispatchEvent(new PopStateEvent("popstate"));
})`

// BenchmarkForms reports the median times of the first paint, of the first form of the largest OpenAPI part, and of the next form of
// that part. Each iteration uses a new tab with an empty cache, which calls a node without the proxy.
func BenchmarkForms(b *testing.B) {
	w := sharedWorld(b)
	var firstPaint, firstForm, nextForm sample.Sample
	for b.Loop() {
		p := newPage(b, w.store)
		p.base = strings.Replace(w.Nodes()[0], "127.0.0.1", "localhost", 1) + "/console"
		p.signIn(w.owner, "/")
		devtools(p, network.ClearBrowserCache, cdp.Empty{})
		p.open("/")
		p.wait(`performance.getEntriesByName("first-contentful-paint")[0]`)
		firstPaint = append(firstPaint, eval[float64](p, `performance.getEntriesByName("first-contentful-paint")[0].startTime`))
		firstForm = append(firstForm, eval[float64](p, timeForm, p.base, "webhook.create"))
		nextForm = append(nextForm, eval[float64](p, timeForm, p.base, "schedule.create"))
	}
	b.ReportMetric(0, "ns/op") // omitted, because it includes the sign-in
	b.ReportMetric(firstPaint.Median(), "first-paint-ms")
	b.ReportMetric(firstForm.Median(), "first-form-ms")
	b.ReportMetric(nextForm.Median(), "next-form-ms")
}
