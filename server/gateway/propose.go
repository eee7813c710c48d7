package gateway

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm/entry"
)

// proposer sends commands to the log.
type proposer struct{ log Log }

// propose has a command applied. It returns the outcome, with the fault if the state
// machine rejected the command. An error means that the outcome is not known here.
func (p *proposer) propose(ctx context.Context, c *entry.Command) (out *entry.Outcome, rejected *fault.Fault, err error) {
	encoded, err := entry.EncodeCommand(c)
	if err != nil {
		return nil, nil, fmt.Errorf("gateway: encode a command: %w", err)
	}
	limit := maxCommand
	if len(c.Basis) > 0 {
		limit += op.MaxBasis
	}
	if len(encoded) > limit {
		return nil, nil, fault.New(fault.PayloadTooLarge, "the command is longer than %d bytes", limit)
	}
	reply, err := p.log.Propose(ctx, encoded)
	if err != nil {
		return nil, nil, err
	}
	if out, err = entry.OutcomeOf(reply); err != nil {
		return nil, nil, fmt.Errorf("gateway: decode an outcome: %w", err)
	}
	if rejected, err = out.Fault(); err != nil {
		return nil, nil, fmt.Errorf("gateway: decode a rejection: %w", err)
	}
	return out, rejected, nil
}

// internalRunner runs internal commands, which act as the cluster itself.
type internalRunner struct {
	catalog   *op.Catalog
	available *availability
	proposer  *proposer
}

// Run implements op.Runner.
func (r *internalRunner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	o, ok := r.catalog.Lookup(call.Op)
	if !ok || !o.Internal {
		return nil, fmt.Errorf("gateway: %s is not an internal operation", call.Op)
	}
	return r.propose(ctx, call, o)
}

// propose proposes a command as the cluster itself, without preparing it.
func (r *internalRunner) propose(ctx context.Context, call *op.Call, o *op.Operation) (*op.Reply, error) {
	// An input that the state machine can't decode would stop every node.
	v, f := call.ParseInput()
	if f != nil {
		return nil, f
	}
	if _, f := op.Load(o, v); f != nil {
		return nil, f
	}
	if err := r.available.checkLevel(ctx, o.Name, o.Since); err != nil {
		return nil, err
	}
	out, rejected, err := r.proposer.propose(ctx, &entry.Command{
		Actor: op.System, CausedBy: call.CausedBy, Queue: call.Queue, RequestID: call.RequestID, Trace: call.Trace,
		Items: []entry.Item{{Op: o.Name, Schema: op.SchemaOf(o, v), Input: call.Input}},
	})
	if err != nil {
		return nil, err
	}
	if rejected != nil {
		return nil, rejected
	}
	return &op.Reply{Output: out.Outputs[0], Revision: out.Revision}, nil
}
