package exchange

import (
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// Chunk is the next part of a transfer.
type Chunk struct {
	UploadID urn.ID
	// End is the end of the transfer before it.
	End op.Stored
}

// CheckChunk returns the answer to a request as of now, and the place for its bytes if these are the next ones.
func CheckChunk(v *op.View, c *connector.Row, in *wire.ChunkRequest) (wire.ChunkAnswer, *Chunk, error) {
	closed := wire.ChunkAnswer{Closed: true}
	if f := c.CheckActive(); f != nil {
		return closed, nil, f
	}

	if !wire.IsObjectID(in.ObjectID) || len(in.Data) > wire.MaxChunk {
		const why = "a chunk needs the ID of a file, and has at most %d bytes"

		return closed, nil, fault.New(fault.MalformedRequest, why, wire.MaxChunk)
	}

	t, ok := blob.FindTransfer(v, v.Time, c.PrincipalID(), urn.ID(in.ObjectID))
	if !ok || !c.Terms(v).Files {
		return closed, nil, nil
	}

	end, ok, err := t.Resume(v, in.SHA256)
	if !ok {
		return closed, nil, err
	}

	answer := wire.ChunkAnswer{Offset: t.Offset}
	size := int64(len(in.Data))
	rest := t.Length - t.Offset
	switch {
	case size == 0 || in.Offset != t.Offset:
		return answer, nil, nil
	case size > rest || size < min(rest, wire.MinChunk):
		const why = "a chunk ends within its file, and has at least %d bytes unless it is the last one"

		return closed, nil, fault.New(fault.MalformedRequest, why, wire.MinChunk)
	case t.Offset == 0 && !t.MayStart(v, v.Time):
		return closed, nil, nil
	}

	if until := growth.FileBytes.Until(v, v.Time, t.Account(v)); until != 0 {
		f := fault.New(fault.RateLimited, "the chunk exceeds the limit of the receiving organization")

		return closed, nil, f.With(MemberWait, uint64((until-v.Time)/state.Second)+1)
	}

	return answer, &Chunk{UploadID: t.ID, End: end}, nil
}
