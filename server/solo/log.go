package solo

import (
	"context"
	"slices"

	"github.com/weir-store/weir/cluster/machine"
	"github.com/weir-store/weir/core/fault"
)

// Propose implements gateway.Log.
func (s *Store) Propose(_ context.Context, command []byte) (machine.Reply, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var entropy [32]byte
	_, _ = s.Entropy.Read(entropy[:]) // a Random never fails
	data, err := s.Replica.Pack([]machine.Stamped{{Command: command, Time: s.Clock.Now(), Entropy: entropy}})
	if err != nil {
		return nil, err
	}
	s.index++
	s.Entries = append(s.Entries, data)
	replies, err := s.Replica.Apply([]machine.Entry{{Index: s.index, Term: 1, Data: data}})
	if err != nil {
		s.tb.Errorf("the machine stopped: %v", err)
		return nil, fault.InternalOf(err)
	}
	return replies[0][0], nil
}

// Append applies an entry at the end of the log and returns the outcomes. It does not
// add it to Entries.
func (s *Store) Append(data []byte) machine.Replies {
	s.tb.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.index++
	replies, err := s.Replica.Apply([]machine.Entry{{Index: s.index, Term: 1, Data: data}})
	if err != nil {
		s.tb.Fatalf("the machine stopped: %v", err)
	}
	return replies[0]
}

// Confirm implements gateway.Log.
func (s *Store) Confirm(context.Context) error { return nil }

// WaitRevision implements gateway.Log.
func (s *Store) WaitRevision(ctx context.Context, revision uint64) error {
	return s.Replica.WaitRevision(ctx, revision)
}

// Length returns the number of log entries.
func (s *Store) Length() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.Entries)
}

// EntriesFrom returns the entries of a log from an index on, also while the gateway appends in the background.
func (s *Store) EntriesFrom(index int) [][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.Entries[index:])
}
