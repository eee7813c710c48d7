package snapshot

import (
	"fmt"
	"io"

	"github.com/hashicorp/raft"
)

// roomEvery is the number of received bytes between two checks of the disk.
const roomEvery = 4 << 20

// sink receives what Raft writes. For a local snapshot that is nothing.
type sink struct {
	store *Store
	meta  *raft.SnapshotMeta
	// out leads to Options.Install, and done receives its result. Both are nil before the first byte.
	out  *io.PipeWriter
	done chan error
	// checked is the number of bytes that may be written before the disk is checked again.
	checked int
}

func (s *sink) ID() string { return s.meta.ID }

// Write passes on a state from another node.
func (s *sink) Write(b []byte) (int, error) {
	s.checked -= len(b)
	if s.checked < 0 {
		s.checked = roomEvery
		if err := s.store.options.Room(); err != nil {
			return 0, err
		}
	}
	if s.out == nil {
		if err := s.begin(); err != nil {
			return 0, err
		}
	}
	return s.out.Write(b)
}

func (s *sink) begin() error {
	s.store.mu.Lock()
	// From here on, a local snapshot that began earlier must not complete.
	s.store.floor = max(s.store.floor, s.meta.Index)
	s.store.mu.Unlock()
	in, out := io.Pipe()
	s.out, s.done = out, make(chan error, 1)
	go func() {
		err := Decode(in, func(payload io.Reader) error { return s.store.options.Install(payload, s.meta) })
		in.CloseWithError(err)
		s.done <- err
	}()
	return pointReceive.Hit()
}

// Close ends a local snapshot, or completes the install of a received state.
func (s *sink) Close() error {
	if s.out == nil {
		return s.store.stillNewest(s.meta.Index)
	}
	if err := s.end(pointReceived.Hit()); err != nil {
		return err
	}
	s.store.mu.Lock()
	defer s.store.mu.Unlock()
	s.store.installed = s.meta
	return nil
}

// end ends the stream, with an error unless it is complete, and returns the result of the install.
func (s *sink) end(cause error) error {
	s.out.CloseWithError(cause)
	s.out = nil
	return <-s.done
}

// stillNewest returns an error if a state was received after a local snapshot began.
func (s *Store) stillNewest(index uint64) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if index < s.floor {
		return fmt.Errorf("%w: index %d, installed %d", ErrStale, index, s.floor)
	}
	return nil
}

// Cancel ends an install and leaves the old state.
func (s *sink) Cancel() error {
	if s.out != nil {
		_ = s.end(io.ErrUnexpectedEOF) // it fails for that reason
	}
	return nil
}
