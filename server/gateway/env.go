package gateway

import (
	"context"
	"net/netip"
	"sync/atomic"

	"github.com/weir-store/weir/core/op"
)

// environment provides the services of this node while the input of an operation is prepared.
type environment struct {
	sealer
	log      Log
	states   *stateReader
	index    op.AuditIndex
	services op.Services
	// sealing is set once this node has seen that the cluster seals content, which is final.
	sealing atomic.Bool
}

// env implements op.Env for one operation of one call.
type env struct {
	*environment
	ctx       context.Context
	call      *op.Call
	caller    *op.Caller
	operation *op.Operation
	// revision is the revision of the committed command; 0 before it is proposed.
	revision uint64
}

// prepare runs the Prepare function of an operation.
func (n *environment) prepare(ctx context.Context, call *op.Call, caller *op.Caller, o *op.Operation, in any) (prepared any, oneTime string, err error) {
	return op.Prepare(o, &env{n, ctx, call, caller, o, 0}, in)
}

// confirmed calls fn with the newest confirmed state, as a caller sees it.
func (n *environment) confirmed(ctx context.Context, call *op.Call, caller *op.Caller, fn func(v *op.View)) error {
	if err := n.log.Confirm(ctx); err != nil {
		return err
	}
	return n.published(ctx, call, caller, fn)
}

// published calls fn with the newest published state, as a caller sees it.
func (n *environment) published(ctx context.Context, call *op.Call, caller *op.Caller, fn func(v *op.View)) error {
	return n.states.read(ctx, func(s *openState) error {
		fn(n.view(ctx, s, call, caller))
		return nil
	})
}

// view returns a state as a caller sees it, with the services of this node.
func (n *environment) view(ctx context.Context, s *openState, call *op.Call, caller *op.Caller) *op.View {
	v := s.viewFor(*caller, call.Trace)
	v.AuditIndex, v.Sealer, v.Services, v.Context = n.index, n, n.services, ctx
	return op.NewView(v, nil)
}

// Context implements op.Env.
func (e *env) Context() context.Context { return e.ctx }

// Service implements op.Env.
func (e *env) Service(s op.Service) any { return e.services.For(e.operation, s) }

// Look implements op.Env.
func (e *env) Look(fn func(v *op.View)) error {
	if err := e.log.Confirm(e.ctx); err != nil {
		return err
	}
	return e.inTurns(fn)
}

// Glance implements op.Env.
func (e *env) Glance(fn func(v *op.View)) error {
	if e.revision > 0 {
		if err := e.log.WaitRevision(e.ctx, e.revision); err != nil {
			return err
		}
	}
	return e.inTurns(fn)
}

// inTurns is environment.published for a function that takes turns on the cores.
func (e *env) inTurns(fn func(v *op.View)) error {
	return e.states.read(e.ctx, func(s *openState) error {
		turn := s.compute(e.ctx, e.call, e.caller)
		defer turn.end()
		fn(e.view(turn, s, e.call, e.caller))
		return nil
	})
}

// Received implements op.Env.
func (e *env) Received() op.Received {
	received := op.Received{Input: e.call.Input, UploadMetadata: e.call.UploadMetadata}
	if e.call.Written != nil {
		received.Input = e.call.Written
	}
	return received
}

// Origin implements op.Env.
func (e *env) Origin() (address, agent string) {
	address = e.call.Address
	if with, err := netip.ParseAddrPort(address); err == nil {
		address = with.Addr().Unmap().String()
	}
	return address, e.call.Agent
}
