package system

import (
	"encoding/json"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
)

// Objective is a service level objective for a class of routes, and how well it is met. Ratios are
// JSON numbers.
type Objective struct {
	Class    string `json:"class" doc:"public, or admin for administrative routes"`
	Target   any    `json:"target" doc:"the target ratio of successful requests, from 0 to 1"`
	Requests uint64 `json:"requests" doc:"the number of requests"`
	Errors   uint64 `json:"errors" doc:"the number of requests with a status of 500 or higher"`
	SLI      any    `json:"sli" doc:"the ratio of successful requests; 1 without any requests"`
	Budget   any    `json:"budget" doc:"the remaining error budget: 1 is all of it, and a negative value means that the target is missed"`
	Burn     any    `json:"burn" doc:"the error budget burn rate: 1 uses up exactly the allowed number of errors"`
	// LatencyMS is the target for the 99th percentile.
	LatencyMS int64 `json:"latency_ms" doc:"the target for the 99th percentile of the latency, in milliseconds"`
	InTime    any   `json:"in_time" doc:"the ratio of requests within the latency target; 1 without any requests"`
}

// SLO contains the service level objectives, measured on all nodes that reply, each since its
// start.
type SLO struct {
	Since      state.Time  `json:"since" doc:"the earliest start time of these nodes"`
	Nodes      []string    `json:"nodes" doc:"the nodes that replied"`
	Objectives []Objective `json:"objectives" doc:"the objectives, ordered by class"`
}

// SLOInput is empty.
type SLOInput struct{}

// ShowSLO queries all nodes. Each request counts once, on the node that received it.
var ShowSLO = op.NewLocal(Ops, op.Spec[SLOInput, SLO]{
	Name:    "slo",
	Summary: "Show how well all nodes met the service level objectives since they started.",
	Route:   "GET /v1/admin/slo",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result: SLO{Since: sample.Time, Nodes: []string{"n1"}, Objectives: []Objective{{
		Class: "public", Target: json.Number("0.999"), Requests: 10000, Errors: 5, SLI: json.Number("0.9995"),
		Budget: json.Number("0.5"), Burn: json.Number("0.5"), LatencyMS: 500, InTime: 1,
	}}},
})
