package cluster

import (
	"context"
	"errors"
	"io/fs"
	"sync"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/blobs"
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/scrub"
	"github.com/weir-store/weir/storage/blobfs"
)

// Chunks returns the replicated store for the chunks of files; nil without Config.Files.
func (n *Node) Chunks() *blobs.Store {
	if n.chunks == nil {
		return nil
	}
	return n.chunks.store
}

// chunks connects a blobs.Store with the disk, the port and the members of a node.
type chunks struct {
	store    *blobs.Store
	client   *forward.Client
	server   *forward.Server
	listener *mux.Listener
}

func newChunks(config Config, l *local, w *network, group *raftgroup.Group) *chunks {
	c := &chunks{client: w.newClient(blobs.Protocol), listener: w.mux.Listen(blobs.Protocol, w.admission.AdmitCall)}
	path := l.dir.File(blobfs.DirName)
	c.store = blobs.New(blobs.Options{
		Dir: blobfs.NewDir(path), State: config.Files, Self: string(group.Self), Call: c.client.Call, Log: config.Log,
		Members: func() (members []blobs.Member) {
			for _, s := range group.Servers() {
				members = append(members, blobs.Member{Server: string(s.ID), Voter: s.Suffrage == raft.Voter})
			}
			return members
		},
		Space: func() (disk.Space, error) {
			space, err := l.disk.ForSmallFiles(path) // it may be a mount point
			if errors.Is(err, fs.ErrNotExist) {
				return l.disk.ForSmallFiles(config.Dir)
			}
			return space, err
		},
	})
	handlers := c.store.Handlers()
	for method, handler := range handlers {
		handlers[method] = forMembers(group, handler)
	}
	c.server = forward.NewServer(handlers, config.Log)
	c.server.Reuse = true
	return c
}

// run serves and repairs until ctx has ended and the port is closed.
func (c *chunks) run(ctx context.Context) {
	var running sync.WaitGroup
	running.Go(func() { c.server.Serve(c.listener) })
	c.store.Run(ctx)
	_ = c.client.Close() // never fails
	running.Wait()
	c.server.Close()
}

// scrubParts may be called on nil.
func (c *chunks) scrubParts() []scrub.Part {
	if c == nil {
		return nil
	}
	return []scrub.Part{{Name: "chunks of files", Read: c.store.Scrub}}
}
