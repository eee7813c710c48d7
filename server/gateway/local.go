package gateway

import (
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// runLocal answers an operation about this node, or performs an action of it.
func (g *Gateway) runLocal(ctx context.Context, call *op.Call, o *op.Operation) (*op.Reply, error) {
	if call.At != "" {
		return nil, fault.New(fault.MalformedRequest, "operations of a node have no history; omit at")
	}
	handler, reads := g.config.Local[o.Name]
	action, acts := g.config.LocalActions[o.Name]
	if !reads && !acts {
		return nil, fault.New(fault.NotFound, "this node does not support the operation")
	}
	s, caller, err := g.authenticator.operator(ctx, call)
	if err != nil {
		return nil, err
	}
	defer s.close()
	if err := g.limiter.charge(s, &caller, call); err != nil {
		return nil, err
	}
	decision, err := decide(s, caller, o, nil, call.Trace) // the target is the node, which has no row
	if err != nil {
		return nil, err
	}
	if f := decision.Fault(o.Need); f != nil {
		if acts {
			g.traces.denied(caller, call, o, op.Target{Entity: o.Noun, ID: urn.ID(o.Noun)}, decision)
		}
		return nil, f
	}
	in, f := decodeInput(o, call)
	if f != nil {
		return nil, f
	}
	if acts {
		record, perform, err := action(ctx, in)
		if err != nil {
			return nil, err
		}
		record.Action = o.Action
		if err := g.traces.Commit(ctx, caller, call, o, []op.Record{record}); err != nil {
			return nil, err
		}
		handler = perform
	}
	out, err := handler(ctx, in)
	if err != nil {
		return nil, err
	}
	raw, err := op.Marshal(out)
	return &op.Reply{Output: raw, Revision: s.head.Revision}, err
}
