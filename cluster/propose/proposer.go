// Package propose puts commands into log entries, on the leader, and returns the reply
// to each of them. Tenants take turns.
package propose

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"go.opentelemetry.io/otel/trace"

	"github.com/weir-store/weir/cluster/lane"
	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/internal/span"
)

// The steps of a command on the leader.
var (
	pointPropose = failpoint.New("propose.entry")
	pointReply   = failpoint.New("propose.reply")
)

const (
	// maxCommand bounds one command with its basis. The gateway has a limit for each of the two.
	maxCommand = 3 << 20
	// enqueueTimeout bounds the wait for Raft to accept an entry.
	enqueueTimeout = 5 * time.Second
)

// Options configure a Proposer.
type Options struct {
	Raft *raft.Raft
	// Pack encodes the commands of an entry.
	Pack func([]machine.Stamped) ([]byte, error)
	// Stamp returns the time that commands are stamped with.
	Stamp func() (time.Time, error)
	// Admit rejects a command before it is proposed: this node does not lead yet, or
	// the disks have no room.
	Admit func(command []byte) error
	// Classify returns the class of a command. If it is nil, all commands share one queue.
	Classify func(command []byte) lane.Class
	// Transferring is called after each entry, with whether Raft rejected it because it transfers
	// the leadership.
	Transferring func(bool)
	// NextResignation, if set, returns a channel that is closed when this node gives up the leadership while Raft is
	// blocked. Raft does not answer the waiting commands then.
	NextResignation func() <-chan struct{}
}

// Proposer has commands applied, on the leader. Commands that wait are proposed
// together as one entry.
type Proposer struct {
	Options
	closed chan struct{}
	wake   chan struct{} // has room for one

	mu     sync.Mutex
	queues *scheduler
	wanted int // how many must wait before wake is signaled, unless they fill an entry
	group  group
}

// proposal is a command in progress. The proposer's lock guards its state.
type proposal struct {
	command []byte
	class   lane.Class
	// latest is the time after which too little of the caller's timeout is left; zero if it has none.
	latest time.Time
	queue  *queue
	prediction
	grouped   bool      // it counts for group commit
	abandoned bool      // the caller has stopped waiting
	taken     bool      // it is part of an entry, so its outcome is open
	packed    time.Time // when it became part of an entry
	done      chan struct{}
	reply     machine.Reply
	err       error
}

// New returns a proposer. Nothing is proposed until Run is called.
func New(o Options) *Proposer {
	return &Proposer{Options: o, queues: newScheduler(), closed: make(chan struct{}), wake: make(chan struct{}, 1)}
}

// Propose returns the reply to a command. An error is a fault of one of three classes: nothing
// happened; the command was rejected for good; the outcome is unknown.
func (p *Proposer) Propose(ctx context.Context, command []byte) (reply machine.Reply, err error) {
	ctx, step := span.Begin(ctx, "commit")
	defer func() { span.End(step, err) }()
	if len(command) > maxCommand {
		return nil, fault.New(fault.PayloadTooLarge, "the command is longer than %d bytes", maxCommand)
	}

	var resigned <-chan struct{}
	if p.NextResignation != nil {
		resigned = p.NextResignation() // before Admit, which rejects commands afterwards
	}
	if err := p.Admit(command); err != nil {
		return nil, err
	}
	c := &proposal{command: command, done: make(chan struct{})}
	if p.Classify != nil {
		c.class = p.Classify(command)
	}
	now := time.Now()
	if deadline, ok := ctx.Deadline(); ok {
		c.latest = now.Add(deadline.Sub(now) * 3 / 4)
	}
	p.mu.Lock()
	err = p.queues.add(c, now)
	enough := p.enough(p.wanted)
	p.mu.Unlock()
	if err != nil {
		return nil, err
	}
	if enough {
		p.signal()
	}
	select {
	case <-c.done:
		if step.IsRecording() && c.taken {
			step.AddEvent("packed", trace.WithTimestamp(c.packed)) // until then it waited for other commands
		}
		return c.reply, c.err
	case <-ctx.Done():
		return nil, p.abandon(c, ctx.Err())
	case <-resigned:
		return nil, p.abandon(c, errResigned)
	}
}

var errResigned = errors.New("cluster: the leader has resigned because its disk hangs")

// abandon returns the fault for a caller that stops waiting.
func (p *Proposer) abandon(c *proposal, cause error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	c.abandoned = true
	switch {
	case c.taken:
		return fault.New(fault.OutcomeUnknown, "the call ended before its outcome was known").Wrap(cause)
	case c.err != nil: // refused at this moment
		return c.err
	}
	p.queues.withdraw(c)
	p.signal() // the next command of its queue may be ready

	if errors.Is(cause, errResigned) {
		return outcome(raft.ErrNotLeader)
	}
	return fault.New(fault.HandlerTimeout, "the call ended before it was proposed; nothing happened").Wrap(cause)
}

