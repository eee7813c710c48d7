package backupsource

import (
	"context"
	"io"

	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/backup"
)

// NewCreation returns a creation that asks a node for the chunks of files. open calls system.Backup there.
func NewCreation(d backup.Depot, base *backup.Manifest, open func(context.Context, system.BackupInput) (io.ReadCloser, error)) *backup.Creation {
	return &backup.Creation{
		Depot: d, Base: base,
		Chunks: func(ctx context.Context, wanted backup.ChunkSet) (io.ReadCloser, error) {
			return open(ctx, system.BackupInput{Chunks: wanted.String()})
		},
		Holders: func(ctx context.Context, lost backup.ChunkSet) (io.ReadCloser, error) {
			return open(ctx, system.BackupInput{Chunks: lost.String(), Holders: true})
		},
	}
}
