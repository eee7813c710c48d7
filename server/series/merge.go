package series

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

// Window is the time after Since, up to and including Until.
type Window struct {
	Since state.Time `json:"since"`
	Until state.Time `json:"until"`
}

// NewWindow returns the part of the last hour that is after since.
func NewWindow(since state.Time, now time.Time) Window {
	until := state.Time(now.UnixMicro())
	return Window{Since: min(max(since, state.Time(now.Add(-retention).UnixMicro())), until), Until: until}
}

// Report is the answer of one node.
type Report struct {
	Samples []Sample `json:"samples,omitempty"`
	// Elections includes those before the window. A node that starts observes the current leader
	// as a change, and only the earlier time from another node shows that it was none.
	Elections []system.Election `json:"elections,omitempty"`
}

// Merge combines the reports of all members, by node ID. The report of a member that did not
// answer is nil. The lag is relative to the highest index that any node sampled at the same time,
// because a node that is cut off cannot measure its own lag.
func Merge(w Window, reports map[string]*Report) system.Series {
	newest := map[state.Time]uint64{}
	var observed []system.Election
	for _, r := range reports {
		if r == nil {
			continue
		}
		for _, s := range r.Samples {
			newest[s.Time] = max(newest[s.Time], s.Index)
		}
		observed = append(observed, r.Elections...)
	}
	out := system.Series{StepSeconds: int64(step / time.Second), Since: w.Since, Until: w.Until, Elections: mergeElections(w, observed)}
	out.Nodes = make([]system.NodeSeries, 0, len(reports))
	for _, id := range slices.Sorted(maps.Keys(reports)) {
		node := system.NodeSeries{ID: id, Answered: reports[id] != nil, Points: []system.SeriesPoint{}}
		if node.Answered {
			for _, s := range reports[id].Samples {
				node.Points = append(node.Points, system.SeriesPoint{
					Timestamp: s.Time, Lag: newest[s.Time] - s.Index,
					ReadsPerSecond: s.Reads.PerSecond, WritesPerSecond: s.Writes.PerSecond,
					ReadP99MS: milliseconds(s.Reads.P99), WriteP99MS: milliseconds(s.Writes.P99),
				})
			}
		}
		out.Nodes = append(out.Nodes, node)
	}
	return out
}

// mergeElections returns the earliest observation of each term, if it is in the window.
func mergeElections(w Window, observed []system.Election) []system.Election {
	slices.SortFunc(observed, func(a, b system.Election) int {
		return cmp.Or(cmp.Compare(a.Term, b.Term), cmp.Compare(a.Timestamp, b.Timestamp))
	})
	merged := []system.Election{}
	for _, e := range slices.CompactFunc(observed, func(a, b system.Election) bool { return a.Term == b.Term }) {
		if w.Since < e.Timestamp && e.Timestamp <= w.Until {
			merged = append(merged, e)
		}
	}
	return merged
}

// milliseconds returns d as a JSON number, or nil if it is 0.
func milliseconds(d time.Duration) any {
	if d == 0 {
		return nil
	}
	return float64(d.Microseconds()) / 1000
}
