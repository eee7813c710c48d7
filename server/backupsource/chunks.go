package backupsource

import (
	"context"
	"fmt"
	"io"
	"iter"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/storage/blobfs"
)

// Parts returns the parts that a state refers to.
func Parts(v state.View) iter.Seq[blobfs.Part] {
	return func(yield func(blobfs.Part) bool) {
		for p := range blob.PartsAfter(v, 0) {
			if !yield(blobfs.Part{ID: blobfs.PartID(p.ID), Size: p.Size}) {
				return
			}
		}
	}
}

// listParts writes the parts of files in the state of a backup, if the client asked for them.
func (b *Source) listParts(w io.Writer, snapshot storage.Snapshot, asked bool) (err error) {
	defer state.Guard(&err)
	v := state.NewView(snapshot, nil)
	if asked {
		return backup.WriteParts(w, Parts(v))
	}
	if _, has := state.First(blob.PartsAfter(v, 0)); has {
		b.Log.Warn("backup lacks the bytes of files", "fix", "use weir backup create of this release")
	}
	return nil
}

// prepareChunks prepares a stream of chunks. It does not block other backups, which would fail between two of their requests.
func (b *Source) prepareChunks(in system.BackupInput) (*gateway.StreamedAnswer, error) {
	wanted, ok := backup.ParseChunkSet(in.Chunks)
	if !ok || in.Since != 0 || in.ListParts || in.Keyring {
		return nil, fault.New(fault.MalformedRequest, "chunks must be a list of PART.BITS, and the only parameter besides holders").
			At(fault.Item{Parameter: "chunks", Code: "invalid", Detail: "is not a list of PART.BITS, or is combined with another parameter"})
	}
	write := func(ctx context.Context, w io.Writer) error {
		skipped, err := backup.WriteChunks(ctx, w, b.Chunks, wanted)
		if skipped != nil || err != nil {
			b.Failed.Add(1)
		}
		if skipped != nil && ctx.Err() == nil {
			b.Log.Error("failed to read chunks for a backup", "error", skipped)
		}
		return err
	}
	if in.Holders {
		write = func(ctx context.Context, w io.Writer) error { return b.writeHolders(ctx, w, wanted) }
	}
	return &gateway.StreamedAnswer{
		Trace: op.Record{Entity: system.Entity, TargetType: system.Entity, TargetID: system.Entity, Metadata: []fault.Member{{Name: "chunks", Value: wanted.Len()}}},
		Open:  func() (io.ReadCloser, error) { return b.stream(write), nil },
	}, nil
}

// writeHolders writes the IDs of the records that need some chunks, one in each line.
func (b *Source) writeHolders(ctx context.Context, w io.Writer, chunks backup.ChunkSet) (err error) {
	defer state.Guard(&err)
	snapshot, err := b.Engine.Snapshot(b.Engine.Published())
	if err != nil {
		return err
	}
	defer snapshot.Close()
	for _, id := range Holders(state.NewView(gateway.NewCancellation(ctx).Over(snapshot), nil), chunks) {
		if _, err := fmt.Fprintln(w, id); err != nil {
			return err
		}
	}
	return nil
}
