package metrics

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
)

// connectorMetrics reports the connectors on the leader. Labels contain the IDs of connectors, never their names.
type connectorMetrics struct{ *Sources }

func connectorMetric(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("weir_connector_"+name, help, append([]string{"connector"}, labels...), nil)
}

var (
	connectorStatus    = connectorMetric("status", "1 for the status of a connector that has not ended, as in weir connector status.", "status")
	connectorStopped   = connectorMetric("stopped", "1 if a connector sends nothing until weir connector retry.")
	connectorItems     = connectorMetric("items_total", "Items of a connector that have a receipt.", "direction", "outcome")
	connectorLag       = connectorMetric("lag_seconds", "The age of the oldest change of an active connector that has no receipt.")
	connectorBacklog   = connectorMetric("backlog", "Changes of an active connector that have no receipt.")
	connectorLeaseLeft = connectorMetric("lease_left_seconds", "The time until the imports of an active connector are hidden.")
	connectorAnswerAge = connectorMetric("answer_age_seconds", "The time since the partner of an active connector last answered a heartbeat.")
)

// Describe implements prometheus.Collector.
func (connectorMetrics) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{connectorStatus, connectorStopped, connectorItems, connectorLag, connectorBacklog, connectorLeaseLeft, connectorAnswerAge} {
		ch <- d
	}
}

// Collect implements prometheus.Collector.
func (m connectorMetrics) Collect(ch chan<- prometheus.Metric) {
	if !m.Cluster.Status().Leading {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), m.PeerTimeout)
	defer cancel()
	progress := m.Network.Progress(ctx)
	// A leader without a quorum reports no connectors, but all other metrics.
	_ = m.Gateway.Confirmed(ctx, func(v *op.View) error {
		for _, c := range connector.Open(v) {
			if !c.Ended() {
				collectConnector(ch, v, string(c.ID), c.Status(v, progress[c.ID]))
			}
		}
		return nil
	})
}

func collectConnector(ch chan<- prometheus.Metric, v *op.View, id string, s connector.Status) {
	gauge := func(d *prometheus.Desc, value float64) {
		ch <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, id)
	}
	ch <- prometheus.MustNewConstMetric(connectorStatus, prometheus.GaugeValue, 1, id, s.Status)
	gauge(connectorStopped, oneIf(s.Problem != nil))
	for name, d := range map[string]*connector.Direction{"sent": s.Sent, "received": s.Received} {
		if d == nil {
			continue
		}
		for _, outcome := range []string{wire.Applied, wire.Unchanged, wire.Withdrawn, wire.Unsupported, wire.Rejected} {
			ch <- prometheus.MustNewConstMetric(connectorItems, prometheus.CounterValue, float64(d.Outcomes[outcome]), id, name, outcome)
		}
	}
	if s.State != connector.Active {
		return
	}
	gauge(connectorLag, float64(s.BacklogAge))
	gauge(connectorBacklog, float64(s.Backlog))
	gauge(connectorLeaseLeft, float64(s.LeaseLeft))
	if s.AnsweredAt != 0 {
		gauge(connectorAnswerAge, max(0, float64(v.Time-s.AnsweredAt)/1e6))
	}
}
