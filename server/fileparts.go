package server

import (
	"context"
	"slices"
	"time"

	"github.com/weir-store/weir/cluster/blobs"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/worker/runner"
)

// partsInState implements blobs.State.
type partsInState struct{ backend *backend }

func (p partsInState) Parts(after, until uint64, chunks int) (blobs.Batch, error) {
	if !p.backend.isOpen() {
		return blobs.Batch{Through: after, Last: true}, nil
	}
	batch := blobs.Batch{Through: min(until, p.backend.gateway.Published()), Last: true}
	if batch.Through == after {
		return batch, nil
	}
	err := p.backend.look(func(v state.View) {
		if name := blob.Backend(v); name != "" && name != blobfs.Local {
			return
		}
		for part := range blob.PartsAfter(v, after) {
			if part.Revision > batch.Through {
				return
			}
			if chunks <= 0 && part.Revision > after {
				batch.Through, batch.Last = after, false
				return
			}
			found := blobfs.Part{ID: blobfs.PartID(part.ID), Size: part.Size}
			batch.Parts, after, chunks = append(batch.Parts, found), part.Revision, chunks-found.Chunks()
		}
	})
	return batch, err
}

func (p partsInState) References(id blobfs.PartID) (has bool, err error) {
	err = p.backend.look(func(v state.View) { has = blob.HasPart(v, id) })
	return has, err
}

// confirmGarbage returns the candidates to which a confirmed state has no reference. It keeps those that may belong to another
// state: all while a restored cluster is paused, and those from before the founding of a cluster that has no files.
func confirmGarbage(ctx context.Context, s runner.Store, candidates []blobs.Garbage) (confirmed []blobs.Garbage, err error) {
	err = s.Confirmed(ctx, func(v *op.View) error {
		settings, founded := system.Load(v)
		if !founded || settings.Paused {
			return nil
		}
		var since time.Time
		if blob.Backend(v) == "" {
			since = time.UnixMicro(int64(settings.FoundedAt))
		}
		confirmed = slices.DeleteFunc(candidates, func(g blobs.Garbage) bool { return g.Written.Before(since) || blob.HasPart(v, g.Part.ID) })
		return nil
	})
	return confirmed, err
}
