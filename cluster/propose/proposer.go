// Package propose puts commands into log entries, on the leader, and returns the reply
// to each of them.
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

	"github.com/weir-store/weir/cluster/apply"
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
	// maxBatch and maxBatchBytes bound the commands of one entry; a larger command has an entry of
	// its own.
	maxBatch      = 256
	maxBatchBytes = 256 << 10
	// maxCommand bounds one command with its basis. The gateway has a limit for each of the two.
	maxCommand = 3 << 20
	// maxWaiting bounds the commands that wait for a place in an entry.
	maxWaiting = 16 << 10
	// enqueueTimeout bounds the wait for Raft to accept an entry.
	enqueueTimeout = 5 * time.Second
)

// Options configure a Proposer.
type Options struct {
	Raft *raft.Raft
	// Pack encodes the commands of an entry.
	Pack func([]apply.Stamped) ([]byte, error)
	// Stamp returns the time that commands are stamped with.
	Stamp func() (time.Time, error)
	// Admit rejects a command before it is proposed: this node does not lead yet, or
	// the disks have no room.
	Admit func(command []byte) error
	// Transferring is called after each entry, with whether Raft rejected it because it transfers
	// the leadership.
	Transferring func(bool)
}

// Proposer has commands applied, on the leader. Commands that wait are proposed
// together as one entry.
type Proposer struct {
	Options
	closed chan struct{}
	wake   chan struct{} // has room for one

	mu      sync.Mutex
	waiting []*proposal
	bytes   int // size of the waiting commands
	wanted  int // how many must wait before wake is signaled, unless they fill an entry
	group   group
}

// proposal is a command in progress. The proposer's lock guards its state.
type proposal struct {
	command []byte
	taken   bool      // it is part of an entry, so its outcome is open
	packed  time.Time // when it became part of an entry
	done    chan struct{}
	reply   apply.Reply
	err     error
}

// New returns a proposer. Nothing is proposed until Run is called.
func New(o Options) *Proposer {
	return &Proposer{Options: o, closed: make(chan struct{}), wake: make(chan struct{}, 1)}
}

// Propose returns the reply to a command. An error is a fault of one of three classes: nothing
// happened; the command was rejected for good; the outcome is unknown.
func (p *Proposer) Propose(ctx context.Context, command []byte) (reply apply.Reply, err error) {
	ctx, step := span.Begin(ctx, "commit")
	defer func() { span.End(step, err) }()
	if len(command) > maxCommand {
		return nil, fault.New(fault.PayloadTooLarge, "the command is longer than %d bytes", maxCommand)
	}
	if err := p.Admit(command); err != nil {
		return nil, err
	}
	c := &proposal{command: command, done: make(chan struct{})}
	p.mu.Lock()
	if len(p.waiting) >= maxWaiting {
		p.mu.Unlock()
		return nil, fault.New(fault.HandlerTimeout, "too many commands wait; nothing happened")
	}
	p.waiting = append(p.waiting, c)
	p.bytes += len(c.command)
	enough := p.enough(p.wanted)
	p.mu.Unlock()
	if enough {
		select {
		case p.wake <- struct{}{}:
		default:
		}
	}
	select {
	case <-c.done:
		if step.IsRecording() && c.taken {
			step.AddEvent("packed", trace.WithTimestamp(c.packed)) // until then it waited for other commands
		}
		return c.reply, c.err
	case <-ctx.Done():
		return nil, p.abandon(c, ctx.Err())
	}
}

// abandon returns the fault for a caller that stops waiting.
func (p *Proposer) abandon(c *proposal, cause error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	select {
	case <-c.done: // answered at this moment, but the caller is gone
		return fault.New(fault.OutcomeUnknown, "the call ended before its outcome was known").Wrap(cause)
	default:
	}
	if c.taken {
		return fault.New(fault.OutcomeUnknown, "the call ended before its outcome was known").Wrap(cause)
	}
	for i, w := range p.waiting {
		if w == c {
			p.waiting = append(p.waiting[:i], p.waiting[i+1:]...)
			p.bytes -= len(c.command)
			break
		}
	}
	return fault.New(fault.HandlerTimeout, "the call ended before it was proposed; nothing happened").Wrap(cause)
}

// Run proposes until Close.
func (p *Proposer) Run() {
	slots := make(chan struct{}, inFlight)
	for {
		select {
		case <-p.wake:
		case <-p.closed:
			p.refuse(fault.New(fault.Draining, "the node stops"))
			return
		}
		for {
			select {
			case slots <- struct{}{}:
			case <-p.closed:
				p.refuse(fault.New(fault.Draining, "the node stops"))
				return
			}
			p.gather()
			batch := p.take()
			if len(batch) == 0 {
				<-slots
				break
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
}

// Close rejects the commands that wait and ends Run.
func (p *Proposer) Close() { close(p.closed) }

// enough reports whether a number of commands wait, or as many as fit into an entry. The lock is held.
func (p *Proposer) enough(count int) bool {
	return len(p.waiting) >= count || p.bytes >= maxBatchBytes
}

// gather waits for the commands that the next entry should include.
func (p *Proposer) gather() {
	p.mu.Lock()
	count, patience := 0, time.Duration(0)
	if len(p.waiting) > 0 && !p.enough(maxBatch) {
		count, patience = p.group.wants(len(p.waiting))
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
	p.group.came(len(p.waiting), count)
}

// take removes the commands of the next entry from the queue.
func (p *Proposer) take() []*proposal {
	p.mu.Lock()
	defer p.mu.Unlock()
	n, size, now := 0, 0, time.Now()
	for n < len(p.waiting) && n < maxBatch {
		size += len(p.waiting[n].command)
		if n > 0 && size > maxBatchBytes {
			break
		}
		p.waiting[n].taken, p.waiting[n].packed = true, now
		p.bytes -= len(p.waiting[n].command)
		n++
	}
	p.group.left(n)
	batch := p.waiting[:n:n]
	p.waiting = p.waiting[n:]
	return batch
}

func (p *Proposer) refuse(err error) {
	for batch := p.take(); len(batch) > 0; batch = p.take() {
		p.settle(batch, nil, err)
	}
}

// submit stamps a batch and passes it to Raft. An error means that it was not proposed.
func (p *Proposer) submit(batch []*proposal) (raft.ApplyFuture, error) {
	now, err := p.Stamp()
	if err != nil {
		return nil, err
	}
	stamped := make([]apply.Stamped, len(batch))
	for i, c := range batch {
		stamped[i] = apply.Stamped{Command: c.command, Time: now}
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
	replies, ok := future.Response().(apply.Replies)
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
func (p *Proposer) settle(batch []*proposal, replies apply.Replies, err error) {
	p.mu.Lock()
	p.group.answered(len(batch), len(p.waiting), time.Since(batch[0].packed))
	p.mu.Unlock()
	for i, c := range batch {
		if err == nil {
			c.reply = replies[i]
		}
		c.err = err
		close(c.done)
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
