//go:build e2e

package webapps_test

import (
	"net/http"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/bench/sample"
)

// BenchmarkMiddleware reports the time that each middleware adds to a request: the difference between the median latencies of a checked
// and an open path. Neither has a view that calls the store.
func BenchmarkMiddleware(b *testing.B) {
	p := newProject(b, 1)
	w := newWorld(b, p)
	for _, framework := range frameworks {
		for _, m := range []mode{hostMode, bearerMode} {
			b.Run(framework+"/"+string(m), func(b *testing.B) {
				url, credentials := startApp(b, p, framework, m, p.Nodes()[0]), m.credentials(w.alice)
				var checked, open sample.Sample
				for b.Loop() {
					checked = append(checked, latency(b, url+"/checked", credentials))
				}
				for range checked {
					open = append(open, latency(b, url+"/health", credentials))
				}
				b.ReportMetric(0, "ns/op") // omitted, because it includes the framework
				b.ReportMetric(checked.Median()-open.Median(), "added-p50-ms")
			})
		}
	}
}

// latency returns the milliseconds of a GET request that must succeed.
func latency(b *testing.B, url string, h headers) float64 {
	b.Helper()
	start := time.Now()
	got := send(b, url, h, "")
	took := time.Since(start)
	if got.status != http.StatusOK {
		b.Fatalf("%s: status %d, want 200\n%s", url, got.status, got.body)
	}
	return sample.Milliseconds(took)
}
