// Package metrics defines the Prometheus metrics of a node.
package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
)

// Registry has the measurements of a node. Durations are observed when they occur; most
// other values are read when the metrics are collected.
type Registry struct {
	// All has all measurements. Requests has the measurements of HTTP requests, which other nodes
	// ask for often.
	All, Requests     *prometheus.Registry
	steps             map[cluster.Step]prometheus.Histogram
	applied           *prometheus.HistogramVec
	loads             prometheus.Histogram
	answers, refusals *prometheus.CounterVec
}

// durations are buckets from a tenth of a millisecond to some seconds.
var durations = prometheus.ExponentialBuckets(0.0001, 3, 11)

// New returns a registry with the measurements that need no component of the node.
func New() *Registry {
	m := &Registry{
		All: prometheus.NewRegistry(), Requests: prometheus.NewRegistry(), steps: map[cluster.Step]prometheus.Histogram{},
		applied: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "raft_apply_duration_seconds", Help: "Time to apply a log entry, by the operation that all its commands call, or several.", Buckets: durations,
		}, []string{"command"}),
		loads: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "search_load_seconds", Help: "Time to load a shard, a column or words into the cache of queries.", Buckets: prometheus.ExponentialBuckets(0.001, 4, 9),
		}),
		answers: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "weir_federation_requests_total", Help: "Requests of partners, by their name and the code of the answer.",
		}, []string{"name", "code"}),
		refusals: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "weir_federation_refused_connections_total", Help: "Connections to the federation port that were refused: rate, connections, unknown-key or tls.",
		}, []string{"reason"}),
	}
	for step, o := range map[cluster.Step]prometheus.HistogramOpts{
		cluster.LogSync:     {Name: "weir_log_sync_seconds", Help: "Time to write and sync log entries or a vote."},
		cluster.EngineFlush: {Name: "weir_engine_flush_seconds", Help: "Time to write the memory tables of the storage engine to disk."},
		cluster.Propose:     {Name: "raft_propose_duration_seconds", Help: "Time from the proposal of a command on this node to its outcome."},
	} {
		o.Buckets = durations
		m.steps[step] = prometheus.NewHistogram(o)
		m.All.MustRegister(m.steps[step])
	}
	m.answers.WithLabelValues(wire.CallHeartbeat, "ok")
	m.refusals.WithLabelValues("unknown-key")
	m.All.MustRegister(
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}), m.applied, m.loads, m.answers, m.refusals, m.Requests,
	)
	return m
}

// ObserveStep records the duration of a step of the cluster.
func (m *Registry) ObserveStep(step cluster.Step, took time.Duration) {
	m.steps[step].Observe(took.Seconds())
}

// ObserveApply records the time to apply a log entry.
func (m *Registry) ObserveApply(operation string, took time.Duration) {
	m.applied.WithLabelValues(operation).Observe(took.Seconds())
}

// ObserveLoad records the time of a load into the cache of queries.
func (m *Registry) ObserveLoad(took time.Duration) { m.loads.Observe(took.Seconds()) }

// CountAnswer counts a request of a partner.
func (m *Registry) CountAnswer(name string, code fault.Code) {
	m.answers.WithLabelValues(name, string(code)).Inc()
}

// CountRefusal counts a connection that the federation port refused.
func (m *Registry) CountRefusal(reason string) { m.refusals.WithLabelValues(reason).Inc() }

// AddSources adds the metrics that are read from the components of a node.
func (m *Registry) AddSources(s *Sources) error {
	jobs, err := newJobMetrics(s.Gateway)
	if err == nil {
		m.All.MustRegister(collector{s}, connectorMetrics{s}, wrapperMetrics{s.Keys}, jobs)
	}
	return err
}

// Page has the registry for the metrics of the HTTP server, and the source of /metrics.
type Page struct {
	prometheus.Registerer
	prometheus.Gatherer
}
