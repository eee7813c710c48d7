package metrics

import (
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

const (
	// Users choose the values of the labels. Those after the first maxLabelValues count as otherLabel.
	maxLabelValues = 100
	otherLabel     = "other"
	// These bound the cost of one scrape. Older audit entries and further queues are not counted.
	maxCountedEntries = 500_000
	maxCountedQueues  = 10_000
)

// labelValues limits the values of a label.
type labelValues map[string]bool

func (l labelValues) of(value string) string {
	if !l[value] && len(l) == maxLabelValues {
		return otherLabel
	}
	l[value] = true
	return value
}

var (
	jobsDepth     = prometheus.NewDesc("jobs_depth", "Jobs of a queue that are queued, running or dead.", []string{"queue", "status"}, nil)
	jobsOldestAge = prometheus.NewDesc("jobs_oldest_age_seconds", "How long the oldest available job of a queue has waited; 0 while the queue is paused.", []string{"queue"}, nil)
)

// jobMetrics reports the jobs of the whole cluster, equally on each node. A scrape counts the audit entries since the previous
// one, so the metrics cost nothing in between, and include the jobs of schedules and expired leases.
type jobMetrics struct {
	store               runner.Store
	enqueued            prometheus.Counter
	processed, failures *prometheus.CounterVec
	duration            *prometheus.HistogramVec

	mu           sync.Mutex // guards the fields below
	counted      uint64     // the sequence of the last entry that was counted
	names, codes labelValues
}

func newJobMetrics(store runner.Store) (*jobMetrics, error) {
	m := &jobMetrics{
		store: store, names: labelValues{}, codes: labelValues{},
		enqueued: prometheus.NewCounter(prometheus.CounterOpts{Name: "jobs_enqueued_total", Help: "Jobs that were enqueued in the cluster."}),
		processed: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "jobs_processed_total", Help: "Jobs of the cluster that were completed, retried, released or cancelled, or are dead.",
		}, []string{"name", "status"}),
		failures: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "jobs_failures_total", Help: "Failed attempts in the cluster, by their error code.",
		}, []string{"name", "error"}),
		duration: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "jobs_duration_seconds", Help: "Time from the reservation of a job to the end of the attempt.", Buckets: prometheus.ExponentialBuckets(0.01, 4, 12),
		}, []string{"name"}),
	}
	m.processed.WithLabelValues(otherLabel, job.Completed)
	m.failures.WithLabelValues(otherLabel, otherLabel)
	m.duration.WithLabelValues(otherLabel)
	var err error
	m.counted, err = runner.Read(store, audit.Size)
	return m, err
}

func (m *jobMetrics) counters() []prometheus.Collector {
	return []prometheus.Collector{m.enqueued, m.processed, m.failures, m.duration}
}

// Describe implements prometheus.Collector.
func (m *jobMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, c := range m.counters() {
		c.Describe(ch)
	}
	ch <- jobsDepth
	ch <- jobsOldestAge
}

// Collect implements prometheus.Collector.
func (m *jobMetrics) Collect(ch chan<- prometheus.Metric) {
	m.mu.Lock()
	defer m.mu.Unlock()
	err := m.store.Look(func(v state.View) error {
		end := audit.Size(v)
		if collectQueues(ch, v, state.Time(m.store.Now().UnixMicro())) > 0 {
			audit.EachJob(v, max(m.counted, end-min(end, maxCountedEntries))+1, end, m.count)
		}
		m.counted = end
		return nil
	})
	if err != nil {
		ch <- prometheus.NewInvalidMetric(jobsDepth, err)
	}
	for _, c := range m.counters() {
		c.Collect(ch)
	}
}

func (m *jobMetrics) count(j *audit.JobChange) {
	switch j.Outcome {
	case job.Enqueued:
		m.enqueued.Inc()
	case job.Completed, job.Retried, job.Released, job.Cancelled, job.Dead:
		name := m.names.of(j.Name)
		m.processed.WithLabelValues(name, j.Outcome).Inc()
		if j.RunMicros > 0 {
			m.duration.WithLabelValues(name).Observe(float64(j.RunMicros) / 1e6)
		}
		if j.Error != "" {
			m.failures.WithLabelValues(name, m.codes.of(j.Error)).Inc()
		}
	}
}

// collectQueues reports the queues, and returns their number.
func collectQueues(ch chan<- prometheus.Metric, v state.View, now state.Time) (n int) {
	type sum struct {
		job.Counts
		age state.Time
	}
	sums, labels := map[string]sum{otherLabel: {}}, labelValues{}
	job.EachQueue(v, func(q job.Queue) bool {
		label := labels.of(q.Name)
		s := sums[label]
		s.Queued, s.Running, s.Dead = s.Queued+q.Queued, s.Running+q.Running, s.Dead+q.Dead
		if q.OldestAvailableAt != 0 && !q.Paused {
			s.age = max(s.age, now-q.OldestAvailableAt)
		}
		sums[label] = s
		n++
		return n < maxCountedQueues
	})
	for queue, s := range sums {
		for status, depth := range map[string]int{job.Queued: s.Queued, job.Running: s.Running, job.Dead: s.Dead} {
			ch <- prometheus.MustNewConstMetric(jobsDepth, prometheus.GaugeValue, float64(depth), queue, status)
		}
		ch <- prometheus.MustNewConstMetric(jobsOldestAge, prometheus.GaugeValue, float64(s.age)/1e6, queue)
	}
	return n
}
