package stream

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// firstRacePause follows a proposal that took no items, and doubles with each further one.
	firstRacePause   = 5 * time.Millisecond
	longestRacePause = time.Second
	// answerTime is the part of a request's time limit that a call does not spend waiting.
	answerTime = 2 * time.Second
)

// Command is a validated command with op.Waiting.
type Command struct {
	Operation *op.Operation
	// Input is the typed input, and Entry the command as it is proposed.
	Input any
	Entry *entry.Command
	// Commit proposes the command and returns its reply.
	Commit func(ctx context.Context) (*op.Reply, error)
}

// Authenticate returns the caller of a call in a state.
type Authenticate func(v state.View, now state.Time, call *op.Call) (op.Caller, *fault.Fault)

// longPoll is a call that waits for the items of a command.
type longPoll struct {
	op.Wait
	command      Command
	call         op.Call // a copy, because the wait list reads it concurrently
	tenant       urn.ID
	authenticate Authenticate
}

// pollQuestion is equal for calls of one topic that have the same items ready.
type pollQuestion struct {
	token, filter                    string
	actAs, impersonation, org, scope urn.ID
}

func (p *longPoll) question() pollQuestion {
	return pollQuestion{p.call.Token, p.Filter, p.call.ActAs, p.call.Impersonation, p.call.Trace.OrgID, p.call.Trace.ScopeID}
}

// repeated reports whether the log has the result of an earlier attempt of the call.
func (p *longPoll) repeated(s op.View) bool { return fsm.Happened(s.View, p.command.Entry, s.Time) }

// ready counts the items for the call. A caller without access has the limit, so that the log records the denial.
func (p *longPoll) ready(s op.View, limit int) (ready op.Ready, err error) {
	defer state.Guard(&err)
	o, call := p.command.Operation, p.call
	caller, f := p.authenticate(s.View, s.Time, &call)
	if f != nil {
		return op.Ready{}, f
	}
	v := s
	v.Caller, v.Trace = caller, call.Trace
	if !op.Authorize(o, v, p.command.Input).Allowed {
		return op.Ready{Items: limit}, nil
	}
	if ready, f = o.Waiting.Ready(op.NewView(v, nil), p.command.Input, limit); f != nil {
		return op.Ready{}, f
	}
	return ready, nil
}

// LongPolls runs the commands that wait for items.
type LongPolls struct {
	store        Store
	authenticate Authenticate
	waits        *waitList
}

// NewLongPolls returns the LongPolls of a node. Close ends their background work.
func NewLongPolls(store Store, authenticate Authenticate) *LongPolls {
	return &LongPolls{store: store, authenticate: authenticate, waits: newWaitList(store)}
}

func (l *LongPolls) newPoll(call *op.Call, tenant urn.ID, c Command) *longPoll {
	return &longPoll{Wait: c.Operation.Waiting.Wait(c.Input), command: c, call: *call, tenant: tenant, authenticate: l.authenticate}
}

// Run commits a command when it would take items, until it has some or its time is over. The call counts against the limit of the
// tenant. After a commit without items, renew prepares the command again, since its prepared members can be older than the next items.
func (l *LongPolls) Run(ctx context.Context, call *op.Call, tenant urn.ID, c Command, renew func() (Command, error)) (*op.Reply, error) {
	p := l.newPoll(call, tenant, c)
	longest := p.Longest
	if deadline, ok := ctx.Deadline(); ok {
		longest = min(longest, time.Until(deadline)-answerTime)
	}
	waiting, cancel := context.WithTimeout(ctx, longest)
	defer cancel()
	for pause := firstRacePause; ; pause = min(2*pause, longestRacePause) {
		reply, err := l.poll(ctx, waiting, call, p)
		if err != nil || string(reply.Output) != op.NoItems || waiting.Err() != nil {
			return reply, err
		}
		sleep.For(waiting, pause) // a call on another node was faster
		call.Waited += pause
		if c, err = renew(); err != nil {
			return nil, err
		}
		p = l.newPoll(call, tenant, c)
	}
}

// poll waits for the turn of a call, and proposes it once.
func (l *LongPolls) poll(ctx, waiting context.Context, call *op.Call, p *longPoll) (reply *op.Reply, err error) {
	found := unknown
	if waiting.Err() == nil {
		w, refused := l.waits.join(ctx, p)
		if refused != nil {
			return nil, refused
		}
		defer func() { l.waits.leave(w, reply) }()
		began := time.Now()
		found, err = w.wait(waiting)
		call.Waited += time.Since(began)
	}
	if err == nil && ctx.Err() != nil {
		err = fault.New(fault.HandlerTimeout, "the call ended while it waited; nothing was changed").Wrap(ctx.Err())
	}
	if err == nil && found == unknown {
		found, err = l.findItems(ctx, p)
	}
	switch {
	case err != nil:
		return nil, err
	case found == noItems:
		return &op.Reply{Output: op.JSON(op.NoItems), Revision: l.store.Published()}, nil
	}
	return p.command.Commit(ctx)
}

// findItems decides whether a call is proposed. Only a confirmed state may reject it, or answer it without items.
func (l *LongPolls) findItems(ctx context.Context, p *longPoll) (finding, error) {
	inNewest := func() (finding, error) {
		found := noItems
		err := l.store.Newest(ctx, func(s op.View) error {
			if p.repeated(s) {
				found = someItems
				return nil
			}
			ready, err := p.ready(s, 1)
			if ready.Items > 0 {
				found = someItems
			}
			return err
		})
		return found, err
	}
	if found, _ := inNewest(); found == someItems {
		return found, nil
	}
	if err := l.store.Confirm(ctx); err != nil {
		return unknown, err
	}
	return inNewest()
}

// Close ends the calls that wait for items and rejects new ones, so that their clients use another node.
func (l *LongPolls) Close() { l.waits.close() }
