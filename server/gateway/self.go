package gateway

import (
	"context"
	"fmt"
	"io"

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
		_, body, err := openAnswer(ctx, g.traces, g.config.Streams[o], q)
		return &op.Reply{Stream: body}, err
	}
	return nil, fmt.Errorf("gateway: a task cannot call %s", o.Name)
}

// openAnswer runs the handler of a stream of bytes, and opens it once its audit record is committed.
func openAnswer(ctx context.Context, traces *traceWriter, handler Stream, q *query) (*StreamedAnswer, io.ReadCloser, error) {
	answer, err := handler(ctx, q.in)
	if err != nil {
		return nil, nil, err
	}
	answer.Trace.Action = q.operation.Action
	if err := traces.commit(ctx, q.caller, q.call, q.operation, []op.Record{answer.Trace}); err != nil {
		if answer.Cancel != nil {
			answer.Cancel()
		}
		return nil, nil, err
	}
	body, err := answer.Open()
	return answer, body, err
}
