package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/blobs"
	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/blobfs"
)

// fileStorage is the backend for the bytes of files.
type fileStorage struct {
	backend *backend
	log     *slog.Logger
	// detectedFrom is the setting that chose the backend.
	detectedFrom string
	// shared is the backend that all nodes use together; nil if each node keeps the chunks.
	shared sharedChunks
	// patient is the same backend with the longer retries of backups.
	patient blobfs.Store
}

// sharedChunks is a backend outside the cluster.
type sharedChunks interface {
	blobfs.Store
	blobfs.Lister
	// Check returns an error if the backend does not answer.
	Check(ctx context.Context) error
}

// newFileStorage chooses the backend.
func newFileStorage(c *Config, b *backend) *fileStorage {
	f := &fileStorage{backend: b, log: c.Log, detectedFrom: cmp.Or(c.Files.DetectedFrom, "default")}
	if c.Files.Bucket != nil {
		f.shared = c.Files.Bucket.Chunks(f.owner)
		f.patient = c.Files.Bucket.ForBackups().Chunks(f.owner)
	}
	return f
}

// owner implements bucket.Owner.
func (f *fileStorage) owner() (clusterID string, incarnation uint64, err error) {
	err = f.backend.look(func(v state.View) {
		if s, founded := system.Load(v); founded {
			clusterID, incarnation = s.ClusterID, s.Incarnation
		}
	})
	if err == nil && clusterID == "" {
		err = errors.New("the cluster has not been founded yet")
	}
	return clusterID, incarnation, err
}

// replicated returns the value of cluster.Config.Files.
func (f *fileStorage) replicated() blobs.State {
	if f.shared != nil {
		return nil
	}
	return partsInState{f.backend}
}

// chunks returns the store, once the cluster is open.
func (f *fileStorage) chunks() blobfs.Store {
	if f.shared != nil {
		return f.shared
	}
	return f.backend.cluster.Chunks()
}

// chunksForBackups is chunks for a reader that can wait.
func (f *fileStorage) chunksForBackups() blobfs.Store {
	if f.patient != nil {
		return f.patient
	}
	return f.chunks()
}

// collect deletes unreferenced chunks until ctx ends: on the disk of this node, or as the leader in the shared backend.
func (f *fileStorage) collect(ctx context.Context) {
	node := f.backend.cluster
	c := blobs.Collector{
		Chunks: f.shared, References: partsInState{f.backend}.References, Wall: clock.Wall, Log: f.log,
		Confirm: func(ctx context.Context, candidates []blobs.Garbage) ([]blobs.Garbage, error) {
			return confirmGarbage(ctx, f.backend.gateway, candidates)
		},
		Active: func() bool {
			s := node.Status()
			return (f.shared == nil || s.Leading) && node.Ready() == nil && f.checkBackend() == nil && !health.Has(s.Reasons, health.ClockOff)
		},
	}
	if f.shared == nil {
		c.Chunks = node.Chunks().Dir
	}
	c.Run(ctx)
}

// checkBackend returns an error if the cluster has its files in another backend than this node.
func (f *fileStorage) checkBackend() error {
	var recorded string
	if err := f.backend.look(func(v state.View) { recorded = blob.Backend(v) }); err != nil {
		return err
	}
	if own := f.chunks().Name(); recorded != "" && recorded != own {
		// Probes need no credentials, so the text names no bucket.
		return fault.New(fault.DependencyUnavailable, "this node has another backend for files than the cluster; correct its setting --files").
			Wrap(fmt.Errorf("the cluster uses %s, and this node %s", recorded, own))
	}
	return nil
}

// checkChunks returns an error if the shared backend does not answer, or this node lacks chunks.
func (f *fileStorage) checkChunks(ctx context.Context) error {
	if f.shared != nil {
		ctx, cancel := context.WithTimeout(ctx, 2*peerTimeout)
		defer cancel()
		return f.shared.Check(ctx)
	}
	if s := f.backend.cluster.Chunks().Known(); !s.Complete() {
		return fmt.Errorf("%d chunks of files are missing on this node, and %d are damaged", s.Missing, s.Damaged)
	}
	return nil
}

// hasFiles reports whether the state refers to any chunk. Before that, members of earlier releases must not be asked about chunks.
func (f *fileStorage) hasFiles() (has bool, err error) {
	err = f.backend.look(func(v state.View) { _, has = state.First(blob.PartsAfter(v, 0)) })
	return has, err
}

// canSpare reports whether a majority of the voters besides a server has all chunks.
func (f *fileStorage) canSpare(ctx context.Context, server string) bool {
	if f.shared != nil {
		return true
	}
	has, err := f.hasFiles()
	return err == nil && (!has || f.backend.cluster.Chunks().CanSpare(ctx, server, f.backend.gateway.Published()))
}

// status implements gateway.Local.
func (f *fileStorage) status(ctx context.Context, _ any) (any, error) {
	out := system.Storage{Backend: f.chunks().Name(), DetectedFrom: f.detectedFrom, Nodes: []system.StorageNode{}}
	problem := f.checkBackend()
	switch {
	case problem != nil:
		problem = cmp.Or(errors.Unwrap(problem), problem)
	case f.shared != nil:
		problem = f.checkChunks(ctx)
	default:
		var err error
		if out.Nodes, err = f.nodes(ctx); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(out.Nodes, func(n system.StorageNode) bool { return n != system.StorageNode{NodeID: n.NodeID} }) {
			problem = errors.New("not all nodes are known to have all chunks")
		}
	}
	out.Healthy = problem == nil
	if problem != nil {
		out.Problem = problem.Error()
	}
	return out, nil
}

// nodes asks the members which chunks they lack.
func (f *fileStorage) nodes(ctx context.Context) ([]system.StorageNode, error) {
	has, err := f.hasFiles()
	if err != nil {
		return nil, err
	}
	members, revision := f.backend.cluster.Status().Members, f.backend.gateway.Published()
	slices.SortFunc(members, func(a, b cluster.Member) int { return cmp.Compare(a.Node, b.Node) })
	nodes := make([]system.StorageNode, len(members))
	var calls sync.WaitGroup
	for i, m := range members {
		n := &nodes[i]
		n.NodeID = m.Node
		if !has {
			continue
		}
		calls.Go(func() {
			s, err := f.backend.cluster.Chunks().StatusOf(ctx, m.Server, revision)
			n.Missing, n.Damaged = int64(s.Missing), int64(s.Damaged)
			if err != nil {
				n.Error = "the node did not respond"
			} else if s.Counting {
				n.Error = "the node is still counting"
			}
		})
	}
	calls.Wait()
	return nodes, nil
}
