package metrics

import (
	"maps"
	"testing"

	"github.com/weir-store/weir/core/tenancy/growth"
)

func TestRecentWorkHasFixedLabelsWithoutIDs(t *testing.T) {
	r := &reading{work: []growth.Work{
		{Source: growth.SourceTenant, Rank: 1, OwnerID: "ann", ApplyMs: 1500},
		{Source: growth.SourceCluster, ApplyMs: 250},
	}}
	got := map[string]float64{}
	addRecentWork(r, func(value float64, label ...string) { got[label[0]] = value })
	want := map[string]float64{"1": 1.5, "2": 0, "3": 0, "4": 0, "5": 0, "others": 0, "anonymous": 0, "cluster": 0.25}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
