package system

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Scrub is the progress of a node's scrub, which reads all stored data to find damage early.
type Scrub struct {
	NodeID  string `json:"node_id" doc:"the node ID"`
	Running bool   `json:"running" doc:"whether a scrub is running"`
	Part    string `json:"part,omitempty" doc:"the part that is being read"`
	Read    int64  `json:"read" doc:"the number of bytes read so far"`
	// Expected is the size of the previous scrub.
	Expected int64      `json:"expected" doc:"the number of bytes read by the previous scrub; 0 before the first"`
	EndedAt  state.Time `json:"ended_at,omitzero" doc:"when the last scrub ended, by the node's clock"`
	Bytes    int64      `json:"bytes" doc:"the number of bytes that the last scrub read"`
	Problem  string     `json:"problem,omitempty" doc:"the damage that the last scrub found; the node then stops"`
	NextAt   state.Time `json:"next_at,omitzero" doc:"when the next scrub starts automatically"`
	// ComparedAt concerns the whole cluster, as far as this node knows.
	ComparedAt state.Time `json:"compared_at,omitzero" doc:"when a majority of nodes last had equal states, as far as this node knows"`
	Error      string     `json:"error,omitempty" doc:"why the node's status is unknown"`
}

// ScrubInput selects one node or all.
type ScrubInput struct {
	NodeID string `json:"node_id,omitempty" op:"filter,max=63" doc:"the node ID; all nodes when absent"`
}

// Scrubs contains the progress of several nodes.
type Scrubs struct {
	Nodes []Scrub `json:"nodes" doc:"the nodes, ordered by ID"`
}

var sampleScrubs = Scrubs{Nodes: []Scrub{{NodeID: "n1", Running: true, Part: "state", Read: 1 << 20, Expected: 1 << 30}}}

// StartScrub starts a scrub on one or all nodes. It changes no state, but is recorded in the audit
// trail first.
var StartScrub = op.NewLocal(Ops, op.Spec[ScrubInput, Scrubs]{
	Name:    "scrub",
	Summary: "Start a scrub, in which nodes read and verify all their stored data.",
	Doc: "A node that finds damage reports it, stops, and does not start again until it is repaired. " +
		"The request is recorded in the audit trail, so it requires a leader. The daily automatic scrubs do not.",
	Route:   "POST /v1/cluster/scrub",
	Access:  op.Holding("update", op.Operate, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.NoLeader},
	Example: ScrubInput{NodeID: "n1"},
	Result:  sampleScrubs,
})

// ShowScrubs returns the progress of the nodes.
var ShowScrubs = op.NewLocal(Ops, op.Spec[ScrubInput, Scrubs]{
	Name:    "scrubs",
	Summary: "Show the progress and the last result of the scrubs that verify stored data.",
	Route:   "GET /v1/cluster/scrub",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: ScrubInput{NodeID: "n1"},
	Result:  sampleScrubs,
})
