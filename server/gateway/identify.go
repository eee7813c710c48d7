package gateway

import (
	"context"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Inspector gives a transport the caller of a call and the request of a revision.
type Inspector struct{ gateway *Gateway }

// NewInspector returns the inspector of a gateway.
func NewInspector(g *Gateway) Inspector { return Inspector{g} }

// Identify returns the caller of a call without running it, and charges the call to the rate limits. It
// confirms the state like an operation about the node. With call.Stale, it accepts credentials that are
// valid in the state of this node.
func (i Inspector) Identify(ctx context.Context, call *op.Call) (op.Caller, error) {
	caller, err := i.identify(ctx, call)
	if isAuthFailure(err) {
		if limited := i.gateway.limiter.chargeAuthFailure(ctx, call); limited != nil {
			err = limited
		}
	}
	if err != nil {
		return op.Caller{}, withoutEngineError(err)
	}
	return caller, nil
}

func (i Inspector) identify(ctx context.Context, call *op.Call) (caller op.Caller, err error) {
	defer state.Guard(&err)
	var s *openState
	if call.Stale {
		s, caller, err = i.gateway.authenticator.authenticate(ctx, call, false)
	} else {
		s, caller, err = i.gateway.authenticator.operator(ctx, call)
	}
	if err != nil {
		return caller, err
	}
	defer s.close()
	err = i.gateway.limiter.charge(s, &caller, call)
	return caller, err
}

// RequestAt returns the ID of the request that made a revision; empty if the revision has no audit entry.
func (i Inspector) RequestAt(ctx context.Context, revision uint64) (id string, err error) {
	if err := i.gateway.config.Log.WaitRevision(ctx, revision); err != nil {
		return "", err
	}
	err = i.gateway.states.read(ctx, func(s *openState) error {
		id = audit.RequestAt(s.view, revision)
		return nil
	})
	return id, err
}
