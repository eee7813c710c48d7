package gateway

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// firstRacePause follows a proposal that took no items, and doubles with each further one.
	firstRacePause   = 5 * time.Millisecond
	longestRacePause = time.Second
	// answerTime is the part of a request's time limit that a call does not spend waiting.
	answerTime = 2 * time.Second
)

// longPoll is a call of a command with op.Waiting.
type longPoll struct {
	op.Wait
	call          op.Call // a copy, because the wait list reads it concurrently
	tenant        urn.ID
	command       *command
	in            any
	authenticator *authenticator
}

func newLongPoll(call *op.Call, c *command, a *authenticator) (*longPoll, error) {
	in, f := op.Load(c.ops[0], c.logged[0])
	if f != nil {
		return nil, f
	}
	return &longPoll{Wait: c.ops[0].Waiting.Wait(in), call: *call, command: c, in: in, authenticator: a}, nil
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
func (p *longPoll) repeated(s *openState) bool { return fsm.Happened(s.view, &p.command.entry, s.time) }

// ready counts the items for the call. A caller without access has the limit, so that the log records the denial.
func (p *longPoll) ready(s *openState, limit int) (ready op.Ready, err error) {
	defer state.Guard(&err)
	o, call := p.command.ops[0], p.call
	caller, f := p.authenticator.callerIn(s, &call)
	if f != nil {
		return op.Ready{}, f
	}
	v := s.viewFor(caller, call.Trace)
	if !op.Authorize(o, v, p.in).Allowed {
		return op.Ready{Items: limit}, nil
	}
	if ready, f = o.Waiting.Ready(op.NewView(v, nil), p.in, limit); f != nil {
		return op.Ready{}, f
	}
	return ready, nil
}

// LongPolls runs the commands that wait for items.
type LongPolls struct {
	log           Log
	states        *stateReader
	authenticator *authenticator
	waits         *waitList
	validator     *validator
	commit        commitFunc
}

// commitFunc takes a validated command through the remaining stages.
type commitFunc func(ctx context.Context, call *op.Call, caller op.Caller, c *command) (*op.Reply, error)

func newLongPolls(log Log, states *stateReader, a *authenticator, v *validator, waits *waitList, commit commitFunc) *LongPolls {
	return &LongPolls{log: log, states: states, authenticator: a, validator: v, waits: waits, commit: commit}
}

// run proposes a command when it would take items, until it has some or its time is over.
func (l *LongPolls) run(ctx context.Context, call *op.Call, caller op.Caller, c *command) (*op.Reply, error) {
	p, err := newLongPoll(call, c, l.authenticator)
	if err == nil {
		p.tenant, err = l.tenantOf(ctx, call, &caller)
	}
	if err != nil {
		return nil, err
	}
	longest := p.Longest
	if deadline, ok := ctx.Deadline(); ok {
		longest = min(longest, time.Until(deadline)-answerTime)
	}
	waiting, cancel := context.WithTimeout(ctx, longest)
	defer cancel()
	for pause := firstRacePause; ; pause = min(2*pause, longestRacePause) {
		reply, err := l.poll(ctx, waiting, call, caller, p)
		if err != nil || string(reply.Output) != op.NoItems || waiting.Err() != nil {
			return reply, err
		}
		sleep.For(waiting, pause) // a call on another node was faster
		call.Waited += pause
		if p, err = l.renew(ctx, call, caller, p); err != nil {
			return nil, err
		}
	}
}

// renew prepares a call again, since its prepared members can be older than the items for which it was woken.
func (l *LongPolls) renew(ctx context.Context, call *op.Call, caller op.Caller, old *longPoll) (*longPoll, error) {
	c, err := l.validator.command(ctx, call, caller)
	if err != nil {
		return nil, err
	}
	p, err := newLongPoll(call, c, l.authenticator)
	if err != nil {
		return nil, err
	}
	p.tenant = old.tenant
	return p, nil
}

// poll waits for the turn of a call, and proposes it once.
func (l *LongPolls) poll(ctx, waiting context.Context, call *op.Call, caller op.Caller, p *longPoll) (reply *op.Reply, err error) {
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
		return &op.Reply{Output: op.JSON(op.NoItems), Revision: l.states.engine.Published()}, nil
	}
	return l.commit(ctx, call, caller, p.command)
}

// findItems decides whether a call is proposed. Only a confirmed state may reject it, or answer it without items.
func (l *LongPolls) findItems(ctx context.Context, p *longPoll) (finding, error) {
	inNewest := func() (finding, error) {
		s, err := l.states.open(ctx)
		if err != nil {
			return unknown, err
		}
		defer s.close()
		if p.repeated(s) {
			return someItems, nil
		}
		ready, err := p.ready(s, 1)
		if ready.Items > 0 {
			return someItems, nil
		}
		return noItems, err
	}
	if found, _ := inNewest(); found == someItems {
		return found, nil
	}
	if err := l.log.Confirm(ctx); err != nil {
		return unknown, err
	}
	return inNewest()
}

// Close ends the calls that wait for items and rejects new ones, so that their clients use another node.
func (l *LongPolls) Close() { l.waits.close() }

// tenantOf returns the principal for which a waiting call counts.
func (l *LongPolls) tenantOf(ctx context.Context, call *op.Call, caller *op.Caller) (urn.ID, error) {
	if caller.Kind == identity.KindUser {
		return limitedAs(caller), nil
	}
	s, err := l.states.open(ctx)
	if err != nil {
		return "", err
	}
	defer s.close()
	return tenantOf(s, caller)
}
