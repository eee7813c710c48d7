package system

import (
	"encoding/json"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
)

// SeriesInput selects the start of the window.
type SeriesInput struct {
	Since state.Time `json:"since,omitzero" op:"query" doc:"return only points and elections after this time; when absent, from the last hour"`
}

// Series contains the recent measurements of all members on one time axis.
type Series struct {
	StepSeconds int64        `json:"step_seconds" doc:"the time between two points, in seconds"`
	Since       state.Time   `json:"since" doc:"the start of the window, exclusive; at most an hour before its end"`
	Until       state.Time   `json:"until" doc:"the end of the window, which is the current time"`
	Nodes       []NodeSeries `json:"nodes" doc:"the members, ordered by ID"`
	Elections   []Election   `json:"elections" doc:"the leader changes in the window, one per term, oldest first"`
}

// NodeSeries contains the measurements of one member.
type NodeSeries struct {
	ID       string        `json:"id" doc:"the node ID"`
	Answered bool          `json:"answered" doc:"false if the node does not respond, or runs a release without this operation"`
	Points   []SeriesPoint `json:"points" doc:"the points, oldest first; steps in which the node did not run are missing"`
}

// SeriesPoint describes one step on one node. Rates and latencies are JSON numbers.
type SeriesPoint struct {
	Timestamp       state.Time `json:"timestamp" doc:"the end of the step"`
	Lag             uint64     `json:"lag" doc:"the number of log entries that the node was behind the most advanced node that replied"`
	ReadsPerSecond  any        `json:"reads_per_second" doc:"queries and opened streams per second, including those that failed"`
	WritesPerSecond any        `json:"writes_per_second" doc:"commands per second, including those that failed; a batch counts once"`
	ReadP99MS       any        `json:"read_p99_ms,omitempty" doc:"the 99th percentile of the latency of reads, in milliseconds; absent without reads"`
	WriteP99MS      any        `json:"write_p99_ms,omitempty" doc:"the 99th percentile of the latency of writes, in milliseconds; absent without writes"`
}

// ShowSeries queries all nodes. It works without a leader. Each request counts once, on the node
// that received it. Local operations, such as this one, are not counted.
var ShowSeries = op.NewLocal(Ops, op.Spec[SeriesInput, Series]{
	Name:    "series",
	Summary: "Show replication lag, request rates, latency and leader changes of the last hour.",
	Route:   "GET /v1/admin/nodes/series",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result: Series{
		StepSeconds: 5, Since: 1767222002000000, Until: 1767225602000000,
		Nodes: []NodeSeries{{ID: "n1", Answered: true, Points: []SeriesPoint{{
			Timestamp: sample.Time, ReadsPerSecond: json.Number("12.4"), WritesPerSecond: json.Number("3.2"),
			ReadP99MS: json.Number("1.2"), WriteP99MS: json.Number("8.5"),
		}}}},
		Elections: []Election{{Timestamp: 1767225597000000, LeaderID: "n1", Term: 2}},
	},
})
