package gateway

import (
	"context"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Identify returns the caller of a call without running it, and charges the call to the rate limits. It
// confirms the state like an operation about the node. With call.Stale, it accepts credentials that are
// valid in the state of this node.
func (g *Gateway) Identify(ctx context.Context, call *op.Call) (op.Caller, error) {
	caller, err := g.identify(ctx, call)
	if isAuthFailure(err) {
		if limited := g.limiter.chargeAuthFailure(ctx, call); limited != nil {
			err = limited
		}
	}
	if err != nil {
		return op.Caller{}, withoutEngineError(err)
	}
	return caller, nil
}

func (g *Gateway) identify(ctx context.Context, call *op.Call) (caller op.Caller, err error) {
	defer state.Guard(&err)
	var s *openState
	if call.Stale {
		s, caller, err = g.authenticator.authenticate(ctx, call, false)
	} else {
		s, caller, err = g.authenticator.operator(ctx, call)
	}
	if err != nil {
		return caller, err
	}
	defer s.close()
	return caller, g.limiter.charge(s, &caller, call)
}

// RequestAt returns the ID of the request that made a revision; empty if the revision has no audit entry.
func (g *Gateway) RequestAt(ctx context.Context, revision uint64) (id string, err error) {
	defer state.Guard(&err)
	if err := g.config.Log.WaitRevision(ctx, revision); err != nil {
		return "", err
	}
	s, err := g.states.open(ctx)
	if err != nil {
		return "", err
	}
	defer s.close()
	return audit.RequestAt(s.view, revision), nil
}
