package transfer

import (
	"context"
	"io"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/blobfs"
)

// coldStore implements objects.ColdStore. The versions are sealed already, so all chunks have the same public key.
type coldStore struct {
	service *Service
	pause   func(context.Context)
	key     blobfs.Key
	// open has a *coldReader for each running call, by the channel Done of its context, so that a page of versions fetches a chunk once.
	open sync.Map
}

// ColdStore returns the cold tier in the chunk store. It calls pause with the context of a call before that call waits for a chunk.
func (s *Service) ColdStore(pause func(context.Context)) objects.ColdStore {
	return &coldStore{service: s, pause: pause}
}

type coldReader struct {
	*blobfs.Reader
	part op.PartID
	// keep cancels the removal of the reader at the end of its call.
	keep func() bool
}

func (c *coldStore) Store(ctx context.Context, data []byte) (op.Stored, error) {
	return c.service.write(ctx, c.key, data)
}

func (c *coldStore) Fetch(ctx context.Context, at *objects.Cold) ([]byte, error) {
	chunks := c.service.config.Chunks
	if chunks == nil {
		return nil, chunkFault(errNoChunks)
	}
	c.pause(ctx)
	call := ctx.Done()
	last, _ := c.open.LoadAndDelete(call)
	r, _ := last.(*coldReader)
	if r == nil || !r.keep() || r.part != at.Part {
		r = &coldReader{Reader: blobfs.NewReader(ctx, chunks, &c.key, []blobfs.Part{{ID: blobfs.PartID(at.Part), Size: at.PartSize}}), part: at.Part}
	}
	data := make([]byte, at.Length)
	_, err := r.Seek(at.Offset, io.SeekStart)
	if err == nil {
		_, err = io.ReadFull(r, data)
	}
	if err != nil {
		return nil, fault.New(fault.DependencyUnavailable, "the version is in the cold tier, and the storage of files did not return it; try again, or ask an operator to run weir storage status").
			With("retry_after", int64(1)).Wrap(err)
	}
	if call != nil {
		r.keep = context.AfterFunc(ctx, func() { c.open.Delete(call) })
		c.open.Store(call, r)
		if ctx.Err() != nil {
			c.open.Delete(call)
		}
	}
	return data, nil
}
