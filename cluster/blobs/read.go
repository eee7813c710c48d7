package blobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/weir-store/weir/storage/blobfs"
)

// headStart is how long a member has to return a chunk before the next one is asked as well.
const headStart = 250 * time.Millisecond

// Get implements blobfs.Store. It fetches a chunk that this node lacks from another member, and keeps it. It returns ErrDamaged
// only if all members have answered that they lack it.
func (s *Store) Get(ctx context.Context, id blobfs.ChunkID) ([]byte, error) {
	chunk, failed := s.read(ctx, id)
	if failed == nil {
		return chunk, nil
	}
	chunk, err := s.fetch(ctx, id)
	switch {
	case errors.Is(err, blobfs.ErrDamaged) && !isLacking(failed):
		return nil, failed // the local copy may be intact
	case err == nil && s.keep(ctx, id, chunk) != nil:
		s.lacking.add(id, errors.Is(failed, blobfs.ErrDamaged))
	}
	return chunk, err
}

// read returns the local copy of a chunk, and has it repaired if it is damaged.
func (s *Store) read(ctx context.Context, id blobfs.ChunkID) ([]byte, error) {
	chunk, err := s.Dir.Get(ctx, id)
	if errors.Is(err, blobfs.ErrDamaged) && s.lacking.add(id, true) {
		s.Log.Warn("found a damaged chunk", "chunk", id.String())
	}
	return chunk, err
}

// keep stores a chunk that another member returned.
func (s *Store) keep(ctx context.Context, id blobfs.ChunkID, chunk []byte) error {
	err := s.local.put(ctx, id, chunk, repairFloor)
	if err == nil {
		s.lacking.remove(id)
		s.fetched.Add(1)
	}
	return err
}

func isLacking(err error) bool {
	return errors.Is(err, blobfs.ErrMissing) || errors.Is(err, blobfs.ErrDamaged)
}

// fetch asks the other members for a chunk, beginning with the one that returned the last.
func (s *Store) fetch(ctx context.Context, id blobfs.ChunkID) ([]byte, error) {
	members := s.Members()
	if len(members) == 0 {
		return nil, errNoMembers
	}
	unasked := s.others(members)
	slices.SortFunc(unasked, func(a, b Member) int {
		return cmp.Compare(s.peer(b.Server).answered.Load(), s.peer(a.Server).answered.Load())
	})
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	answers, verdict := make(chan answer, len(unasked)), blobfs.ErrDamaged
	for open := len(unasked); open > 0; {
		var next <-chan time.Time
		if len(unasked) > 0 {
			server := unasked[0].Server
			go func() { answers <- s.ask(ctx, server, id) }()
			unasked, next = unasked[1:], time.After(headStart)
		}
		select {
		case a := <-answers:
			if a.err == nil {
				return a.body, nil
			}
			open--
			if !isLacking(a.err) {
				verdict = fmt.Errorf("a member that may have the chunk did not answer: %w", a.err)
			}
		case <-next:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	return nil, verdict
}

// answer is the result of a call.
type answer struct {
	body []byte
	err  error
}

func (s *Store) ask(ctx context.Context, server string, id blobfs.ChunkID) answer {
	chunk, err := s.call(ctx, server, methodGet, id, nil)
	switch {
	case err != nil:
		return answer{err: err}
	case !blobfs.Valid(id, chunk):
		return answer{err: errors.New("the chunk changed on its way")}
	}
	s.peer(server).answered.Store(time.Now().UnixNano())
	return answer{body: chunk}
}
