package failover

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"golang.org/x/sync/singleflight"

	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
)

// MethodCandidate is the call that asks a voter how well it could lead.
const MethodCandidate = "candidate"

// maxDelay is the longest delay of a campaign, in election times. Raft notices a silent leader within that time.
const maxDelay = 3

// Campaign delays the pre-vote of this node, after one of Raft's timeouts, until it can win and is the best candidate.
//
// Raft asks once in each election time, so a candidate that asks before the others miss the leader loses up to two of
// them. And it elects any voter with a new enough log, even one that must apply many entries before it can accept a
// write. A delay is always safe, and its limit keeps a voter that cannot win from blocking the others.
type Campaign struct {
	Group  *raftgroup.Group
	Client *forward.Client
	// Applied returns the index of the newest entry that this node has applied.
	Applied func() uint64
	// Degraded reports whether another node should lead if possible.
	Degraded func() bool
	// Hangs reports whether the disk of this node has stopped completing writes.
	Hangs    func() bool
	Election time.Duration

	waiting singleflight.Group // Raft asks each voter from its own goroutine; guards the fields below
	vacancy vacancy
	until   time.Time
}

// vacancy identifies a period without a leader.
type vacancy struct {
	term        uint64
	lastContact time.Time
}

// candidate describes a voter. Down means that it knows no leader, and so grants pre-votes.
type candidate struct {
	report
	Degraded bool `json:"degraded"`
	// Hangs means that the voter cannot store a vote, although it may still grant a pre-vote.
	Hangs bool `json:"hangs"`
}

// Wait returns when this node should ask for pre-votes.
func (c *Campaign) Wait(ctx context.Context) {
	if !c.Group.Started() {
		return
	}

	_, _, _ = c.waiting.Do("", func() (any, error) { // there is no result
		for c.mayDelay() && shouldWait(c.Group.Self, c.survey(ctx)) {
			if !sleep.For(ctx, c.Election/20) {
				break
			}
		}
		return nil, nil
	})
}

// mayDelay reports whether this node is a candidate that has not used up its delay.
func (c *Campaign) mayDelay() bool {
	if c.Group.Raft.State() != raft.Candidate {
		return false
	}

	if current := (vacancy{c.Group.Term(), c.Group.Raft.LastContact()}); current != c.vacancy {
		c.vacancy = current
		c.until = time.Now().Add(maxDelay * c.Election)
	}
	return time.Now().Before(c.until)
}

// Handle answers MethodCandidate.
func (c *Campaign) Handle(context.Context, string, []byte) ([]byte, error) {
	return json.Marshal(c.describe())
}

func (c *Campaign) describe() candidate {
	_, leader := c.Group.Raft.LeaderWithID() // a node that has resigned cannot vote until Raft has stepped down
	term, index := c.Group.LastEntry()
	own := report{Server: c.Group.Self, Down: leader == "", LastTerm: term, LastIndex: index, Applied: new(c.Applied())}

	return candidate{
		report:   own,
		Degraded: c.Degraded() || c.Group.Resigned(c.Group.Term()),
		Hangs:    c.Hangs(),
	}
}

// survey returns an element for each voter, which is zero if the voter does not answer. It returns nil if a voter runs
// an earlier release.
func (c *Campaign) survey(ctx context.Context) []candidate {
	ctx, cancel := context.WithTimeout(ctx, c.Election/8)
	defer cancel()

	voters := c.Group.Voters()
	found := make([]candidate, len(voters))
	errs := make([]error, len(voters))

	var calls sync.WaitGroup
	for i, s := range voters {
		if s.ID == c.Group.Self {
			found[i] = c.describe()
			continue
		}
		calls.Go(func() { found[i], errs[i] = ask[candidate](ctx, c.Client, s.ID, MethodCandidate, nil) })
	}
	calls.Wait()

	if slices.ContainsFunc(errs, func(err error) bool { return fault.Is(err, fault.FeatureLevel) }) {
		return nil
	}
	return found
}

// shouldWait reports whether too few voters miss the leader yet, or another one would be a better leader than self.
func shouldWait(self raft.ServerID, voters []candidate) bool {
	var answered, healthy []report
	for _, v := range voters {
		if v.Server == "" || v.Hangs {
			continue
		}
		answered = append(answered, v.report)
		if !v.Degraded {
			healthy = append(healthy, v.report)
		}
	}

	majority := len(voters)/2 + 1
	if len(answered) < majority {
		return false // the network may only be slow, and Raft waits longer
	}

	electors := answered
	if len(healthy) >= majority {
		electors = healthy
	}

	electors = slices.DeleteFunc(electors, func(r report) bool { return !r.Down })
	return len(electors) < majority || best(electors) != self
}
