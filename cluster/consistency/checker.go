// Package consistency compares the states of the nodes and stops a node whose state
// differs from the state of a majority.
package consistency

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/digest"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage"
)

const (
	// appliedEvery is how often the leader has the nodes compare what they applied and,
	// while they disagree, what they store.
	appliedEvery = 10 * time.Second
	// answerTimeout bounds the wait for a node to apply the entry in question.
	answerTimeout = 5 * time.Second
)

// Options configure a Checker.
type Options struct {
	Group     *raftgroup.Group
	Client    *forward.Client
	Machine   machine.Machine
	Engine    storage.Engine
	Watermark *apply.Watermark
	// Health shows that the nodes disagree.
	Health *health.Board
	Log    *slog.Logger
	// Every is the time between two comparisons of what the nodes store, Rate the bytes
	// a second that one reads. A negative Every switches comparisons off.
	Every time.Duration
	Rate  int64
	// Transfer transfers the leadership to a node, or to any voter if the name is empty.
	Transfer func(ctx context.Context, node string) error
	// Stop ends this node because its state differs from the state of a majority.
	Stop func(error)
	// Go runs a function that the node waits for when it closes.
	Go func(func())
}

// Checker compares the state of this node with the states of the others.
type Checker struct {
	Options
	diverged atomic.Bool // a majority has another state, and this node stops

	computing sync.Mutex // held while ranges are computed
	ranges    ranges     // the newest ones

	mu         sync.Mutex // guards all below
	comparedAt time.Time  // when a majority last had the same stored state
	rounds     uint64     // rounds that this node took part in
	split      string     // why nothing may be proposed; empty if commands are accepted
}

// New returns a checker. It compares nothing until Lead runs on the leader.
func New(o Options) *Checker { return &Checker{Options: o} }

// Compared returns when the stored states of the nodes were last found equal by a
// majority, and the number of comparisons that this node took part in.
func (c *Checker) Compared() (at time.Time, rounds uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.comparedAt, c.rounds
}

// Diverged reports whether the state of this node differs from the state of a majority.
func (c *Checker) Diverged() bool { return c.diverged.Load() }

// CheckRead returns an error if the state of this node differs from the state of a majority.
func (c *Checker) CheckRead() error {
	if !c.diverged.Load() {
		return nil
	}
	return fault.New(fault.Draining, "the state of this node differs from the state of the others; use another node")
}

// CheckWrite returns an error if no majority of the nodes has the same state, or if this
// node has another one.
func (c *Checker) CheckWrite() error {
	if err := c.CheckRead(); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.split == "" {
		return nil
	}
	return fault.New(fault.ReplicasDisagree, "%s; nothing happened", c.split)
}

// Lead has the nodes compare their states until the leadership ends.
func (c *Checker) Lead(ctx context.Context) {
	if c.Every < 0 {
		return
	}
	tick := time.Tick(min(appliedEvery, c.Every))
	for {
		at, _ := c.Compared()
		stored := time.Since(at) >= c.Every || c.CheckWrite() != nil
		if err := c.Compare(ctx, stored); err != nil && ctx.Err() == nil {
			c.Log.Warn("failed to compare the states of the nodes", "error", err)
		}
		if !sleep.Until(ctx, tick) {
			return
		}
	}
}

// Compare asks all servers for their digests as of one entry and sends the result to all
// of them. It compares what was applied and, if stored is set, what is stored.
func (c *Checker) Compare(ctx context.Context, stored bool) error {
	servers := c.Group.Servers()
	p := c.Machine.Position()
	if len(servers) < 2 || p.Index == 0 {
		return nil
	}
	b := Ballot{Request: Request{Format: digest.Format, Index: p.Index, Revision: p.Revision, Deep: stored}}
	payload, err := json.Marshal(b.Request)
	if err != nil {
		return fmt.Errorf("cluster: encode a call: %w", err)
	}
	var mu sync.Mutex
	var calls sync.WaitGroup
	began := time.Now()
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			b.Voters++
		}
		calls.Go(func() {
			reply, err := c.ask(ctx, s, b.Request, payload)
			if err != nil {
				c.Log.Debug("no digest from a node", "server", s.ID, "error", err)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			b.Answers = append(b.Answers, Answer{reply, s.Suffrage == raft.Voter, string(s.Address)})
		})
	}
	calls.Wait()
	if stored {
		c.Log.Info("compared the stored states", "revision", p.Revision, "answers", len(b.Answers), "of", len(servers), "took", time.Since(began))
	}
	if payload, err = json.Marshal(b); err != nil {
		return fmt.Errorf("cluster: encode a call: %w", err)
	}
	for _, s := range servers {
		if s.ID != c.Group.Self {
			calls.Go(func() {
				ctx, cancel := context.WithTimeout(ctx, answerTimeout)
				defer cancel()
				_, _ = c.Client.Call(ctx, string(s.ID), MethodBallot, payload) // a node that misses one judges the next
			})
		}
	}
	calls.Wait()
	c.Judge(ctx, b)
	return nil
}

func (c *Checker) ask(ctx context.Context, s raft.Server, r Request, payload []byte) (d Digests, err error) {
	if s.ID == c.Group.Self {
		return c.digests(ctx, r)
	}
	limit := 2 * answerTimeout
	if r.Deep {
		limit = max(limit, c.Every)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	b, err := c.Client.Call(ctx, string(s.ID), MethodDigest, payload)
	if err == nil {
		err = json.Unmarshal(b, &d)
	}
	if err == nil && d.Server != string(s.ID) {
		err = errors.New("another server answered")
	}
	return d, err
}
