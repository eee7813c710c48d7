package metrics

import (
	"strconv"

	"github.com/weir-store/weir/core/tenancy/growth"
)

// rankedTenants is the number of tenants that have a series of their own.
const rankedTenants = 5

// addRecentWork reports the time of each source, also if it has none. A tenant is labeled with its rank, because the metrics
// need no key; cluster.growth has the principal of each rank.
func addRecentWork(r *reading, add func(float64, ...string)) {
	seconds := map[string]float64{growth.SourceOthers: 0, growth.SourceAnonymous: 0, growth.SourceCluster: 0}
	for rank := range rankedTenants {
		seconds[strconv.Itoa(rank+1)] = 0
	}
	for _, w := range r.work {
		label := w.Source
		if w.Source == growth.SourceTenant {
			label = strconv.Itoa(w.Rank)
		}
		seconds[label] = float64(w.ApplyMs) / 1000
	}
	for label, value := range seconds {
		add(value, label)
	}
}
