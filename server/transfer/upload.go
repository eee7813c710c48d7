package transfer

import (
	"context"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/server/stream"
	"github.com/weir-store/weir/storage/blobfs"
)

// Upload is an admitted call whose body has not been read.
type Upload struct {
	service   *Service
	call      *op.Call
	stream    *stream.Stream
	admission op.Admission
}

// Admit makes the checks of an upload that need no byte of its body, and registers it with the monitor. The caller must then call Run.
// happened reports whether the state has a result under the idempotency key of the call.
func (s *Service) Admit(r stream.Request, a op.Admission, happened func() bool) (*Upload, error) {
	if err := s.checkAdmission(r.Call, &a, happened); err != nil {
		return nil, err
	}
	st, err := s.config.Streams.AddTransfer(r, uploads, nil)
	if err != nil {
		return nil, err
	}
	return &Upload{service: s, call: r.Call, stream: st, admission: a}, nil
}

// Run stores the body, and calls commit while the call has the stored parts. It deletes the parts that the log has not accepted.
func (u *Upload) Run(ctx context.Context, commit func(context.Context, op.Caller) (*op.Reply, error)) (reply *op.Reply, err error) {
	call, st := u.call, u.stream
	defer st.Release()
	if err := memory.Of(call).TakeBody(ctx, u.memory()); err != nil {
		return nil, err
	}
	defer func(proof *op.Proof) { call.Proof, call.Stored = proof, nil }(call.Proof)
	call.Proof = new(op.Proof(st.Claim.Claim)) // the access token of a session may expire during the upload
	r := &receiver{service: u.service, admission: u.admission, lease: memory.Of(call)}
	defer func() {
		if err != nil && (!r.proposed || !mayHaveApplied(err)) || reply != nil && reply.Replayed {
			r.discard(ctx)
		}
	}()
	if call.Stored, err = r.receive(ctx, call, st); err != nil {
		if st.EndRecord(op.Record{}).Denied {
			o := st.Operation
			st.Audit(op.DeniedRecord(o.Action, o.Name, op.TargetOf(o, st.Input), &op.Decision{}))
		}
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, StepTimeout+u.admission.Patience)
	defer cancel()
	for {
		if reply, err = commit(ctx, st.Caller); !call.Readmit(err) {
			return reply, err
		}
	}
}

// memory estimates the bytes that the upload holds.
func (u *Upload) memory() int64 {
	size := u.admission.Limit
	if u.call.BodySize >= 0 {
		size = u.call.BodySize
	}

	if u.admission.Buffer { // a package of any size can unpack to the limit
		return 2*size + 2*u.admission.Limit
	}

	return blobfs.WriteMemory(size)
}

// mayHaveApplied reports whether a command that failed with an error can be in the log, now or later.
func mayHaveApplied(err error) bool {
	f, ok := fault.Of(err)
	return !ok || f.Code == fault.OutcomeUnknown || f.Code == fault.Internal
}

// checkAdmission refuses a body for its target, its declared size, or the lack of room. The log answers a repeated call, whose
// first attempt may have changed the target.
func (s *Service) checkAdmission(call *op.Call, a *op.Admission, happened func() bool) error {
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
	case a.Refusal != nil && !happened():
		return a.Refusal
	case call.BodySize > a.Limit:
		return tooLarge(a)
	case s.config.Chunks == nil:
		return noStorage()
	}
	return chunkFault(s.config.Chunks.Room(max(call.BodySize, 0)))
}

// discard deletes the parts that the state does not refer to. Whatever it leaves is collected after a day.
func (r *receiver) discard(ctx context.Context) {
	s, unused := r.service, r.unrecorded
	if len(unused) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), StepTimeout)
	defer cancel()
	var err error
	referenced := false
	if r.proposed { // an attempt that was forwarded twice can be applied once and rejected once
		if err = s.config.Confirm(ctx); err == nil {
			err = s.config.Look(func(v state.View) error {
				referenced = blob.HasPart(v, unused[0].ID)
				return nil
			})
		}
	}
	for i := 0; i < len(unused) && err == nil && !referenced; i++ {
		err = s.config.Chunks.Delete(ctx, blobfs.Part{ID: blobfs.PartID(unused[i].ID), Size: unused[i].Size})
	}
	if err != nil {
		s.config.Logger.Warn("failed to delete the chunks of a refused upload", "error", err)
	}
}
