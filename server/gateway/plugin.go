package gateway

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
)

// screenPlugin refuses and records the call of a plugin without a grant. It precedes all stages, because some operations ignore
// their caller, and Prepare can resolve a host name that the plugin has chosen.
func (g *Gateway) screenPlugin(ctx context.Context, call *op.Call, o *op.Operation) error {
	s, caller, err := g.authenticator.authenticate(ctx, call, false)
	if err != nil {
		return err
	}
	defer s.close()
	d := op.Ungranted(&caller, o)
	if d == nil {
		return nil
	}
	if err := g.limiter.charge(s, &caller, call); err != nil {
		return err
	}
	var target op.Target
	if in, invalid := decodeInput(o, call); invalid == nil {
		target = op.TargetOf(o, in)
	}
	g.traces.denied(caller, call, o, target, d)
	return d.Fault(op.None)
}

// runHooks runs the before-hooks of a rehearsal. They get three quarters of the time that the request has left. So the command can
// still be committed, and otherwise its caller learns that nothing was changed.
func (n *environment) runHooks(ctx context.Context, deferred []op.Deferred) ([]op.Answer, error) {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*3/4)
		defer cancel()
	}
	return integrations.Answer(ctx, op.Provided[integrations.Runtime](n.services), n, deferred)
}
