package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/catchup"
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/core/fault"
)

// Status describes a node and its cluster, as the node knows it.
type Status struct {
	// Host describes the node's machine.
	Host
	ClusterID string `json:"cluster_id"`
	Node      string `json:"node"`
	Server    string `json:"server"`
	// Leader is the node-id of the leader; empty while there is none.
	Leader string `json:"leader"`
	// Leading reports whether this node leads and answers from its state.
	Leading bool   `json:"leading"`
	Term    uint64 `json:"term"`
	// Index and Revision describe the published state; Committed is the newest entry
	// that this node knows to be committed.
	Index     uint64   `json:"index"`
	Revision  uint64   `json:"revision"`
	Committed uint64   `json:"committed"`
	Members   []Member `json:"members"`
	// UsesKey and AcceptsKeys are fingerprints of cluster keys.
	UsesKey     string   `json:"uses_key,omitempty"`
	AcceptsKeys []string `json:"accepts_keys,omitempty"`
	// Applying is the time for which the entry that is being applied has read and written no row.
	Applying time.Duration `json:"applying"`
	// LogBytes estimates the size of the log.
	LogBytes int64 `json:"log_bytes"`
	// Reasons are why the node is degraded; none if it is not.
	Reasons []health.Reason `json:"reasons,omitempty"`
	// Preparing reports that Raft does not run yet, Copying the progress of the copy of
	// the state that it waits for.
	Preparing bool              `json:"preparing,omitempty"`
	Copying   *catchup.Progress `json:"copying,omitempty"`
	Transfers
	// Traffic contains counters since the node started.
	Traffic Traffic `json:"traffic"`
	// Elections are the last leader changes that this node observed since it started, oldest first.
	// The status of another node does not contain them.
	Elections []Election `json:"-"`
	// Told is the result of Config.Tell. Only the status of another node contains it.
	Told json.RawMessage `json:"told,omitempty"`
	// Level is the newest feature level that the node's binary knows.
	Level uint64 `json:"level"`
}

// Transfers describes the states that a node has sent and received since it started.
type Transfers struct {
	// Copied and Installed count the states that this node received, before Raft ran and from
	// Raft; Exported counts those that it offered to others.
	Copied    uint64 `json:"copied"`
	Installed uint64 `json:"installed"`
	Exported  uint64 `json:"exported"`
	// CopyFailures are the reasons why other nodes currently fail to get a state, by node-id.
	CopyFailures map[string]string `json:"copy_failures,omitempty"`
}

// RoleOf returns the role of a member: leader, follower or learner.
func (s Status) RoleOf(m Member) string {
	switch {
	case m.Node == s.Leader:
		return "leader"
	case m.Voter:
		return "follower"
	}
	return "learner"
}

// Host describes the machine of a node.
type Host struct {
	// Disk is the result of the last measurement.
	Disk disk.Space `json:"disk"`
	// ClockOffset is how far the clock is ahead of the clocks of most nodes.
	ClockOffset time.Duration `json:"clock_offset"`
}

// Member is one server of the configuration.
type Member struct {
	Node    string `json:"node"`
	Server  string `json:"server"`
	Address string `json:"address"`
	HTTP    string `json:"http"`
	Voter   bool   `json:"voter"`
	// Alive reports whether gossip reaches the server; nothing depends on it.
	Alive bool `json:"alive"`
	// Silent is how long the server has acknowledged nothing, as its leader sees it in this
	// term; 0 on other nodes.
	Silent time.Duration `json:"silent,omitempty"`
}

