package membership

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/gossip"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/raftnet"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// maintainEvery is how often a leader checks the members.
	maintainEvery = 500 * time.Millisecond
	// CloseEnough is the number of entries that a server may be behind when it gets a
	// vote or the leadership.
	CloseEnough = 250
	// changeTimeout bounds the wait for Raft to accept a change of the members.
	changeTimeout = 5 * time.Second
)

// LeaderOptions configure a Leader.
type LeaderOptions struct {
	Group     *raftgroup.Group
	Acks      *raftnet.Acks
	Watermark *apply.Watermark
	// Peers returns what the live nodes announce by gossip, by server id.
	Peers func() map[raft.ServerID]gossip.Meta
	// Index asks a server for the newest entry that it has applied.
	Index func(ctx context.Context, id raft.ServerID) (uint64, error)
	// ClusterID returns the id of the cluster; empty while it is being formed.
	ClusterID func() string
	// Admit and Level are Config.Admit and Config.InForce of the node; either may be nil.
	Admit func(ctx context.Context, server, node, token string) error
	Level func() uint64
	// SuspendTasks stops the background tasks of this term until resume is called.
	SuspendTasks func() (resume func())
	// Review checks the open connections again.
	Review func()
	// Fatal stops the node.
	Fatal func(error)
	Log   *slog.Logger
	// Election is the election time, Settled how long a new server must keep up before it
	// gets a vote.
	Election, Settled time.Duration
}

// Leader changes the members of the cluster, and transfers the leadership, while this node
// leads.
type Leader struct {
	LeaderOptions
	joins    sync.Mutex    // held while a node joins
	changing chan struct{} // full while the members change
	silence  silence

	mu           sync.Mutex
	transferring time.Time // when the current transfer of the leadership began
}

// NewLeader returns the membership of a cluster as its leader changes it.
func NewLeader(o LeaderOptions) *Leader {
	return &Leader{LeaderOptions: o, changing: make(chan struct{}, 1)}
}

// JoinRequest asks the leader to make a server a member, or to update its address.
type JoinRequest struct {
	Server  string `json:"server"`
	Address string `json:"address"`
	// Cluster is the cluster that the data directory belongs to, if any.
	Cluster string `json:"cluster,omitempty"`
	// Level is the newest feature level that the node knows.
	Level uint64 `json:"level"`
	// Token is the join token of a node that does not have the cluster key.
	Token string `json:"token,omitempty"`
}

// JoinReply contains the id of the cluster, or the address of the leader to ask.
type JoinReply struct {
	Cluster string `json:"cluster,omitempty"`
	Leader  string `json:"leader,omitempty"`
}

// HandleJoin adds an empty node as a server without a vote, or updates the address of a
// member. The certificate of the caller proves its node-id.
func (l *Leader) HandleJoin(ctx context.Context, node string, payload []byte) ([]byte, error) {
	var request JoinRequest
	if err := json.Unmarshal(payload, &request); err != nil {
		return nil, fault.New(fault.MalformedRequest, "the request to join cannot be read")
	}
	if raftgroup.NodeOf(raft.ServerID(request.Server)) != node || trust.CheckNode(node) != nil {
		return nil, fault.New(fault.PermissionDenied, "a node can join only under its own name")
	}
	if !l.Group.Leads() {
		addr, id := l.Group.Leader()
		if id == "" || id == l.Group.Self {
			return nil, fault.New(fault.NoLeader, "there is no leader at the moment")
		}
		if own := l.ClusterID(); own != "" && id == raft.ServerID(request.Server) {
			// The caller was elected before it stored the id of the cluster, so it has to ask a follower.
			return json.Marshal(JoinReply{Cluster: own})
		}
		return json.Marshal(JoinReply{Leader: string(addr)})
	}
	id := l.ClusterID()
	if id == "" {
		return nil, fault.New(fault.NoLeader, "the cluster is being formed")
	}
	if err := l.CheckJoining(node, request.Cluster, request.Level); err != nil {
		return nil, err
	}
	l.joins.Lock() // if two join under one name, only the first is admitted
	defer l.joins.Unlock()
	if _, member := l.Group.Find(node); !member && l.Admit != nil {
		if err := l.Admit(ctx, request.Server, node, request.Token); err != nil {
			return nil, err
		}
	}
	if err := l.add(ctx, raft.ServerID(request.Server), raft.ServerAddress(request.Address)); err != nil {
		return nil, err
	}
	return json.Marshal(JoinReply{Cluster: id})
}

