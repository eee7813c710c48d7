package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/sleep"
)

// Event is an injected fault.
type Event struct {
	Fault Fault `json:"fault"`
	// Node contains the names of the affected nodes.
	Node string        `json:"node"`
	At   time.Duration `json:"at"`
	// Lasted is the duration.
	Lasted time.Duration `json:"lasted"`
	// Meanwhile is the time from the start of the fault until a write succeeded that began
	// afterwards; 0 if there was none during the fault.
	Meanwhile time.Duration `json:"meanwhile"`
	// Recovery is the time from the end of the fault until all nodes were ready and a new write
	// succeeded.
	Recovery time.Duration `json:"recovery"`
}

// Plan selects the faults and their timing.
type Plan struct {
	Faults []Fault
	// Every is the mean time between the end of a fault and the next one.
	Every time.Duration
	// Length is the duration of each fault; 0 draws one that suits the fault.
	Length time.Duration
	// Rounds is the number of faults; 0 continues until the context ends.
	Rounds int
	// Leader returns the node id of the leader.
	Leader func(ctx context.Context) (string, error)
	// Write tries to write on a node.
	Write func(ctx context.Context, node int) error
	// Before is called right before each fault. An error ends the run. It may be nil.
	Before func(ctx context.Context) error
	// After is called after each fault, once the cluster accepts writes again. An error ends the
	// run. It may be nil.
	After func(ctx context.Context, e Event) error
	// Lock is held from the start of each fault until the cluster has recovered. It may be nil.
	Lock sync.Locker
}

// recoveryTimeout is the time limit for the recovery after a fault.
const recoveryTimeout = 3 * time.Minute

// injector is the state of a run of faults.
type injector struct {
	Cluster
	plan   Plan
	random *rand.Rand
	begin  time.Time
	// length is the duration of the current fault.
	length time.Duration
	// event is the current fault once it is injected. probe receives the time until the next
	// successful write, and stop ends the probing.
	event *Event
	probe chan time.Duration
	stop  context.CancelFunc
	// upgraded contains the nodes that were restarted with the current version.
	upgraded map[int]bool
	// violation is ErrDisagree or ErrLost once a write has failed for that reason.
	violation atomic.Pointer[error]
}

// errNoLeader is returned if there is no leader to affect.
var errNoLeader = errors.New("nemesis: the cluster has no leader")

// errNotInjected is returned if the run ended while a fault waited for Plan.Lock, or for chunks.
var errNotInjected = errors.New("nemesis: the run has ended")

// Rage injects faults until the context ends. Afterwards all nodes run and all paths are reset. The
// seed determines the order, duration and targets of the faults.
func Rage(ctx context.Context, c Cluster, seed uint64, plan Plan) ([]Event, error) {
	s := &injector{Cluster: c, plan: plan, random: rand.New(rand.NewPCG(seed, 0xFA)), begin: time.Now(), upgraded: map[int]bool{}}
	var events []Event
	// Each fault occurs once before any is repeated, so that short runs cover all of them.
	order := s.random.Perm(len(plan.Faults))
	for n := 0; plan.Rounds == 0 || n < plan.Rounds; {
		if !sleep.For(ctx, plan.Every/2+time.Duration(s.random.Int64N(int64(plan.Every)))) {
			return events, nil
		}
		fault := plan.Faults[order[n%len(order)]]
		e, err := s.injectFault(ctx, fault)
		if errors.Is(err, errNoLeader) || errors.Is(err, errNotInjected) {
			continue // the next round has a leader, or ends the run
		}
		if e != nil {
			events = append(events, *e)
		}
		if err != nil {
			return events, fmt.Errorf("nemesis: %s: %w", fault, err)
		}
		n++
	}
	return events, nil
}

