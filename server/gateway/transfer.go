package gateway

import (
	"context"
	"io"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/transfer"
)

// runUpload admits a call with a streamed body, stores the body, and runs the command. limit lowers the limit of the body, unless it is 0.
func (g *Gateway) runUpload(ctx context.Context, call *op.Call, o *op.Operation, limit int64) (*op.Reply, error) {
	memory.Of(call).BeginTransfer()
	setRepeatable(call, false) // the body can be read only once
	upload, err := g.admitUpload(ctx, call, o, limit)
	if err != nil {
		return nil, err
	}
	return upload.Run(ctx, func(ctx context.Context, caller op.Caller) (*op.Reply, error) {
		w := write{gateway: g, call: call, caller: caller, charged: true}
		return w.run(ctx)
	})
}

// admitUpload makes all checks that need no byte of the body, in a confirmed state.
func (g *Gateway) admitUpload(ctx context.Context, call *op.Call, o *op.Operation, limit int64) (*transfer.Upload, error) {
	ctx, cancel := context.WithTimeout(ctx, transfer.StepTimeout)
	defer cancel()
	s, caller, err := g.authenticator.authenticate(ctx, call, true)
	if err != nil {
		return nil, err
	}
	defer s.close()
	if err := g.limiter.charge(s, &caller, call); err != nil {
		return nil, err
	}
	in, f := decodeInput(o, call)
	if f == nil {
		f = system.CheckLevel(s.view, o.Name, o.Since)
	}
	if f == nil {
		f = system.CheckMaintenance(s.view, o, &caller, s.time)
	}
	if f != nil {
		return nil, f
	}
	v := g.validator.environment.view(ctx, s, call, &caller)
	v.Context = ctx
	if decision := op.Authorize(o, *v, in); !decision.Allowed {
		g.traces.denied(caller, call, o, op.TargetOf(o, in), decision)
		return nil, decision.Fault(o.Need)
	}
	a, err := o.Intake(v, in)
	if err != nil {
		return nil, err
	}
	if limit > 0 {
		a.Limit = min(a.Limit, limit)
	}
	r, err := g.streamRequest(s, &query{call: call, operation: o, caller: caller, in: in})
	if err != nil {
		return nil, err
	}
	return g.transfers.Admit(r, a, func() bool { return g.happened(s, call, o, caller) })
}

// happened reports whether the state has a result under the idempotency key of a call.
func (g *Gateway) happened(s *openState, call *op.Call, o *op.Operation, caller op.Caller) bool {
	input, f := call.ParseInput()
	if f != nil || call.IdempotencyKey == "" {
		return false
	}
	c := &command{ops: []*op.Operation{o}, inputs: []canon.Value{input}}
	name, err := g.sealer.resultName(c, call, caller, [32]byte{})
	c.entry.Idempotency = &entry.Idempotency{Key: name}
	return err == nil && fsm.Happened(s.view, &c.entry, s.time)
}

// openDownload returns the bytes of the content that a query has found in a state.
func (g *Gateway) openDownload(s *openState, q *query, c *op.Content) (io.ReadCloser, error) {
	r, err := g.streamRequest(s, q)
	if err != nil {
		return nil, err
	}
	return g.transfers.Download(r, c)
}
