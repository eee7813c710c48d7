package jepsen

import "testing"

func TestVersionThatIsAcknowledgedTwiceIsALoss(t *testing.T) {
	w := &writer{wrote: map[uint64]int{}}
	for write, version := range []uint64{2, 3, 3, 4} {
		w.acknowledge(write, version)
	}

	if len(w.lost) != 1 {
		t.Errorf("after the versions 2, 3, 3 and 4 the lost writes are %q, want one", w.lost)
	}
}
