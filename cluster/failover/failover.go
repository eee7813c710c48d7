// Package failover starts an election as soon as the process of the leader has ended, instead of after Raft's timeout.
//
// Such an election skips the pre-vote and deposes a leader that still runs. So it needs a majority of the voters, each of which has
// lost all connections from the leader and finds its port closed. A pause, a delay or a lost packet causes neither.
// Raft's timeouts apply to those, and a Campaign selects the candidate.
package failover

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/peers"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/internal/sleep"
)

// Method is the call that asks a voter to check the leader.
const Method = "leader-down"

// firstPause is the time before a check is repeated; it doubles each time. The kernel closes the sockets of a process one by one.
const firstPause = 5 * time.Millisecond

// Detector watches the leader on behalf of a follower.
type Detector struct {
	Group  *raftgroup.Group
	Client *forward.Client
	Peers  *peers.Dialer
	// Inbound accepts the connections on which Raft receives messages.
	Inbound *mux.Listener
	// Stand sends Raft's TimeoutNow to this node.
	Stand func()
	// Timeout bounds a check. Raft's own timeouts apply if it fails.
	Timeout time.Duration
	// Applied returns the index of the newest entry that this node has applied.
	Applied func() uint64
	Log     *slog.Logger

	mu sync.Mutex
	// applied is the result of Applied when this node first found the leader of the term downIn down.
	applied, downIn uint64
}

// leaderTerm is the leader that a check is about, and its term.
type leaderTerm struct {
	Leader raft.ServerID `json:"leader"`
	Term   uint64        `json:"term"`
}

// report is the result of one voter's check. If the leader is down, it includes the end of that voter's log.
type report struct {
	Server    raft.ServerID `json:"server"`
	Down      bool          `json:"down"`
	LastTerm  uint64        `json:"last_term"`
	LastIndex uint64        `json:"last_index"`
	// Applied is the newest entry that the voter has applied. Earlier releases do not report it.
	Applied *uint64 `json:"applied,omitempty"`
	// Elects is set if an election has begun on that voter. A second candidate could split the votes.
	Elects bool `json:"elects"`
}

// Run checks the leader whenever one of Raft's connections ends, until ctx ends.
func (d *Detector) Run(ctx context.Context) {
	for sleep.Until(ctx, d.Inbound.Ended()) {
		suspect := d.current()
		own := d.check(ctx, suspect)
		if !own.Down {
			continue
		}
		voters := d.Group.Voters()
		if successor(voters, append(d.askOthers(ctx, voters, suspect), own)) == d.Group.Self && d.current() == suspect {
			d.Log.Info("leader is down; starting an election", "leader", raftgroup.NodeOf(suspect.Leader), "term", suspect.Term)
			d.Stand()
		}
	}
}

// Handler returns the handler of Method.
func (d *Detector) Handler() forward.Handler {
	return forward.JSON(func(ctx context.Context, s leaderTerm) (report, error) { return d.check(ctx, s), nil })
}

func (d *Detector) current() leaderTerm {
	_, leader := d.Group.Leader()
	return leaderTerm{leader, d.Group.Term()}
}

// check reports whether this node follows the suspect and finds it down. No entry can arrive after the last connection has ended,
// so all voters that ask get the same end of the log, and choose the same successor.
func (d *Detector) check(ctx context.Context, suspect leaderTerm) report {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	for pause := firstPause; suspect.Leader != "" && suspect.Leader != d.Group.Self && d.current() == suspect; pause *= 2 {
		if !d.Inbound.Connected(raftgroup.NodeOf(suspect.Leader)) && d.Peers.Refuses(ctx, suspect.Leader) {
			term, index := d.Group.LastEntry()
			applied := d.appliedIn(suspect.Term)
			return report{Server: d.Group.Self, Down: true, LastTerm: term, LastIndex: index, Applied: &applied}
		}
		if !sleep.For(ctx, pause) {
			break
		}
	}
	return report{Server: d.Group.Self, Elects: d.Group.Raft.State() == raft.Candidate || d.Group.Term() > suspect.Term}
}

// appliedIn returns the same applied index to all voters that ask about a term, although the machine continues.
func (d *Detector) appliedIn(term uint64) uint64 {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.downIn != term {
		d.downIn = term
		d.applied = d.Applied()
	}
	return d.applied
}

// ask calls another voter and decodes its answer.
func ask[T any](ctx context.Context, client *forward.Client, id raft.ServerID, method string, question []byte) (T, error) {
	var answer T
	encoded, err := client.Call(ctx, string(id), method, question)
	if err == nil {
		err = json.Unmarshal(encoded, &answer)
	}
	return answer, err
}

// askOthers returns the reports of the other voters. A voter that does not answer, such as one of an earlier release, has none.
func (d *Detector) askOthers(ctx context.Context, voters []raft.Server, suspect leaderTerm) []report {
	ctx, cancel := context.WithTimeout(ctx, d.Timeout)
	defer cancel()
	question, _ := json.Marshal(suspect) // a string and a number always encode
	reports := make([]report, len(voters))
	var calls sync.WaitGroup
	for i, s := range voters {
		if s.ID == d.Group.Self || s.ID == suspect.Leader {
			continue
		}
		calls.Go(func() {
			if r, err := ask[report](ctx, d.Client, s.ID, Method, question); err == nil && r.Server == s.ID {
				reports[i] = r
			}
		})
	}
	calls.Wait()
	return reports
}

// successor returns the best voter among those that find the leader down.
// It returns the empty ID unless they are a majority, and no election has begun.
func successor(voters []raft.Server, reports []report) raft.ServerID {
	if slices.ContainsFunc(reports, func(r report) bool { return r.Elects }) {
		return ""
	}
	reports = slices.DeleteFunc(reports, func(r report) bool { return !r.Down || !raftgroup.Contains(voters, r.Server) })
	if len(reports) <= len(voters)/2 {
		return ""
	}
	return best(reports)
}

// best returns a voter with the newest log, because only such a voter can win all votes. Among them it prefers the one
// that has applied most, which accepts writes first. Voters of earlier releases do not, and all must choose the same.
func best(reports []report) raft.ServerID {
	mixed := slices.ContainsFunc(reports, func(r report) bool { return r.Applied == nil })

	return slices.MaxFunc(reports, func(a, b report) int {
		order := cmp.Or(cmp.Compare(a.LastTerm, b.LastTerm), cmp.Compare(a.LastIndex, b.LastIndex))
		if order == 0 && !mixed {
			order = cmp.Compare(*a.Applied, *b.Applied)
		}
		return cmp.Or(order, cmp.Compare(a.Server, b.Server))
	}).Server
}
