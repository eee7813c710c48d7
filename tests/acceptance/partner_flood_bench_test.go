//go:build e2e

package acceptance_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/bench/sample"
)

// BenchmarkPartnerFlood reports the p50 and p99 of a user's creates and gets, with and without a flood from a partner. Each iteration
// has a quiet period and a flooded one.
func BenchmarkPartnerFlood(b *testing.B) {
	l := launchPartnerSite(b).active(b, weirInvites)
	f := flood{l.recorded(b), l.Misbehave().ClientFor, l.Status().Remote.Identity}
	var quiet, flooded callLatencies
	for b.Loop() {
		quiet.measure(b, l.weir)
		ctx, stop := context.WithCancel(b.Context())
		start, done := time.Now(), make(chan map[int]int, 1)
		go func() { done <- f.run(ctx, 1_000_000, floodConnections, floodStreams) }()
		flooded.measure(b, l.weir)
		stop()
		b.Logf("requests by status in %v: %v", time.Since(start).Round(time.Millisecond), <-done)
	}
	b.Logf("%d quiet and %d flooded calls of each kind", len(quiet.creates), len(flooded.creates))
	b.ReportMetric(0, "ns/op") // omitted, because the periods have a fixed length
	reportSlowdown(b, "create", quiet.creates, flooded.creates)
	reportSlowdown(b, "get", quiet.gets, flooded.gets)
}

// callLatencies contains the latencies of calls under one condition.
type callLatencies struct{ creates, gets sample.Sample }

// measure creates and gets an object every 10 ms for one period. It omits the warmup, in which a flood opens its connections.
func (c *callLatencies) measure(b *testing.B, p *party) {
	b.Helper()
	const period, warmup = 7 * time.Second, 2 * time.Second
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	for began := time.Now(); time.Since(began) < period; <-tick.C {
		start := time.Now()
		id := p.must(b, "POST", "/v1/objects", json.RawMessage(memo))["id"].(string)
		created := time.Now()
		p.must(b, "GET", "/v1/objects/"+id, nil)
		if start.Sub(began) > warmup {
			c.gets = append(c.gets, sample.Milliseconds(time.Since(created)))
			c.creates = append(c.creates, sample.Milliseconds(created.Sub(start)))
		}
	}
}

// reportSlowdown reports the p50 and p99 of a call under both conditions, and their ratios.
func reportSlowdown(b *testing.B, call string, quiet, flooded sample.Sample) {
	b.Helper()
	if len(quiet) == 0 || len(flooded) == 0 {
		b.Fatalf("no %s started after the warmup: %d quiet, %d flooded", call, len(quiet), len(flooded))
	}
	for _, percent := range []float64{50, 99} {
		name := fmt.Sprintf("%s-p%.0f", call, percent)
		b.ReportMetric(quiet.At(percent), name+"-quiet-ms")
		b.ReportMetric(flooded.At(percent), name+"-flooded-ms")
		b.ReportMetric(flooded.At(percent)/quiet.At(percent), name+"-ratio")
	}
}
