package system

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// EntityNode is the name of cluster members in the audit trail.
const EntityNode = "node"

// RemoveInput names the node to remove.
type RemoveInput struct {
	ID string `json:"id" op:"path,compared,min=1,max=63" doc:"the node ID"`
	// ServerID is set by the node that receives the call.
	ServerID string `json:"server_id,omitempty" op:"prepared,schema=2" doc:"the server ID, which identifies the node with its current data directory"`
}

// RemoveOutput names the removed server.
type RemoveOutput struct {
	ServerID string `json:"server_id,omitempty" doc:"the removed server, identified by the node ID and its data directory; a newer server with the same node ID stays in the cluster"`
	// Warnings is set by the node that receives the call.
	Warnings []string `json:"warnings,omitempty" doc:"risks of the removal, such as chunks of files that the remaining nodes lack"`
}

var removedNode = op.Final(fault.Reason("a removed node is never taken back; start one with an empty directory", "a removed node cannot rejoin; start a new node with an empty data directory"))

// Remove removes a node from the cluster. The log entry records the caller and the server ID that
// the node has at that time. After the commit, the node that received the call removes this server
// from the Raft configuration. The leader first rejects a removal that would cost the quorum. The
// call completes when the server is no longer a member. Repeating it with the same Idempotency-Key
// continues an interrupted removal, and never removes a newer server that joined with the same node
// ID.
var Remove = op.NewCommand(Ops, op.Spec[RemoveInput, RemoveOutput]{
	Name:    "remove",
	Schema:  2,
	Since:   feature.ClusterOperations,
	Summary: "Remove a node from the cluster permanently.",
	Doc: "The request is rejected if the remaining live voters would not form a majority. A leader transfers its leadership " +
		"first. A join token that the node used is revoked. The node can't rejoin with its old data directory, which must be wiped. " +
		"Repeating the request with the same Idempotency-Key completes an interrupted removal and does not affect a newer node with the same ID.",
	Route:   "DELETE /v1/cluster/nodes/{id}",
	Aliases: []string{"DELETE /v1/admin/nodes/{id}"},
	Access:  op.Holding("revoke", op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed, fault.NoLeader},
	Example: RemoveInput{ID: "n3"},
	Result:  RemoveOutput{ServerID: "n3.01890a5d"},
	Undo:    removedNode,
	Relief:  true,
}, func(tx *op.Tx, in RemoveInput) (RemoveOutput, error) {
	revokeTokens(tx, in.ID, anyToken)
	r := op.Record{Action: "revoke", Entity: EntityNode, TargetID: urn.ID(in.ID)}
	if in.ServerID != "" {
		r.Metadata = []fault.Member{{Name: "server_id", Value: in.ServerID}}
	}
	tx.Record(r)
	return RemoveOutput{ServerID: in.ServerID}, nil
})

// ReplaceInput names a node that is removed automatically.
type ReplaceInput struct {
	ID     string `json:"id" op:"required,min=1,max=63" doc:"the node ID"`
	Silent int64  `json:"silent_seconds" op:"required,min=1" doc:"seconds since the last contact with the node"`
}

// Replace records that the cluster removes a dead node automatically, according to the setting
// remove_dead_after_seconds.
var Replace = op.NewCommand(Ops, op.Spec[ReplaceInput, op.Nothing]{
	Name:    "replace",
	Since:   feature.ClusterOperations,
	Summary: "Record the automatic removal of a dead node.",
	Access:  op.Internal("revoke"),
	Example: ReplaceInput{ID: "n3", Silent: 600},
	Undo:    removedNode,
}, func(tx *op.Tx, in ReplaceInput) (op.Nothing, error) {
	if LimitsOf(tx).RemoveDeadAfter == 0 {
		return op.Nothing{}, fault.New(fault.PreconditionFailed, "automatic removal of dead nodes is disabled; set remove_dead_after_seconds to enable it")
	}
	revokeTokens(tx, in.ID, anyToken)
	tx.Record(op.Record{
		Action: "revoke", Entity: EntityNode, TargetID: urn.ID(in.ID),
		Metadata: []fault.Member{{Name: "silent_seconds", Value: in.Silent}},
	})
	return op.Nothing{}, nil
})

// TransferInput optionally names the next leader.
type TransferInput struct {
	NodeID string `json:"node_id,omitempty" op:"compared,max=63" doc:"the next leader; when absent, the voter with the most recent log"`
	// Term is set by the node that receives the call.
	Term uint64 `json:"term,omitempty" op:"prepared,schema=2" doc:"the term in which the current leader was elected"`
}

// TransferOutput contains the result of the transfer.
type TransferOutput struct {
	LeaderID string `json:"leader_id,omitempty" doc:"the new leader"`
	Term     uint64 `json:"ended_term,omitempty" doc:"the term that the transfer ended"`
}

// Transfer moves the leadership to another node. The log entry records the caller and the term to
// end. The call completes when that term has ended for any reason, so repeating it with the same
// Idempotency-Key does not move the leadership again.
var Transfer = op.NewCommand(Ops, op.Spec[TransferInput, TransferOutput]{
	Name:    "transfer",
	Schema:  2,
	Since:   feature.ClusterOperations,
	Summary: "Transfer the leadership to another node.",
	Route:   "POST /v1/cluster/transfer",
	Aliases: []string{"POST /v1/admin/nodes/transfer"},
	Access:  op.Holding("update", op.Operate, op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed, fault.NoLeader},
	Example: TransferInput{NodeID: "n2"},
	Result:  TransferOutput{LeaderID: "n2", Term: 7},
	Undo:    op.Final(fault.Reason("hand it over again", "transfer the leadership again")),
	Relief:  true,
	Options: []op.Option{op.Rationed},
}, func(tx *op.Tx, in TransferInput) (TransferOutput, error) {
	r := op.Record{Action: "update", Entity: EntityNode, TargetID: urn.ID(in.NodeID)}
	if in.NodeID == "" {
		r.Entity, r.TargetID = Entity, Entity
	}
	tx.Record(r)
	return TransferOutput{in.NodeID, in.Term}, nil
})
