package blobs

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/storage/blobfs"
)

const (
	// maxWrites is the number of chunks that are written at once. Each blocks a thread, and competes with the log for the disk.
	maxWrites = 32
	// tombstoneAge is how long a deleted part is remembered at least. It is longer than callTimeout.
	tombstoneAge = time.Minute
)

var errDeleted = errors.New("the part was deleted")

// replica writes and deletes the chunks of this node.
type replica struct {
	dir    *blobfs.Dir
	space  func() (disk.Space, error)
	writes *semaphore.Weighted

	mu sync.Mutex
	// deleted has the parts that were deleted since rotated, and in the period before.
	deleted [2]map[blobfs.PartID]bool
	rotated time.Time
}

func newReplica(dir *blobfs.Dir, space func() (disk.Space, error)) *replica {
	return &replica{dir: dir, space: space, writes: semaphore.NewWeighted(maxWrites)}
}

// room returns ErrNoRoom unless size more bytes leave the floor.
func (r *replica) room(size, floor int64) error {
	space, err := r.space()
	if err == nil && max(size, 0) > space.Free-space.Needed*floor/100 {
		return blobfs.ErrNoRoom
	}
	return err
}

// put syncs a chunk, unless it arrives after the deletion of its part.
func (r *replica) put(ctx context.Context, id blobfs.ChunkID, chunk []byte, floor int64) error {
	if err := r.writes.Acquire(ctx, 1); err != nil {
		return err
	}
	defer r.writes.Release(1)
	if err := r.room(int64(len(chunk)), floor); err != nil {
		return err
	}
	if err := r.dir.Put(ctx, id, chunk); err != nil {
		return err
	}
	r.mu.Lock()
	deleted := r.deleted[0][id.Part] || r.deleted[1][id.Part]
	r.mu.Unlock()
	if deleted {
		return errors.Join(errDeleted, r.dir.Delete(ctx, upTo(id)))
	}
	return nil
}

// delete removes the chunks of a part, including those that are still being written or sent.
func (r *replica) delete(ctx context.Context, part blobfs.Part) error {
	r.mu.Lock()
	if time.Since(r.rotated) > tombstoneAge {
		r.deleted, r.rotated = [2]map[blobfs.PartID]bool{{}, r.deleted[0]}, time.Now()
	}
	r.deleted[0][part.ID] = true
	r.mu.Unlock()
	return r.dir.Delete(ctx, part)
}

// upTo returns the part whose last chunk is id.
func upTo(id blobfs.ChunkID) blobfs.Part {
	return blobfs.Part{ID: id.Part, Size: int64(id.Number+1) * blobfs.ChunkSize}
}
