package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/server/keyring"
)

var wrapperUp = prometheus.NewDesc("keyring_wrapper_up",
	"1 if the last call of a wrapper of the keyring succeeded. A node without wrappers reports none as 1.", []string{"wrapper"}, nil)

// wrapperMetrics reports the state of the wrappers of this node.
type wrapperMetrics struct{ keys *keyring.Store }

// Describe implements prometheus.Collector.
func (wrapperMetrics) Describe(to chan<- *prometheus.Desc) { to <- wrapperUp }

// Collect implements prometheus.Collector.
func (m wrapperMetrics) Collect(to chan<- prometheus.Metric) {
	wrappers := m.keys.Wrappers()
	if len(wrappers) == 0 {
		wrappers = []keyring.WrapperStatus{{Name: "none", Up: true}}
	}
	for _, w := range wrappers {
		to <- prometheus.MustNewConstMetric(wrapperUp, prometheus.GaugeValue, oneIf(w.Up), w.Name)
	}
}
