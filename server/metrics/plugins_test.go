package metrics

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
)

func TestPluginRunsAreCountedByHookAndOutcome(t *testing.T) {
	t.Parallel()
	r := prometheus.NewRegistry()
	m := NewPlugins(r, func() int { return 3 })
	m.Observe("before", "ok", 250*time.Millisecond)
	m.Observe("before", "ok", 250*time.Millisecond)
	m.Observe("after", "timeout", 10*time.Second)
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, f := range families {
		for _, s := range f.GetMetric() {
			name := f.GetName()
			for _, l := range s.GetLabel() {
				name += " " + l.GetValue()
			}
			got = append(got, fmt.Sprint(name, ": ", s.GetCounter().GetValue()+s.GetGauge().GetValue()+s.GetHistogram().GetSampleSum()))
		}
	}
	want := []string{
		"weir_plugin_processes: 3", "weir_plugin_run_seconds after: 10", "weir_plugin_run_seconds before: 0.5",
		"weir_plugin_runs_total after ok: 0", "weir_plugin_runs_total after timeout: 1", "weir_plugin_runs_total before ok: 2",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
