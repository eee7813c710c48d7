package gateway

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Self returns a runner with which a task of this node calls public operations as the cluster itself. They leave the
// same audit entries as the calls of clients. Commands are not prepared.
func (g *Gateway) Self() op.Runner { return selfRunner{g} }

type selfRunner struct{ gateway *Gateway }

// Run implements op.Runner.
func (r selfRunner) Run(ctx context.Context, call *op.Call) (_ *op.Reply, err error) {
	defer state.Guard(&err)
	g, o := r.gateway, call.Operation
	if o.Kind == op.KindCommand && !o.Prepares {
		return g.internal.propose(ctx, call, o)
	}
	if err := g.config.Log.Confirm(ctx); err != nil {
		return nil, err
	}
	s, err := g.states.open(ctx)
	if err != nil {
		return nil, err
	}
	defer s.close()
	q := &query{call: call, operation: o, caller: op.Caller{ID: op.System}}
	switch err := g.queries.decode(s, q); {
	case err != nil:
		return nil, err
	case o.Kind == op.KindQuery:
		return g.queries.run(ctx, s, q)
	case g.config.Streams[o] != nil:
		_, body, err := g.openAnswer(ctx, q)
		return &op.Reply{Stream: body}, err
	}
	return nil, fmt.Errorf("gateway: a task cannot call %s", o.Name)
}
