package membership

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/core/fault"
)

// Order asks the leader to remove a server or to transfer the leadership.
type Order struct {
	// Act is ActRemove or ActTransfer.
	Act  string `json:"act"`
	Node string `json:"node,omitempty"`
	// Server is the server to remove, as a dry run found it, so that a later server of
	// the same node is not removed. If it is empty, any server of the node is.
	Server raft.ServerID `json:"server,omitempty"`
	// Term is the term in which the leadership is transferred, as a dry run found it:
	// nothing happens in a later one. 0 stands for any term.
	Term uint64 `json:"term,omitempty"`
	// Dry only checks whether the order can be carried out.
	Dry bool `json:"dry,omitempty"`
}

// Result is the answer to an order: the server and the term that it concerns, and the new
// leader.
type Result struct {
	Server raft.ServerID `json:"server,omitempty"`
	Term   uint64        `json:"term,omitempty"`
	Leader string        `json:"leader,omitempty"`
}

// The acts of an order.
const (
	ActRemove   = "remove"
	ActTransfer = "transfer"
)

// ErrStuckTransfer reports that Raft rejects entries for ever: a step-down interrupted a
// transfer of the leadership.
var ErrStuckTransfer = errors.New("cluster: a transfer of the leadership does not end; the process must restart")

// HandleOrder carries out an order of another member.
func (l *Leader) HandleOrder(ctx context.Context, _ string, payload []byte) ([]byte, error) {
	var o Order
	if err := json.Unmarshal(payload, &o); err != nil {
		return nil, fault.New(fault.MalformedRequest, "the order cannot be read")
	}
	return l.Execute(ctx, o)
}

// Execute carries out an order and returns its encoded Result.
func (l *Leader) Execute(ctx context.Context, o Order) ([]byte, error) {
	if !l.Group.Leads() {
		return nil, fault.New(fault.NoLeader, "this node does not lead, or not yet")
	}
	var r Result
	var err error
	switch o.Act {
	case ActRemove:
		r.Server, err = l.remove(ctx, o)
	case ActTransfer:
		r.Term = l.Group.Raft.CurrentTerm()
		r.Leader, err = l.transfer(ctx, o)
	default:
		err = fault.New(fault.FeatureLevel, "this node does not know the order")
	}
	if err != nil {
		return nil, err
	}
	return json.Marshal(r)
}

func (l *Leader) remove(ctx context.Context, o Order) (raft.ServerID, error) {
	var s raft.Server
	err := l.change(ctx, func(servers []raft.Server) (_ raft.Future, err error) {
		if s, err = removable(servers, o, l.Alive); err != nil || o.Dry || s.ID == l.Group.Self {
			return nil, err
		}
		l.Log.Info("removing a node", "server", s.ID)
		return l.Group.Raft.RemoveServer(s.ID, 0, changeTimeout), nil
	})
	if err != nil || o.Dry {
		return s.ID, err
	}
	if s.ID == l.Group.Self {
		// The next leader removes this node: callers look for it after no-leader.
		if err := l.Transfer(ctx, ""); err != nil {
			return "", err
		}
		return "", fault.New(fault.NoLeader, "the leadership was transferred before the node is removed")
	}
	l.Review()
	return s.ID, nil
}

// removable returns the server to remove, and an error if the others would have no majority.
func removable(servers []raft.Server, o Order, alive func(raft.ServerID) bool) (raft.Server, error) {
	node := o.Node
	at := slices.IndexFunc(servers, func(s raft.Server) bool {
		return raftgroup.NodeOf(s.ID) == node && (o.Server == "" || s.ID == o.Server)
	})
	if at < 0 {
		return raft.Server{}, unknownNode(node)
	}
	removed := servers[at]
	if removed.Suffrage != raft.Voter {
		return removed, nil
	}
	voters := 0
	var silent []string
	for _, s := range servers {
		if s.Suffrage != raft.Voter || s.ID == removed.ID {
			continue
		}
		voters++
		if !alive(s.ID) {
			silent = append(silent, raftgroup.NodeOf(s.ID))
		}
	}
	switch need := voters/2 + 1; {
	case voters == 0:
		return removed, fault.New(fault.PreconditionFailed, "%s is the only voter; let another node join and catch up first", node)
	case voters-len(silent) < need:
		return removed, fault.New(fault.PreconditionFailed, "without %s there are %d voters, of which %d must answer, but %s does not; restore it first",
			node, voters, need, strings.Join(silent, ", "))
	}
	return removed, nil
}