// CheckJoining rejects a node whose data directory belongs to another cluster or to another
// incarnation of this one, and a node whose binary does not know the feature level in force:
// it could not read the state.
func (l *Leader) CheckJoining(node, cluster string, level uint64) error {
	if own := l.ClusterID(); cluster != "" && own != "" && cluster != own {
		return fault.New(fault.PreconditionFailed, "the data directory of node %s belongs to another cluster, or to another incarnation of this one; empty it", node)
	}
	if l.Level == nil {
		return nil
	}
	known := max(level, 1) // binaries from before feature levels send none
	if needed := l.Level(); known < needed {
		return fault.New(fault.FeatureLevel, "node %s knows feature level %d and the cluster is at %d; install a newer binary there", node, known, needed).
			With("known", int64(known)).With("needed", int64(needed))
	}
	return nil
}

// change lets decide submit a change of the members, and waits until it is committed. decide returns no future to change nothing.
//
// Changes run one at a time, so that each is decided on the newest members: Raft would add a removed server again to promote or move
// it. Raft's parameter prevIndex cannot prevent that, since GetConfiguration always reports the index 0, which turns the check off.
func (l *Leader) change(ctx context.Context, decide func(servers []raft.Server) (raft.Future, error)) error {
	select {
	case l.changing <- struct{}{}:
	case <-ctx.Done():
		return changeError(ctx.Err())
	}
	if l.Group.Raft.State() != raft.Leader { // the members can contain a change that the next leader discards
		<-l.changing
		return changeError(raft.ErrNotLeader)
	}
	future, err := decide(l.Group.Servers())
	if future == nil {
		<-l.changing
		return err
	}
	done := make(chan error, 1)
	go func() { // not raftgroup.Await: the next change must wait for this one even if the caller does not
		done <- future.Error()
		<-l.changing
	}()
	select {
	case err := <-done:
		return changeError(err)
	case <-ctx.Done():
		return changeError(ctx.Err())
	}
}

// add makes a server a member, or updates its address.
func (l *Leader) add(ctx context.Context, id raft.ServerID, addr raft.ServerAddress) error {
	return l.change(ctx, func(servers []raft.Server) (raft.Future, error) {
		for _, s := range servers {
			switch {
			case s.ID == id && s.Address == addr:
				return nil, nil
			case s.ID == id:
				return l.move(s, addr), nil
			case raftgroup.NodeOf(s.ID) == raftgroup.NodeOf(id):
				return nil, ErrorOtherDirectory(raftgroup.NodeOf(id))
			case s.Address == addr:
				return nil, fault.New(fault.AlreadyExists, "node %s is a member at that address", raftgroup.NodeOf(s.ID))
			}
		}
		// Not with a vote: an empty server would count for the quorum at once.
		l.Log.Info("adding a node", "server", id, "address", addr)
		return l.Group.Raft.AddNonvoter(id, addr, 0, changeTimeout), nil
	})
}

// ErrorOtherDirectory returns the fault for a node that lost the votes of a member.
func ErrorOtherDirectory(node string) error {
	return fault.New(fault.AlreadyExists, "node %s is a member with another data directory, whose votes are missing here; run weir cluster remove %s first and, if it joined by a token, give it a new one and an empty directory; or start it under another node-id", node, node)
}

// move submits a change of the address of a member.
func (l *Leader) move(s raft.Server, addr raft.ServerAddress) raft.Future {
	l.Log.Info("changing the address of a node", "server", s.ID, "from", s.Address, "to", addr)
	if s.Suffrage == raft.Voter {
		return l.Group.Raft.AddVoter(s.ID, addr, 0, changeTimeout)
	}
	return l.Group.Raft.AddNonvoter(s.ID, addr, 0, changeTimeout)
}