// signal makes Run look at the queues again.
func (p *Proposer) signal() {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// Run proposes until Close.
func (p *Proposer) Run() {
	defer p.refuse(fault.New(fault.Draining, "the node stops"))
	slots := make(chan struct{}, inFlight)
	for {
		select {
		case slots <- struct{}{}:
		case <-p.closed:
			return
		}
		batch := p.next()
		if batch == nil {
			return
		}
		future, err := p.submit(batch)
		if err != nil {
			p.settle(batch, nil, err)
			<-slots
			continue
		}
		go func() {
			defer func() { <-slots }()
			p.await(future, batch)
		}()
	}
}

// next waits for the commands of the next entry. It returns nil after Close.
func (p *Proposer) next() []*proposal {
	for {
		p.gather()
		batch, retryAt := p.take()
		if len(batch) > 0 {
			return batch
		}
		var retry <-chan time.Time
		if !retryAt.IsZero() {
			retry = time.After(time.Until(retryAt))
		}
		select {
		case <-p.wake:
		case <-retry:
		case <-p.closed:
			return nil
		}
	}
}

// Close rejects the commands that wait and ends Run.
func (p *Proposer) Close() { close(p.closed) }

// enough reports whether a number of commands wait, or as many as fit into an entry. The lock is held.
func (p *Proposer) enough(count int) bool {
	return p.queues.grouped >= count || p.queues.groupedBytes >= maxBatchBytes
}

// gather waits for the commands that the next entry should include.
func (p *Proposer) gather() {
	p.mu.Lock()
	count, patience := 0, time.Duration(0)
	if p.queues.grouped > 0 && !p.enough(maxBatch) {
		count, patience = p.group.wants(p.queues.grouped)
	}
	p.wanted = count
	p.mu.Unlock()
	if count == 0 {
		return
	}
	complete := func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		return p.enough(count)
	}
	end := time.NewTimer(patience)
	defer end.Stop()
	for more := true; more && !complete(); {
		select {
		case <-p.wake:
		case <-end.C:
			more = false
		case <-p.closed:
			more = false
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.wanted = 0
	p.group.came(p.queues.grouped, count)
}

// take removes the commands of the next entry from the queues; see scheduler.take.
func (p *Proposer) take() (batch []*proposal, retryAt time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	batch, retryAt = p.queues.take(time.Now())
	p.group.left(countGrouped(batch))
	return batch, retryAt
}

func countGrouped(batch []*proposal) (n int) {
	for _, c := range batch {
		if c.grouped {
			n++
		}
	}
	return n
}

// refuse returns an error to all waiting commands.
func (p *Proposer) refuse(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.queues.drain() {
		c.err = err
		close(c.done)
	}
}

// submit stamps a batch and passes it to Raft. An error means that it was not proposed.
func (p *Proposer) submit(batch []*proposal) (raft.ApplyFuture, error) {
	now, err := p.Stamp()
	if err != nil {
		return nil, err
	}

	stamped := make([]machine.Stamped, len(batch))
	for i, c := range batch {
		stamped[i] = machine.Stamped{Command: c.command, Time: now}
		if _, err := rand.Read(stamped[i].Entropy[:]); err != nil {
			return nil, fault.New(fault.Internal, "no randomness").Wrap(err)
		}
	}

	data, err := p.Pack(stamped)
	if err != nil {
		return nil, fault.New(fault.Internal, "the commands cannot be packed").Wrap(err)
	}

	if err := pointPropose.Hit(); err != nil {
		return nil, fault.New(fault.Internal, "the entry is not proposed").Wrap(err)
	}

	return p.Raft.Apply(data, enqueueTimeout), nil
}

// await returns the outcome to all callers of a batch. Raft never completes some futures when it
// stops.
func (p *Proposer) await(future raft.ApplyFuture, batch []*proposal) {
	answered := make(chan error, 1)
	go func() { answered <- future.Error() }()
	select {
	case err := <-answered:
		p.Transferring(errors.Is(err, raft.ErrLeadershipTransferInProgress))
		if err != nil {
			p.settle(batch, nil, outcome(err))
			return
		}
	case <-p.closed:
		p.settle(batch, nil, fault.New(fault.OutcomeUnknown, "the node stopped before the outcome was known"))
		return
	}

	if err := pointReply.Hit(); err != nil {
		p.settle(batch, nil, fault.New(fault.OutcomeUnknown, "the reply was lost").Wrap(err))
		return
	}

	replies, ok := future.Response().(machine.Replies)
	if !ok || len(replies) != len(batch) {
		err, _ := future.Response().(error)
		if err == nil {
			err = fmt.Errorf("cluster: %d commands have %d replies", len(batch), len(replies))
		}
		p.settle(batch, nil, fault.New(fault.OutcomeUnknown, "this node stops").Wrap(err))
		return
	}

	p.settle(batch, replies, nil)
}

// settle returns a reply or the error to all callers of a batch.
func (p *Proposer) settle(batch []*proposal, replies machine.Replies, err error) {
	p.mu.Lock()
	now := time.Now()
	if n := countGrouped(batch); n > 0 {
		p.group.answered(n, p.queues.grouped, now.Sub(batch[0].packed))
	}

	for i, c := range batch {
		if err == nil {
			c.reply = replies[i]
		}
		c.err = err
	}

	answered := p.queues.settle(batch, p.isOpen(), now)
	held := p.queues.waiting > 0
	p.mu.Unlock()
	for _, c := range answered {
		close(c.done)
	}

	if held {
		p.signal()
	}
}

func (p *Proposer) isOpen() bool {
	select {
	case <-p.closed:
		return false
	default:
		return true
	}
}

// outcome returns the fault for an error of Raft's Apply. Only three errors prove that the
// entry is in no log. All others leave the outcome open, including that for a shutdown, which
// can come before and after the entry was queued.
func outcome(err error) error {
	switch {
	case errors.Is(err, raft.ErrNotLeader),
		errors.Is(err, raft.ErrEnqueueTimeout),
		errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return fault.New(fault.NoLeader, "the leader changes; nothing happened").Wrap(err)
	default:
		return fault.New(fault.OutcomeUnknown, "leadership was lost before the outcome was known").Wrap(err)
	}
}