// Status describes the node at this moment.
func (n *Node) Status() Status {
	preparing := !n.group.Started() // first: a node that has started must not report the index before its copy
	index, revision := n.watermark.Published()
	_, leader := n.group.Leader()
	s := Status{
		Host:      Host{Disk: n.disk.Space(), ClockOffset: n.clock.Offset()},
		ClusterID: n.ClusterID(), Node: n.config.Node, Server: string(n.group.Self),
		Leader: raftgroup.NodeOf(leader), Leading: n.group.Leads(), Term: n.group.Term(),
		Index: index, Revision: revision, LogBytes: n.raftLog.Bytes(),
		Reasons:   n.health.Reasons(),
		Applying:  n.watchdog.Stall().Duration,
		Level:     n.config.Level,
		Preparing: preparing, Copying: n.puller.Progress(),
		Transfers: Transfers{Copied: n.puller.Copied(), Installed: n.installed.Load(), Exported: n.source.Made(), CopyFailures: n.holder.Failures.List()},
		Traffic:   n.traffic.counted(), Elections: n.elections.list(),
	}
	if n.group.Started() {
		s.Committed = n.group.Raft.CommitIndex()
	}
	s.UsesKey, s.AcceptsKeys = n.config.Identity.Fingerprints()
	announced := n.announced()
	for _, member := range n.group.Servers() {
		if member.ID == n.group.Self && n.removal.Removed() {
			continue
		}
		m := Member{
			Node: raftgroup.NodeOf(member.ID), Server: string(member.ID), Address: string(member.Address),
			Voter: member.Suffrage == raft.Voter,
		}
		if s.Leading {
			m.Silent = n.members.Silent(member.ID)
		}
		meta, alive := announced[member.ID]
		m.Alive, m.HTTP = alive, meta.HTTP
		if member.ID == n.group.Self {
			m.Alive, m.HTTP = true, n.config.HTTP
		}
		s.Members = append(s.Members, m)
	}
	return s
}

// maxBehind is the number of committed entries that a node may still have to apply while it
// receives calls. Each call waits until the node has caught up.
const maxBehind = 8192

// Ready returns nil if this node can answer calls: it belongs to a cluster, has its keyring,
// knows a leader, and is not far behind. The fault describes what is missing.
func (n *Node) Ready() error {
	n.mu.Lock()
	failed := n.failed
	n.mu.Unlock()
	_, leader := n.group.Leader()
	switch copying := n.puller.Progress(); {
	case failed != nil:
		return fault.New(fault.Draining, "the node stops").Wrap(failed)
	case n.consistency.Diverged():
		return n.consistency.CheckRead()
	case copying != nil && copying.Failure != "":
		return fault.New(fault.NoLeader, "the node failed to copy the state and will try again: %s", copying.Failure)
	case copying != nil:
		return fault.New(fault.NoLeader, "the node copies the state: %s", describeCopy(copying))
	case n.ClusterID() == "":
		return fault.New(fault.NoLeader, "the node belongs to no cluster yet")
	case n.config.Keyring != nil && n.config.Keyring.Missing():
		return fault.New(fault.NoLeader, "the node has not received the keyring yet")
	case n.removal.Removed():
		return n.removal.Fault()
	case n.removal.Outside(): // it may still know a leader for a while
		return fault.New(fault.NoLeader, "the node is not a member of its cluster: it was removed, and its directory must be wiped, or it has not joined yet")
	case n.stalls.Hangs():
		return n.hangingDisk()
	case leader == "":
		return fault.New(fault.NoQuorum, "there is no leader at the moment")
	}
	if committed, applied := n.group.Raft.CommitIndex(), n.watermark.Index(); committed > applied+maxBehind {
		return fault.New(fault.IndexNotReached, "the node has %d entries to apply", committed-applied)
	}
	return nil
}

func describeCopy(p *catchup.Progress) string {
	from := raftgroup.NodeOf(raft.ServerID(p.From))
	if p.Size == 0 {
		return "a member prepares it"
	}
	return fmt.Sprintf("%d of %d MiB from %s", p.Bytes>>20, p.Size>>20, from)
}

// Health returns the board on which components raise reasons why this node is degraded.
func (n *Node) Health() *health.Board { return &n.health }

// ClusterID returns the id of the cluster; empty while the node belongs to none.
func (n *Node) ClusterID() string { return n.bootstrap.ClusterID() }

// Now returns the time at which this node judges rights.
func (n *Node) Now() time.Time { return n.clock.Now() }

// Term returns the Raft term that a node is in; 0 before Raft runs.
func (n *Node) Term() uint64 { return n.group.Term() }

// StatusOf asks another member for its status.
func (n *Node) StatusOf(ctx context.Context, m Member) (s Status, err error) {
	ctx, cancel := withTimeout(ctx)
	defer cancel()
	b, err := n.client.Call(ctx, m.Server, methodStatus, nil)
	if err == nil {
		err = json.Unmarshal(b, &s)
	}
	if err == nil && s.Server != m.Server {
		err = fmt.Errorf("%s answers", s.Server)
	}
	if err != nil {
		return Status{}, fmt.Errorf("cluster: status of %s: %w", raftgroup.NodeOf(raft.ServerID(m.Server)), err)
	}
	return s, nil
}
