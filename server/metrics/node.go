package metrics

import (
	"context"
	"crypto/x509"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/blobs"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/search"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/worker/circuit"
	"github.com/weir-store/weir/worker/notify"
	"github.com/weir-store/weir/worker/runner"
	"github.com/weir-store/weir/worker/witness"
)

// Sources are the components of a node that are read when the metrics are collected.
type Sources struct {
	Cluster   *cluster.Node
	Gateway   *gateway.Gateway
	Tasks     *runner.Runner
	Engine    *badgerdb.DB
	Cache     *rowcache.Engine
	Search    *search.Cache
	Keys      *keyring.Store
	Calls     *Calls
	Circuits  *circuit.Board
	Notified  *notify.Totals
	Witnesses *witness.Collector
	Work      growth.WorkMeter
	// BackupEnded is in seconds since 1970.
	BackupEnded   *atomic.Int64
	BackupsFailed *atomic.Uint64
	// Certificates returns the certificates by their use.
	Certificates func() map[string]*x509.Certificate
	// Network reports the progress of connectors, within PeerTimeout.
	Network     connector.Network
	PeerTimeout time.Duration
}

// collector reports the metrics in metricList.
type collector struct{ *Sources }

// reading has the values that several metrics share, read at one moment.
type reading struct {
	cluster.Status
	node          *Sources
	scrub         cluster.ScrubStatus
	chunks        blobs.Status
	fetched       uint64
	size          badgerdb.Size
	rows, answers rowcache.Count
	// opened and closed count states that were opened for requests; free is how many more
	// may be open.
	opened, closed, free uint64
	head                 state.Head
	tasks                []system.Task
	outbox               []*outbox.Totals
	checkpointValid      bool
	rotations            rotation.Totals
	deployments          deployments.Totals
	backups              *backups.Schedule
	epoch, marked        uint64
	needsCopy            float64
	erasures             int
	work                 []growth.Work
	impersonations       struct{ active, most, reads, writes uint64 }

	oldest struct{ purge, run state.Time }
}

// secondsSince returns the age of a time; 0 if it is not set or in the future.
func (r *reading) secondsSince(t state.Time) float64 {
	if t == 0 {
		return 0
	}
	return max(0, float64(r.node.Cluster.Now().UnixMicro()-int64(t))/1e6)
}

func (c collector) read() (*reading, error) {
	r := &reading{node: c.Sources, backups: &backups.Schedule{}, Status: c.Cluster.Status(), size: c.Engine.Size()}
	r.tasks = c.Tasks.Status()
	r.rows, r.answers = c.Cache.Counts()
	if s := c.Cluster.Chunks(); s != nil {
		r.chunks, r.fetched = s.Known(), s.Fetched()
	}
	var err error
	if r.scrub, err = c.Cluster.Scrub(context.Background(), "", false); err != nil {
		return nil, err
	}
	return r, c.Gateway.Look(func(v state.View) error {
		r.opened, r.closed, r.free = c.Gateway.OpenStates() // including this one
		r.checkpointValid, r.rotations = audit.CheckpointValid(v), rotation.TotalsOf(v)
		r.deployments, r.epoch = deployments.TotalsOf(v), keys.Load(v).Current.Number
		r.backups = backups.Load(v)
		r.marked, r.erasures = keys.Load(v).Marked, len(erasure.Open(v))
		if _, members := c.Cluster.Servers(); keys.Unrecoverable(v, members) {
			r.needsCopy = 1
		}
		for _, p := range outbox.Policies() {
			r.outbox = append(r.outbox, outbox.TotalsOf(v, p.Kind))
		}
		r.oldest.purge, r.oldest.run = lifecycle.Oldest(v)
		r.work = c.Work.Recent(v, state.Time(c.Cluster.Now().UnixMicro()), rankedTenants)
		i := &r.impersonations
		i.active, i.most = impersonation.Usage(v, state.Time(c.Cluster.Now().UnixMicro()))
		i.reads, i.writes = impersonation.Totals(v)
		r.head, err = state.LoadHead(v)
		return err
	})
}

// Describe implements prometheus.Collector.
func (c collector) Describe(ch chan<- *prometheus.Desc) {
	for i := range metricList {
		ch <- metricList[i].describe()
	}
}

// Collect implements prometheus.Collector.
func (c collector) Collect(ch chan<- prometheus.Metric) {
	r, err := c.read()
	if err != nil {
		ch <- prometheus.NewInvalidMetric(metricList[0].describe(), err)
		return
	}
	for i := range metricList {
		m := &metricList[i]
		desc := m.describe()
		m.read(r, func(value float64, label ...string) {
			ch <- prometheus.MustNewConstMetric(desc, m.kind, value, label...)
		})
	}
}

// metric is read when the metrics are collected. It has at most one label, with one value
// for each call of add.
type metric struct {
	name, help string
	label      string
	kind       prometheus.ValueType
	read       func(r *reading, add func(value float64, label ...string))
}

func (m *metric) describe() *prometheus.Desc {
	var labels []string
	if m.label != "" {
		labels = []string{m.label}
	}
	return prometheus.NewDesc(m.name, m.help, labels, nil)
}

func gauge(name, help string, value func(r *reading) float64) metric {
	return metric{name, help, "", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) { add(value(r)) }}
}

func counter(name, help string, count func(r *reading) uint64) metric {
	return metric{name, help, "", prometheus.CounterValue, func(r *reading, add func(float64, ...string)) { add(float64(count(r))) }}
}

// poolMetric is a metric of the open states, in the form of a connection pool.
func poolMetric(name, help string, kind prometheus.ValueType, count func(r *reading) uint64) metric {
	return metric{name, help, "db", kind, func(r *reading, add func(float64, ...string)) { add(float64(count(r)), "badger") }}
}

// certificateMetric is a metric of the certificates in use.
func certificateMetric(name, help string, when func(c *x509.Certificate) time.Time) metric {
	return metric{name, help, "use", prometheus.GaugeValue, func(r *reading, add func(float64, ...string)) {
		for use, c := range r.node.Certificates() {
			add(float64(when(c).Unix()), use)
		}
	}}
}

// taskMetric is a metric of the leader's tasks.
func taskMetric(name, help string, kind prometheus.ValueType, value func(t *system.Task) float64) metric {
	return metric{name, help, "task", kind, func(r *reading, add func(float64, ...string)) {
		for i := range r.tasks {
			add(value(&r.tasks[i]), r.tasks[i].Name)
		}
	}}
}

func oneIf(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// unixSeconds returns 0 for the zero time.
func unixSeconds(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.Unix())
}