func unknownNode(node string) error {
	return fault.New(fault.NotFound, "node %.63q is not a member; see weir cluster status", node)
}

// Transfer transfers the leadership to a node, or to the voter with the newest state if the
// name is empty.
func (l *Leader) Transfer(ctx context.Context, node string) error {
	_, err := l.transfer(ctx, Order{Node: node})
	return err
}

func (l *Leader) transfer(ctx context.Context, o Order) (leader string, err error) {
	self := raftgroup.NodeOf(l.Group.Self)
	if o.Node == self || o.Term != 0 && l.Group.Raft.CurrentTerm() != o.Term {
		return self, nil
	}
	next, err := l.successor(ctx, o.Node)
	if err != nil || o.Dry {
		return "", err
	}
	l.Log.Info("transferring the leadership", "to", next.ID)
	// The successor does not wait for an election timeout, so tasks cannot rely on a recent read round. If this node still
	// leads afterwards, they resume when Raft has given up too.
	resume := l.SuspendTasks()
	defer time.AfterFunc(2*l.electionTimeout(), resume)
	err = raftgroup.Await(ctx, l.Group.Raft.LeadershipTransferToServer(next.ID, next.Address))
	l.NoteTransfer(errors.Is(err, raft.ErrLeadershipTransferInProgress))
	if err != nil {
		return "", fault.New(fault.NoLeader, "the leadership was not transferred").Wrap(fmt.Errorf("cluster: transfer: %w", err))
	}
	return raftgroup.NodeOf(next.ID), nil
}

// successor returns the next leader: a voter that answers and has caught up. A transfer to
// any other server may never end.
func (l *Leader) successor(ctx context.Context, node string) (raft.Server, error) {
	type candidate struct {
		raft.Server
		index uint64
	}
	var candidates []candidate
	known := false
	for _, s := range l.Group.Servers() {
		if s.ID == l.Group.Self || node != "" && raftgroup.NodeOf(s.ID) != node {
			continue
		}
		known = true
		if s.Suffrage != raft.Voter || !l.Alive(s.ID) {
			continue
		}
		if index, near := l.progress(ctx, s); near {
			candidates = append(candidates, candidate{s, index})
		}
	}
	switch {
	case node != "" && !known:
		return raft.Server{}, unknownNode(node)
	case len(candidates) == 0 && node != "":
		return raft.Server{}, fault.New(fault.PreconditionFailed, "%s has no vote, does not answer, or has not caught up", node)
	case len(candidates) == 0:
		return raft.Server{}, fault.New(fault.PreconditionFailed, "no other voter answers and has caught up")
	}
	return slices.MaxFunc(candidates, func(a, b candidate) int { return cmp.Compare(a.index, b.index) }).Server, nil
}

// NoteTransfer records whether Raft rejects entries because it transfers the leadership. A
// step-down can interrupt a transfer and leave Raft in that state for ever; only a restart
// of the process helps.
func (l *Leader) NoteTransfer(inProgress bool) {
	l.mu.Lock()
	if !inProgress {
		l.transferring = time.Time{}
	} else if l.transferring.IsZero() {
		l.transferring = time.Now()
	}
	since := l.transferring
	l.mu.Unlock()
	if inProgress && time.Since(since) > 3*l.electionTimeout() && l.Group.Raft.State() == raft.Leader {
		l.Fatal(ErrStuckTransfer)
	}
}

// electionTimeout returns Raft's current timeout, which slow disks extend. A transfer takes at most two of them.
func (l *Leader) electionTimeout() time.Duration {
	return l.Group.Raft.ReloadableConfig().ElectionTimeout
}
