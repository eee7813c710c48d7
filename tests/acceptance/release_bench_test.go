//go:build e2e

package acceptance_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/tests/bench/sample"
)

// compareRates sends two calls in turn from concurrent clients, and reports the rate of the second relative to the first.
func compareRates(b *testing.B, first, second func(client, n int) (answer, error)) {
	b.Helper()
	timed := func(send func(client, n int) (answer, error)) float64 {
		start := time.Now()
		sendConcurrently(b, send)
		return time.Since(start).Seconds()
	}
	var ratios sample.Sample
	for b.Loop() {
		ratios = append(ratios, timed(first)/timed(second))
	}
	b.ReportMetric(ratios.At(25), "ratio-p25")
	b.ReportMetric(ratios.At(50), "ratio-p50")
	b.ReportMetric(ratios.At(75), "ratio-p75")
}

// BenchmarkCreatesInAnEnvironment compares creates in an environment with creates outside of it.
func BenchmarkCreatesInAnEnvironment(b *testing.B) {
	w := launchWorkspace(b)
	create := func(in object) func(int, int) (answer, error) {
		return func(int, int) (answer, error) { return w.try(b.Context(), "POST", "/v1/objects", in) }
	}
	compareRates(b, create(object{"type": "note", "data": object{}}), create(object{"type": "note", "data": object{}, "environment_id": w.id}))
}

// BenchmarkMoves compares moves in a pipeline with updates. In each round, the clients update their own objects, and then move them as often.
func BenchmarkMoves(b *testing.B) {
	w := launchWorkspace(b)
	review := newReviewPipeline(b, w)
	compareRates(b, review.update, review.move)
}

// BenchmarkRollbackOfDeployment reports the time from a rollback of 10 objects to the start of the worker's program. It needs nginx.
func BenchmarkRollbackOfDeployment(b *testing.B) {
	s := newWebsite(b)
	scope := s.get("/v1/targets/" + s.target)["scope_id"].(string)
	for range 9 {
		s.post(201, "/v1/scopes/"+scope+"/projections", `{"object_id":"`+s.post(201, "/v1/objects", `{"type":"page","data":{}}`)+`"}`)
	}
	s.work("date +%s%6N; ./deploy.sh", 20)
	for range 2 {
		s.deploy()
		s.settle()
	}
	var delays sample.Sample
	for b.Loop() {
		sent := time.Now()
		id := s.post(201, "/v1/targets/"+s.target+"/rollback", `{}`)
		s.settle()
		started := time.UnixMicro(int64(s.get("/v1/deployments/" + id)["result"].(float64)))
		delays = append(delays, sample.Milliseconds(started.Sub(sent)))
	}
	b.ReportMetric(delays.At(50), "start-p50-ms")
	b.ReportMetric(delays.At(100), "start-max-ms")
}
