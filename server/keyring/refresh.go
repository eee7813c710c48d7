package keyring

import (
	"context"
	"errors"
	"slices"
	"time"
)

const (
	// The pause after an attempt in which a wrapper failed doubles from the first to the longest.
	// The longest is also the time between two checks of wrappers that work.
	firstPause   = time.Second
	longestPause = 30 * time.Second
	// joinPause is the time between two looks at a node that has no keyring or no cluster yet.
	joinPause = 100 * time.Millisecond
)

var errNotJoined = errors.New("the node has not joined a cluster yet")

// Run unlocks the keyring, and then checks the wrappers and keeps a copy of the file key under the newest key of each,
// until the context ends. After each attempt it passes the result of Locked to report.
func (s *Store) Run(ctx context.Context, report func(locked error)) {
	var retry backoff
	for len(s.options.Wrappers) > 0 && ctx.Err() == nil {
		err := s.refresh(ctx, func() { report(nil) })
		report(s.Locked())
		pause := longestPause
		switch {
		case ctx.Err() != nil:
			return
		case errors.Is(err, errNotJoined):
			pause = joinPause
		case s.ring.Load() == nil && err != nil && !errors.Is(err, errUnavailable):
			s.options.Fatal(err)
			return
		case err != nil || s.status.failing():
			pause = retry.next()
			if err != nil && !errors.Is(err, errUnavailable) && !IsRefused(err) {
				s.options.Log.Error("failed to store the keyring", "error", err)
			}
		default:
			retry = backoff{}
		}
		select {
		case <-time.After(pause):
		case <-s.updated:
		case <-ctx.Done():
		}
	}
}

// refresh is one attempt of Run. It calls unlocked as soon as a wrapper has opened the file.
func (s *Store) refresh(ctx context.Context, unlocked func()) error {
	if err := s.calling.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.calling.Release(1)
	if s.ring.Load() != nil {
		return s.rewrap(ctx)
	}
	if s.file == nil {
		return errNotJoined
	}
	if !s.file.Wrapped() || s.file == s.options.External {
		return s.convert(ctx)
	}
	u, err := s.unlock(ctx)
	if err != nil {
		return err
	}
	s.writing.Lock()
	s.use(u.Keyring, u.envelope)
	s.writing.Unlock()
	unlocked()
	return s.rewrap(ctx)
}

// convert stores a plain or external keyring under the wrappers. Until then the node does not use it.
func (s *Store) convert(ctx context.Context) error {
	if cluster, err := s.options.ClusterID(); err != nil {
		return err
	} else if cluster == "" {
		return errNotJoined
	}
	u, err := s.unlock(ctx)
	if err != nil {
		return err
	}
	e, err := s.newEnvelope(ctx)
	if err != nil {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.save(u.Keyring, e)
}

// rewrap checks the copies of the file key, and writes the file if they change. Update does not wait for its calls.
func (s *Store) rewrap(ctx context.Context) error {
	s.writing.Lock()
	old := s.envelope
	s.writing.Unlock()
	e, err := s.renew(ctx, old)
	if err != nil || slices.EqualFunc(e.copies, old.copies, Copy.equal) {
		return err
	}
	s.writing.Lock()
	defer s.writing.Unlock()
	return s.save(s.ring.Load(), e)
}

// backoff is the pause between attempts.
type backoff struct{ last time.Duration }

func (b *backoff) next() time.Duration {
	b.last = min(max(2*b.last, firstPause), longestPause)
	return b.last
}
