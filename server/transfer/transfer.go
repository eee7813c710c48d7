// Package transfer moves the bytes of files between callers and the chunk store, once the gateway has admitted the call. It encrypts
// uploads, decrypts downloads, and signs and verifies the links for both.
package transfer

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/server/stream"
	"github.com/weir-store/weir/storage/blobfs"
)

// StepTimeout bounds each wait of an upload for the log. The upload as a whole has no deadline.
const StepTimeout = 30 * time.Second

// Uppy runs 20 uploads at once, and the node may still count some that it has paused.
var (
	uploads   = &stream.Limit{Noun: "running uploads", PerPrincipal: 32, PerTenant: 64, OfNode: 512}
	downloads = &stream.Limit{Noun: "running downloads of files above 1 MiB", PerPrincipal: 64, PerTenant: 128, OfNode: 1024}
)

// Config has the dependencies of a Service.
type Config struct {
	// Chunks stores the bytes of files; nil if the node has none.
	Chunks  blobfs.Store
	Streams *stream.Monitor
	// System runs internal commands.
	System op.Runner
	// Look calls fn with the newest published state, and Confirm runs a read round.
	Look    func(fn func(v state.View) error) error
	Confirm func(ctx context.Context) error
	Keys    seal.Keyring
	// Random returns secret bytes, and Clock the time of the cluster.
	Random func(n int) []byte
	Clock  func() time.Time
	Logger *slog.Logger
}

// Service runs the uploads and downloads of a node. It implements blob.Links and blob.Bodies.
type Service struct{ config Config }

// New returns a Service.
func New(c Config) *Service { return &Service{config: c} }

func (s *Service) now() state.Time { return state.Time(s.config.Clock().UnixMicro()) }

func noStorage() error {
	return fault.New(fault.DependencyUnavailable, "this node has no storage for files")
}

// chunkFault returns the fault for an error of the chunk store.
func chunkFault(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, blobfs.ErrNoRoom):
		return fault.New(fault.StorageFull, "the disks have too little free space or too few inodes for uploads, which must leave twice the limit for other writes, "+
			"by default a fifth of the disk for weir serve; ask an operator to free some space, or to lower --min-free-share and --min-free-bytes").Wrap(err)
	case errors.Is(err, blobfs.ErrMissing), errors.Is(err, blobfs.ErrDamaged):
		return fault.New(fault.DataDamaged, "a part of the file is missing or damaged in all its copies; upload the file again, or restore a backup").Wrap(err)
	}
	return fault.New(fault.DependencyUnavailable, "the storage of files is unavailable; try again, or ask an operator to run weir storage status").
		With("retry_after", int64(1)).Wrap(err)
}
