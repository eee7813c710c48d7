package search

import "math/bits"

// serialSet is a hash table of serials, which are never 0. It is several times as fast as a map.
type serialSet struct {
	slots []uint64
	len   int
}

// add adds a serial and reports whether it is new.
func (s *serialSet) add(serial uint64) bool {
	if 3*s.len >= 2*len(s.slots) {
		old := *s
		*s = serialSet{slots: make([]uint64, max(8*len(old.slots), 1<<6))}
		for _, known := range old.slots {
			if known != 0 {
				s.add(known)
			}
		}
	}
	for i := s.home(serial); ; i = (i + 1) & (len(s.slots) - 1) {
		switch s.slots[i] {
		case serial:
			return false
		case 0:
			s.slots[i] = serial
			s.len++
			return true
		}
	}
}

// home returns the first slot to look at.
func (s *serialSet) home(serial uint64) int {
	const golden = 0x9E3779B97F4A7C15
	return int(serial * golden >> bits.LeadingZeros64(uint64(len(s.slots)-1)))
}
