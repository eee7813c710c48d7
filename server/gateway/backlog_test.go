package gateway

import (
	"slices"
	"testing"
	"time"
)

func TestFullBacklogDropsSlowAndLargeCalls(t *testing.T) {
	t.Parallel()
	b := newBacklog(100)
	var dropped []string
	add := func(name string, second int64, size int) *hold {
		h := b.add(time.Unix(second, 0), func() { dropped = append(dropped, name) })
		h.resize(time.Unix(second, 0), size)
		return h
	}
	small, slow, recent := add("small", 0, 5), add("slow", 10, 40), add("recent", 59, 50)
	fast := add("fast", 60, 45)
	slow.resize(time.Unix(61, 0), 90)
	if !slices.Equal(dropped, []string{"slow"}) {
		t.Errorf("dropped %q, want only the slow call", dropped)
	}
	for _, h := range []*hold{small, slow, recent, fast} {
		h.release()
	}
	if b.size != 0 || len(b.holds) != 0 {
		t.Errorf("%d bytes in %d holds remain", b.size, len(b.holds))
	}
}
