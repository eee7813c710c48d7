package gateway

import (
	"context"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage/blobfs"
)

// stepTimeout bounds each wait of an upload for the log. The upload as a whole has no deadline.
const stepTimeout = 30 * time.Second

// runIntake admits a call, stores its body, and proposes the command. limit lowers the limit of the body, unless it is 0.
func (g *Gateway) runIntake(ctx context.Context, call *op.Call, o *op.Operation, limit int64) (reply *op.Reply, err error) {
	defer func(proof *op.Proof) { call.Proof, call.Stored = proof, nil }(call.Proof)
	st, a, err := g.admitBody(ctx, call, o, limit)
	if err != nil {
		return nil, err
	}
	defer g.streams.remove(st)
	r := &receiver{gateway: g, admission: a}
	defer func() {
		if err != nil && (!r.proposed || !mayHaveApplied(err)) || reply != nil && reply.Replayed {
			r.discard(ctx)
		}
	}()
	if call.Stored, err = r.receive(ctx, call, st); err != nil {
		if st.endRecord(op.Record{}).Denied {
			g.traces.denied(st.caller, call, o, op.TargetOf(o, st.in), &op.Decision{})
		}
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout+a.Patience)
	defer cancel()
	for {
		if reply, err = g.runCharged(ctx, call, st.caller); !call.Readmit(err) {
			return reply, err
		}
	}
}

// mayHaveApplied reports whether a command that failed with an error can be in the log, now or later.
func mayHaveApplied(err error) bool {
	f, ok := fault.Of(err)
	return !ok || f.Code == fault.OutcomeUnknown || f.Code == fault.Internal
}

// admitBody makes all checks that need no byte of the body, in a confirmed state, and registers the upload with the monitor.
func (g *Gateway) admitBody(ctx context.Context, call *op.Call, o *op.Operation, limit int64) (st *stream, a op.Admission, err error) {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	s, caller, err := g.authenticator.authenticate(ctx, call, true)
	if err != nil {
		return nil, a, err
	}
	defer s.close()
	if err := g.limiter.charge(s, &caller, call); err != nil {
		return nil, a, err
	}
	in, f := decodeInput(o, call)
	if f == nil {
		f = system.CheckLevel(s.view, o.Name, o.Since)
	}
	if f == nil {
		f = system.CheckMaintenance(s.view, o, &caller, s.time)
	}
	if f != nil {
		return nil, a, f
	}
	v := g.validator.environment.view(ctx, s, call, &caller)
	v.Context = ctx
	if decision := op.Authorize(o, *v, in); !decision.Allowed {
		g.traces.denied(caller, call, o, op.TargetOf(o, in), decision)
		return nil, a, decision.Fault(o.Need)
	}
	if a, err = o.Intake(v, in); err != nil {
		return nil, a, err
	}
	if limit > 0 {
		a.Limit = min(a.Limit, limit)
	}
	if err := g.checkAdmission(s, call, o, caller, &a); err != nil {
		return nil, a, err
	}
	if st, err = g.openTransfer(s, query{call: call, operation: o, caller: caller, in: in}, uploads, nil); err == nil {
		call.Proof = new(op.Proof(st.claim.Claim)) // the access token of a session may expire during the upload
	}
	return st, a, err
}

// checkAdmission refuses a body for its target, its declared size, or the lack of room. The log answers a repeated call, whose
// first attempt may have changed the target.
func (g *Gateway) checkAdmission(s *openState, call *op.Call, o *op.Operation, caller op.Caller, a *op.Admission) error {
	if f := call.CheckVersion(a.Version); f != nil && a.Refusal == nil {
		a.Refusal = f
	}
	if a.Refusal == nil && a.Fits != nil && call.BodySize <= a.Limit {
		a.Refusal = a.Fits(a.Resume.Offset + max(call.BodySize, 1))
	}
	if a.UploadID != "" {
		call.IdempotencyKey = "" // the offset has its purpose
	}
	switch {
	case a.Refusal != nil && !g.happened(s, call, o, caller):
		return a.Refusal
	case call.BodySize > a.Limit:
		return tooLarge(a)
	case g.config.Chunks == nil:
		return fault.New(fault.DependencyUnavailable, "this node has no storage for files")
	}
	return chunkFault(g.config.Chunks.Room(max(call.BodySize, 0)))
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

// discard deletes the parts that the state does not refer to. Whatever it leaves is collected after a day.
func (r *receiver) discard(ctx context.Context) {
	g, unused := r.gateway, r.unrecorded
	if len(unused) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stepTimeout)
	defer cancel()
	var err error
	referenced := false
	if r.proposed { // an attempt that was forwarded twice can be applied once and rejected once
		if err = g.config.Log.Confirm(ctx); err == nil {
			err = g.Look(func(v state.View) error {
				referenced = blob.HasPart(v, unused[0].ID)
				return nil
			})
		}
	}
	for i := 0; i < len(unused) && err == nil && !referenced; i++ {
		err = g.config.Chunks.Delete(ctx, blobfs.Part{ID: blobfs.PartID(unused[i].ID), Size: unused[i].Size})
	}
	if err != nil {
		g.config.Logger.Warn("failed to delete the chunks of a refused upload", "error", err)
	}
}
