package search

import "math/bits"

// IDSet is a set of objects. It is several times as fast as a map, and small for objects that were created together.
type IDSet struct {
	slots []serialRange
	// used is the number of slots with objects, and last the slot that Add has changed last.
	used, last int
	len        int
}

// serialRange has a bit for each of 64 consecutive serials.
type serialRange struct{ first, bits uint64 }

func rangeOf(id ID) serialRange {
	serial := id.Serial()
	return serialRange{first: serial &^ 63, bits: 1 << (serial & 63)}
}

// NewIDSet returns the set of some objects; nil if there are none.
func NewIDSet(ids []ID) *IDSet {
	if len(ids) == 0 {
		return nil
	}
	s := &IDSet{}
	for _, id := range ids {
		s.Add(id)
	}
	return s
}

// Add adds an object and reports whether it is new.
func (s *IDSet) Add(id ID) bool {
	if 3*s.used >= 2*len(s.slots) {
		s.grow()
	}
	one := rangeOf(id)
	if s.slots[s.last].first != one.first || s.slots[s.last].bits == 0 {
		s.last = s.find(one.first)
	}
	slot := &s.slots[s.last]
	switch {
	case slot.bits&one.bits != 0:
		return false
	case slot.bits == 0:
		s.used++
	}
	slot.first, slot.bits = one.first, slot.bits|one.bits
	s.len++
	return true
}

// Has reports whether an object is in the set.
func (s *IDSet) Has(id ID) bool {
	if s.len == 0 {
		return false
	}
	one := rangeOf(id)
	return s.slots[s.find(one.first)].bits&one.bits != 0
}

// find returns the slot of a range, or the free slot for it.
func (s *IDSet) find(first uint64) int {
	const golden = 0x9E3779B97F4A7C15
	i := int((first >> 6) * golden >> bits.LeadingZeros64(uint64(len(s.slots)-1)))
	for s.slots[i].bits != 0 && s.slots[i].first != first {
		i = (i + 1) & (len(s.slots) - 1)
	}
	return i
}

func (s *IDSet) grow() {
	old := s.slots
	s.slots = make([]serialRange, max(4*len(old), 1<<5))
	for _, slot := range old {
		if slot.bits != 0 {
			s.slots[s.find(slot.first)] = slot
		}
	}
}
