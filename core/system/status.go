package system

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Ops contains the operations on the cluster itself.
var Ops = &op.Set{Noun: "cluster", Group: "Cluster", Short: "Inspect and manage the nodes", Doc: "The cluster consists of the nodes that replicate the store."}

// StatusInput is empty: there is one cluster.
type StatusInput struct{}

// Status describes the cluster as the node that replies sees it.
type Status struct {
	ClusterID string `json:"cluster_id" doc:"the cluster ID"`
	// Incarnation is 0 until the node knows its cluster.
	Incarnation uint64 `json:"incarnation,omitempty" doc:"the incarnation of the cluster: 1, increased with each restore from a backup"`
	CopyOf      string `json:"copy_of,omitempty" doc:"the ID of the original, if the cluster was restored as a copy; cluster.inherited lists what is off"`
	NodeID      string `json:"node_id" doc:"the node that replies"`
	LeaderID    string `json:"leader_id" doc:"the leader; empty if there is none"`
	Term        uint64 `json:"term" doc:"the current Raft term"`
	Revision    uint64 `json:"revision" doc:"the newest revision on this node"`
	Level       uint64 `json:"level" doc:"the active feature level, as far as this node knows"`
	Paused      bool   `json:"paused" doc:"whether external side effects are disabled, by cluster.pause or after a restore"`
	Nodes       []Node `json:"nodes" doc:"the members, ordered by ID"`
	// CopyFailures also lists new nodes, which become members only after their copy.
	CopyFailures []CopyFailure `json:"copy_failures,omitempty" doc:"the nodes that currently fail to get a copy of the state, ordered by ID"`
	// Waiting is nil unless the cluster is paused.
	Waiting *int `json:"waiting,omitempty" doc:"the number of messages that wait in the outbox; only while the cluster is paused"`
	// Elections is set by AdminStatus only.
	Elections []Election `json:"elections,omitzero" doc:"the last 100 leader changes that the node observed since it started, oldest first; only in GET /v1/admin/nodes"`
}

// CopyFailure is the last failed attempt of a node to get the state.
type CopyFailure struct {
	NodeID string `json:"node_id" doc:"the node that needs the state"`
	Detail string `json:"detail" doc:"the cause, such as the node that lacks disk space"`
}

// Election is a change of the leader.
type Election struct {
	Timestamp state.Time `json:"timestamp" doc:"when the node observed the change"`
	LeaderID  string     `json:"leader_id" doc:"the new leader"`
	Term      uint64     `json:"term" doc:"its Raft term"`
}

// Node is a member of the cluster.
type Node struct {
	ID     string `json:"id" doc:"the node ID"`
	Role   string `json:"role" doc:"leader, follower, or learner, which becomes a voter when it has caught up"`
	Health string `json:"health" doc:"alive; degraded, for the listed reasons; or silent, if it does not respond"`
	// Reasons is never null.
	Reasons  []Reason `json:"reasons" doc:"why the node is degraded"`
	URL      string   `json:"url" doc:"the URL for clients"`
	Address  string   `json:"address" doc:"the address for other nodes"`
	Revision uint64   `json:"revision" doc:"the newest revision on the node; 0 if it does not respond"`
	Index    uint64   `json:"index" doc:"the last applied log index; 0 if the node does not respond"`
	Level    uint64   `json:"level" doc:"the highest feature level that the node supports; 0 if it does not respond"`
	Lag      uint64   `json:"lag" doc:"the number of log entries that the node is behind the most advanced one; 0 if it does not respond"`
	UsesKey  string   `json:"uses_key,omitempty" doc:"the fingerprint of the cluster key that issued the node's certificate"`
	// AcceptsKeys has the order of the node's configuration.
	AcceptsKeys []string `json:"accepts_keys,omitempty" doc:"the fingerprints of the cluster keys that the node trusts"`
	// Disk is set by AdminStatus only.
	Disk *Disk `json:"disk,omitempty" doc:"the disk of the data directory; only in GET /v1/admin/nodes, and absent if the node does not respond"`
}

// Disk is the last measurement of the disk of a node.
type Disk struct {
	FreeBytes    int64 `json:"free_bytes" doc:"the free space, without the reserve"`
	TotalBytes   int64 `json:"total_bytes" doc:"the size of the disk"`
	MinFreeBytes int64 `json:"min_free_bytes" doc:"the free space below which the disk counts as full"`
}

// Reason is a problem of a node that still responds.
type Reason struct {
	Code   string     `json:"code" doc:"disk-full, disk-slow, clock-off or another code"`
	Detail string     `json:"detail" doc:"description of the problem"`
	Since  state.Time `json:"since" doc:"when the problem started, by the node's clock"`
}

// StatusQuery describes the cluster as the node that receives the call sees it. It works without a
// leader.
var StatusQuery = op.NewLocal(Ops, op.Spec[StatusInput, Status]{
	Name:    "status",
	Summary: "Show the cluster: its leader, its members and their progress.",
	Route:   "GET /v1/cluster",
	Access:  op.Anyone("read"),
	Result: Status{
		ClusterID: "01890a5d0c1e4000a000000000000000", Incarnation: 1, NodeID: "n1", LeaderID: "n1", Term: 2, Revision: 42, Level: Level,
		Nodes: []Node{{ID: "n1", Role: "leader", Health: "alive", URL: "http://127.0.0.1:8420", Address: "127.0.0.1:8421", Revision: 42, Index: 17, Level: Level, UsesKey: "9f86d081884c7d65", AcceptsKeys: []string{"9f86d081884c7d65"}, Reasons: []Reason{}}},
	},
})

// AdminStatus is StatusQuery for administrators.
var AdminStatus = op.AdminQuery(Ops, StatusQuery, "GET /v1/admin/nodes", op.ReadOps, op.Administer)