// changeServer submits a change of a member, unless it was removed or changed since the caller read it.
func (l *Leader) changeServer(ctx context.Context, s raft.Server, submit func() raft.Future) error {
	return l.change(ctx, func(servers []raft.Server) (raft.Future, error) {
		if !slices.Contains(servers, s) {
			return nil, nil
		}
		return submit(), nil
	})
}

// changeError returns the fault for a change of the members that failed or timed out.
func changeError(err error) error {
	if err != nil {
		return fault.New(fault.NoLeader, "another change of the members is in progress").Wrap(err)
	}
	return nil
}

// Maintain updates addresses and gives votes until the leadership ends, one change at a
// time.
func (l *Leader) Maintain(ctx context.Context) {
	tick := time.Tick(maintainEvery)
	keepingUp := map[raft.ServerID]time.Time{}
	l.silence.reset()
	var tracking sync.WaitGroup
	defer tracking.Wait()
	tracking.Go(func() { l.trackSilence(ctx) })
	for sleep.Until(ctx, tick) {
		if err := l.maintainOnce(ctx, keepingUp); err != nil && ctx.Err() == nil {
			l.Log.Warn("failed to change the members", "error", err)
		}
	}
}

// trackSilence records the servers that are alive until ctx ends. It has its own goroutine, because a change of the members waits until
// the commands before it are applied.
func (l *Leader) trackSilence(ctx context.Context) {
	tick := time.Tick(maintainEvery)
	for sleep.Until(ctx, tick) {
		l.silence.update(l.Group.Servers(), l.Alive, time.Now())
	}
}

func (l *Leader) maintainOnce(ctx context.Context, keepingUp map[raft.ServerID]time.Time) error {
	servers := l.Group.Servers()
	if s, addr := relocation(servers, l.Peers()); addr != "" {
		return l.changeServer(ctx, s, func() raft.Future { return l.move(s, addr) })
	}
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			continue
		}
		if _, near := l.progress(ctx, s); !near {
			delete(keepingUp, s.ID)
			continue
		}
		since, ok := keepingUp[s.ID]
		if !ok {
			keepingUp[s.ID] = time.Now()
			continue
		}
		if time.Since(since) >= l.Settled {
			delete(keepingUp, s.ID)
			return l.changeServer(ctx, s, func() raft.Future {
				l.Log.Info("promoting a node to a voter", "server", s.ID)
				return l.Group.Raft.AddVoter(s.ID, s.Address, 0, changeTimeout)
			})
		}
	}
	return nil
}

// relocation returns the next server whose address in the configuration is to change, and
// the new address; none if gossip agrees with the configuration. Addresses in it are
// unique, so a server that still has the address of another one gives it up first. Until
// its own turn comes, its id is its address, which only nodes of earlier versions try to
// connect to.
func relocation(servers []raft.Server, peers map[raft.ServerID]gossip.Meta) (moved raft.Server, addr raft.ServerAddress) {
	for _, s := range servers {
		to := raft.ServerAddress(peers[s.ID].Address)
		if to == "" || to == s.Address {
			continue
		}
		at := slices.IndexFunc(servers, func(other raft.Server) bool { return other.Address == to })
		if at < 0 {
			return s, to
		}
		if peers[servers[at].ID].Address != string(to) { // else two nodes announce one address
			moved, addr = servers[at], raft.ServerAddress(servers[at].ID)
		}
	}
	return moved, addr
}

// Alive reports whether a server acknowledged a request of this leader within three
// election times.
func (l *Leader) Alive(id raft.ServerID) bool {
	return id == l.Group.Self || l.Acks.Since(id, l.Group.Raft.CurrentTerm(), time.Now().Add(-3*l.Election))
}

// Silent returns how long a server has acknowledged nothing, as this leader sees it.
func (l *Leader) Silent(id raft.ServerID) time.Duration { return l.silence.of(id, time.Now()) }

// progress asks a server for its newest applied entry, and reports whether the server is
// near enough to the end of the log to vote and to lead.
func (l *Leader) progress(ctx context.Context, s raft.Server) (index uint64, near bool) {
	ctx, cancel := context.WithTimeout(ctx, maintainEvery)
	defer cancel()
	index, err := l.Index(ctx, s.ID)
	return index, err == nil && index+CloseEnough >= l.Watermark.Index()
}
