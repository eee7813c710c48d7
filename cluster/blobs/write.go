package blobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/internal/buffer"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/storage/blobfs"
)

// deleteWait is how long Delete waits for other members. Their calls continue after that.
const deleteWait = 500 * time.Millisecond

// Put implements blobfs.Store. It returns once this node and a majority of the voters have synced the chunk.
func (s *Store) Put(ctx context.Context, id blobfs.ChunkID, chunk []byte) error {
	members := s.Members()
	if len(members) == 0 {
		return errNoMembers
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	needed := quorum(members)
	if slices.Contains(members, Member{s.Self, true}) {
		needed--
	}
	voters := slices.DeleteFunc(s.others(members), func(m Member) bool { return !m.Voter })
	results := make(chan error, len(voters))
	var copies sync.WaitGroup
	for _, m := range voters {
		copies.Go(s.sender(ctx, m.Server, id, chunk, results))
	}
	defer func() { go func() { copies.Wait(); buffer.Release(chunk) }() }()
	if err := s.local.put(ctx, id, chunk, uploadFloor); err != nil {
		return err
	}
	return await(ctx, results, needed, len(voters)-needed)
}

// await returns nil once the needed calls have succeeded, and an error once more than the spare ones have failed.
func await(ctx context.Context, results <-chan error, needed, spare int) error {
	var failed []error
	for needed > 0 {
		select {
		case err := <-results:
			if err == nil {
				needed--
				continue
			}
			failed = append(failed, err)
			if len(failed) > spare {
				return fmt.Errorf("no majority of the voters stored the chunk: %w", errors.Join(failed...))
			}
		case <-ctx.Done():
			return fmt.Errorf("no majority of the voters stored the chunk in time: %w", ctx.Err())
		}
	}
	return nil
}

// sender returns a function that copies a chunk to a member. If the member's window stays full until ctx ends, the copy is skipped, and the
// member fetches the chunk later. A copy that has begun outlasts ctx.
func (s *Store) sender(ctx context.Context, server string, id blobfs.ChunkID, chunk []byte, result chan<- error) func() {
	window, weight := s.peer(server).window, int64(max(len(chunk), minWeight))
	acquired := window.TryAcquire(weight)
	return func() {
		if !acquired && window.Acquire(ctx, weight) != nil {
			return
		}
		defer window.Release(weight)
		_, err := s.call(context.WithoutCancel(ctx), server, methodPut, id, chunk)
		result <- err
	}
}

// Delete implements blobfs.Store. The Collector of an unreachable member deletes its copies later.
func (s *Store) Delete(ctx context.Context, part blobfs.Part) error {
	if part.Chunks() == 0 {
		return nil
	}
	var calls sync.WaitGroup
	for _, m := range s.others(s.Members()) {
		calls.Go(func() {
			_, _ = s.call(context.WithoutCancel(ctx), m.Server, methodDelete, blobfs.ChunkID{Part: part.ID, Number: part.Chunks() - 1}, nil)
		})
	}
	err := s.discard(ctx, part)
	waiting, done := context.WithCancel(ctx)
	go func() { calls.Wait(); done() }()
	sleep.For(waiting, deleteWait)
	return err
}

// discard deletes a part on this node, unless the state refers to it.
func (s *Store) discard(ctx context.Context, part blobfs.Part) error {
	if referenced, err := s.State.References(part.ID); referenced || err != nil {
		return err
	}
	return s.local.delete(ctx, part)
}
