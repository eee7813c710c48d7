package system

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// SnapshotInput is empty: the node that receives the call takes the snapshot.
type SnapshotInput struct{}

// Snapshotted describes the data of a node after a snapshot.
type Snapshotted struct {
	NodeID   string `json:"node_id" doc:"the node that replies"`
	Revision uint64 `json:"revision" doc:"the revision of the snapshot; a restart replays only later log entries"`
	First    uint64 `json:"log_first" doc:"the index of the oldest entry in the log"`
	Last     uint64 `json:"log_last" doc:"the index of the newest entry in the log"`
	Bytes    int64  `json:"log_bytes" doc:"the size of the log in bytes"`
}

// TakeSnapshot takes a snapshot on the node that receives the call. Nodes also do so automatically
// when their log has grown.
var TakeSnapshot = op.NewLocal(Ops, op.Spec[SnapshotInput, Snapshotted]{
	Name:    "snapshot",
	Summary: "Take a snapshot of the state on a node and truncate its log.",
	Doc: "Nodes take snapshots automatically when their log has grown. An additional one before a planned restart shortens the restart. The newest entries " +
		"remain in the log for nodes that were offline. To create a copy of the data on another machine, use cluster.backup.",
	Route:  "POST /v1/cluster/snapshot",
	Access: op.Holding("update", op.Operate, op.Administer),
	Faults: []fault.Code{fault.NoLeader, fault.StorageFull},
	Result: Snapshotted{"n1", 4711, 1, 4800, 1 << 20},
})
