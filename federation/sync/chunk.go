package sync

import (
	"context"

	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/federation/protocol"
)

// chunk stores the next bytes of a file. They are durable when it answers.
func (l *Listener) chunk(ctx context.Context, r *protocol.Request) (any, error) {
	var in wire.ChunkRequest
	var answer wire.ChunkAnswer
	var next *exchange.Chunk
	var bodies blob.Bodies
	var system op.Runner

	err := l.open(ctx, r, &in, func(v *op.View, s side) (err error) {
		if err := l.checkServed(v, s); err != nil {
			return err
		}

		bodies = op.UseIn[blob.Bodies](v)
		system = s.system(l.store)
		answer, next, err = exchange.CheckChunk(v, s.Row, &in)

		return err
	})
	if err != nil || next == nil {
		r.Repeated = true
		return answer, err
	}

	defer limitGarbage()

	part, err := bodies.Append(ctx, next.End, in.Data)
	if err != nil {
		return nil, err
	}

	upload, err := blob.Record.Call(ctx, system, blob.RecordInput{ID: next.UploadID, Body: part})
	switch {
	case fault.Is(err, fault.NotFound):
		return wire.ChunkAnswer{Closed: true}, nil
	case fault.Is(err, fault.OffsetMismatch):
		return nil, fault.New(fault.NoLeader, "another request has stored this chunk")
	}

	return wire.ChunkAnswer{Offset: upload.Offset}, err
}
