package metrics

import (
	"fmt"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/tests/testkit"
)

func TestJobMetrics(t *testing.T) {
	s, registry := testkit.New(t), prometheus.NewPedanticRegistry()
	alice := s.User("alice")
	m, err := newJobMetrics(s.Gateway)
	if err != nil {
		t.Fatal(err)
	}
	registry.MustRegister(m)
	for i := range 105 {
		name := fmt.Sprintf("n%03d", i)
		in := job.EnqueueInput{Template: job.Template{Definition: job.Definition{Queue: name, Name: name, MaxAttempts: 1}}}
		if _, err := job.Enqueue.Call(t.Context(), alice, in); err != nil {
			t.Fatal(err)
		}
		if i == 0 {
			continue
		}
		out, err := job.Reserve.Call(t.Context(), alice, job.ReserveInput{Queue: name})
		if err != nil {
			t.Fatal(err)
		}
		s.Clock.Advance(time.Second)
		lease := job.LeaseInput{ID: out.Jobs[0].ID, LeaseToken: out.Jobs[0].LeaseToken}
		if _, err := job.Fail.Call(t.Context(), alice, job.FailInput{LeaseInput: lease, Error: job.Failure{Code: "busy"}}); err != nil {
			t.Fatal(err)
		}
	}
	for range 2 { // a second scrape counts nothing again
		families, err := registry.Gather()
		if err != nil {
			t.Fatal(err)
		}
		got := map[string]int{}
		for _, f := range families {
			for _, sample := range f.GetMetric() {
				series := f.GetName()
				for _, l := range sample.GetLabel() {
					series += " " + l.GetValue()
				}
				got[series] = int(sample.GetCounter().GetValue() + sample.GetGauge().GetValue() + sample.GetHistogram().GetSampleSum())
			}
		}
		for series, want := range map[string]int{
			"jobs_enqueued_total": 105, "jobs_processed_total n001 dead": 1, "jobs_processed_total other dead": 4, "jobs_failures_total busy n001": 1,
			"jobs_duration_seconds other": 4, "jobs_depth n000 queued": 1, "jobs_depth other dead": 5, "jobs_oldest_age_seconds n000": 104,
		} {
			if got[series] != want {
				t.Errorf("%s is %d, want %d", series, got[series], want)
			}
		}
	}
}
