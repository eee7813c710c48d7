package testkit

import "slices"

// EntriesFrom returns the entries of a log from an index on, also while the gateway appends in the background.
func (s *Solo) EntriesFrom(index int) [][]byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.Entries[index:])
}
