package catchup

import (
	"context"
	"encoding/json"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/core/fault"
)

// MethodHold is the call by which a node asks a member for its log.
const MethodHold = "hold"

// HoldRequest asks a member where its log begins, and to hold it meanwhile.
type HoldRequest struct {
	Server string `json:"server"`
	// Cluster is the cluster that the data directory belongs to, if any.
	Cluster string `json:"cluster,omitempty"`
	// Index is the log index of the state that is being copied; 0 to ask only.
	Index uint64 `json:"index"`
	// Level is the newest feature level that the node knows.
	Level uint64 `json:"level"`
	// Failure is why the node's last copy failed, while it waits for the next attempt.
	Failure string `json:"failure,omitempty"`
}

// HoldReply describes the log of a member.
type HoldReply struct {
	Server string `json:"server"`
	Leads  bool   `json:"leads"`
	// First is the oldest entry of the log. Held is the entry from which on the member
	// holds, or could hold, the log for the caller: the requested one, if it has it.
	First uint64 `json:"first"`
	Held  uint64 `json:"held"`
	// Members are the servers of the newest configuration.
	Members []raft.ServerID `json:"members"`
	// Streams is false for earlier releases, which write a state to their disk before they send it.
	Streams bool `json:"streams,omitempty"`
}

// Member answers nodes that want to catch up.
type Member struct {
	Group     *raftgroup.Group
	Log       *raftlog.Log
	Pins      *raftlog.Pins
	Holds     *Holds
	Failures  *Failures
	Watermark *apply.Watermark
	// Check rejects nodes that cannot become members.
	Check func(node, cluster string, level uint64) error
	// OtherDirectory returns the fault for a node that is a member with another directory.
	OtherDirectory func(node string) error
}

// HandleHold answers a HoldRequest.
func (m *Member) HandleHold(_ context.Context, node string, payload []byte) ([]byte, error) {
	var request HoldRequest
	if err := forward.Decode(payload, &request); err != nil {
		return nil, err
	}
	server := raft.ServerID(request.Server)
	if raftgroup.NodeOf(server) != node {
		return nil, fault.New(fault.PermissionDenied, "a node can ask only for itself")
	}
	if err := m.Check(node, request.Cluster, request.Level); err != nil {
		return nil, err
	}
	reply := HoldReply{Server: string(m.Group.Self), Leads: m.Group.Leads(), Streams: true}
	for _, s := range m.Group.Servers() {
		if raftgroup.NodeOf(s.ID) == node && s.ID != server {
			return nil, m.OtherDirectory(node)
		}
		reply.Members = append(reply.Members, s.ID)
	}
	m.Failures.Note(node, request.Failure)
	var err error
	reply.Held, reply.First, err = m.hold(node, request.Index)
	if err != nil {
		return nil, err
	}
	return json.Marshal(reply)
}

// Allow rejects requests for the state from nodes for which the log is not held.
func (m *Member) Allow(node string) error {
	if m.Holds.Has(node) {
		return nil
	}
	return fault.New(fault.PermissionDenied, "the calling node did not ask for the log to be held")
}

// hold holds the log from an index on for a node, or from the newest applied entry if that
// index is gone. For index 0 it holds nothing and returns what it could hold.
func (m *Member) hold(node string, index uint64) (held, first uint64, err error) {
	newest := m.Watermark.Index()
	if index == 0 {
		if first, err = m.Log.FirstIndex(); err != nil {
			return 0, 0, err
		}
		held = newest
		if pinned, ok := m.Pins.Oldest(); ok && pinned >= first {
			held = min(held, pinned) // the state that was pinned for another receiver will do
		}
		return held, first, nil
	}
	for held = index; ; held = newest {
		// Hold first and check then, so that nothing is cut in between.
		if !m.Holds.Keep(node, held) {
			return 0, 0, fault.New(fault.PreconditionFailed, "the log was held for this node for too long")
		}
		if first, err = m.Log.FirstIndex(); err != nil || first <= held || held >= newest {
			return held, first, err
		}
	}
}