// injectFault injects one fault and waits until the cluster has recovered. The event is nil if the fault
// could not be injected.
func (s *injector) injectFault(ctx context.Context, fault Fault) (*Event, error) {
	if s.plan.Lock != nil {
		s.plan.Lock.Lock()
		defer s.plan.Lock.Unlock()
		if ctx.Err() != nil {
			return nil, errNotInjected
		}
	}
	if s.plan.Before != nil {
		if err := s.plan.Before(ctx); err != nil {
			return nil, err
		}
	}

	h := fault.faultSpec()
	s.length = cmp.Or(s.plan.Length, s.randomDuration(h.least, h.most))
	s.event = nil
	err := h.do(ctx, s)
	end := time.Now()
	e := s.event
	if e == nil {
		return nil, err
	}
	s.stop()
	e.Fault, e.Meanwhile, e.Lasted = fault, <-s.probe, end.Sub(s.begin)-e.At
	if err != nil {
		return e, err
	}
	whole, cancel := context.WithTimeout(context.WithoutCancel(ctx), recoveryTimeout)
	defer cancel()
	for i := range s.Nodes() {
		if err := s.Ready(whole, i); err != nil {
			return e, err
		}
	}
	if !s.write(whole) {
		if violation := s.violation.Load(); violation != nil {
			return e, *violation
		}
		return e, fmt.Errorf("no write was acknowledged within %s after the end of the fault", recoveryTimeout)
	}
	e.Recovery = time.Since(end)
	if s.plan.After != nil {
		return e, s.plan.After(context.WithoutCancel(ctx), *e)
	}
	return e, nil
}

// started records the start of the current fault, and probes writes from then on.
func (s *injector) started(ctx context.Context, nodes ...int) {
	now := time.Now()
	s.event = &Event{Node: strings.Join(slicesx.Map(nodes, s.Name), ","), At: now.Sub(s.begin)}
	ctx, s.stop = context.WithCancel(context.WithoutCancel(ctx))
	probe := make(chan time.Duration, 1)
	s.probe = probe
	go func() {
		if s.write(ctx) {
			probe <- time.Since(now)
		}
		close(probe)
	}()
}

// ErrDisagree is returned if the nodes detected that their states differ, and reject writes.
var ErrDisagree = errors.New("the nodes report that their states differ")

// ErrLost is returned if the object of Plan.Write no longer exists.
var ErrLost = errors.New("an object was lost after its creation was acknowledged")

// write retries a write on all nodes until it succeeds or the context ends.
func (s *injector) write(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	done := make(chan struct{}, len(s.Nodes()))
	var group sync.WaitGroup
	for i := range s.Nodes() {
		group.Go(func() {
			for ctx.Err() == nil {
				one, stop := context.WithTimeout(ctx, 2*time.Second)
				err := s.plan.Write(one, i)
				stop()
				switch {
				case err == nil:
					done <- struct{}{}
					return
				case fault.Is(err, fault.ReplicasDisagree): // the nodes reject writes until an operator intervenes
					s.violation.Store(&ErrDisagree)
					cancel()
					return
				case fault.Is(err, fault.NotFound):
					s.violation.Store(&ErrLost)
					cancel()
					return
				}
				sleep.For(ctx, 10*time.Millisecond)
			}
		})
	}
	defer group.Wait()
	defer cancel()
	return sleep.Until(ctx, done)
}

// leader returns the current leader.
func (s *injector) leader(ctx context.Context) (int, error) {
	name, err := s.plan.Leader(ctx)
	if err != nil {
		return 0, errNoLeader
	}
	for i := range s.Nodes() {
		if s.Name(i) == name {
			return i, nil
		}
	}
	return 0, fmt.Errorf("%s is not a node", name)
}

// follower returns a random node other than the leader.
func (s *injector) follower(ctx context.Context) (int, error) {
	leader, err := s.leader(ctx)
	if err != nil {
		return 0, err
	}
	n := len(s.Nodes())
	return (leader + 1 + s.random.IntN(n-1)) % n, nil
}

// randomNode returns a random node.
func (s *injector) randomNode() int { return s.random.IntN(len(s.Nodes())) }

// randomDuration returns a random duration between two limits.
func (s *injector) randomDuration(least, most time.Duration) time.Duration {
	return least + time.Duration(s.random.Int64N(int64(most-least)))
}

// last waits for the duration of the current fault, or until the context ends.
func (s *injector) last(ctx context.Context) { sleep.For(ctx, s.length) }

// alternate calls set with 0 and 1 in turn, ten times a second, for the length of a fault of a node.
func (s *injector) alternate(ctx context.Context, node int, set func(phase int) error) error {
	if err := set(0); err != nil {
		return err
	}
	s.started(ctx, node)
	for k := 1; sleep.For(ctx, 100*ms) && time.Since(s.begin)-s.event.At < s.length; k++ {
		if err := set(k % 2); err != nil {
			return err
		}
	}
	return nil
}
