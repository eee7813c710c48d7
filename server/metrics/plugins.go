package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Plugins has the measurements of the hooks that a node runs. No label identifies a plugin or a tenant.
type Plugins struct {
	runs     *prometheus.CounterVec
	duration *prometheus.HistogramVec
}

// NewPlugins registers the measurements. processes returns the number of the node's plugin processes.
func NewPlugins(r prometheus.Registerer, processes func() int) *Plugins {
	m := &Plugins{
		runs: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "weir_plugin_runs_total", Help: "Runs of before-hooks and after-hooks, by ok or the cause of their failure.",
		}, []string{"hook", "outcome"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "weir_plugin_run_seconds", Help: "Time of a run, without its compilation and its wait for a core.", Buckets: prometheus.ExponentialBuckets(0.001, 3, 10),
		}, []string{"hook"}),
	}
	for _, hook := range []string{"before", "after"} {
		m.runs.WithLabelValues(hook, "ok")
		m.duration.WithLabelValues(hook)
	}
	r.MustRegister(m.runs, m.duration, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "weir_plugin_processes", Help: "Child processes that run or compile plugins.",
	}, func() float64 { return float64(processes()) }))
	return m
}

// Observe records a run.
func (m *Plugins) Observe(hook, outcome string, took time.Duration) {
	m.runs.WithLabelValues(hook, outcome).Inc()
	m.duration.WithLabelValues(hook).Observe(took.Seconds())
}
