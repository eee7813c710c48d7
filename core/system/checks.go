package system

import (
	"github.com/weir-store/weir/core/op"
)

// Checks are the results of a node's self-checks.
type Checks struct {
	Status string  `json:"status" doc:"ok; degraded, if a non-critical check fails; or failing"`
	NodeID string  `json:"node_id" doc:"the node that replies"`
	Checks []Check `json:"checks" doc:"the results, in a fixed order"`
}

// Check is the result of one self-check.
type Check struct {
	Name      string `json:"name" doc:"name of the check"`
	Status    string `json:"status" doc:"ok or failing"`
	LatencyMS int64  `json:"latency_ms" doc:"duration of the check in milliseconds"`
	Critical  bool   `json:"critical" doc:"whether the node must receive no requests while the check fails"`
	Detail    string `json:"detail,omitempty" doc:"the problem, if any"`
}

// ChecksInput is empty: the node that receives the call checks itself.
type ChecksInput struct{}

// ShowChecks runs the self-checks of the node that receives the call. It works without a leader.
var ShowChecks = op.NewLocal(Ops, op.Spec[ChecksInput, Checks]{
	Name:    "checks",
	Summary: "Run the self-checks behind a node's health probes and show each result.",
	Route:   "GET /v1/admin/checks",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result: Checks{Status: "degraded", NodeID: "n1", Checks: []Check{
		{Name: "quorum", Status: "ok", LatencyMS: 1, Critical: true},
		{Name: "disk-full", Status: "failing", Detail: "39 MiB of 256 MiB are free, and growth leaves 64 MiB"},
	}},
})
