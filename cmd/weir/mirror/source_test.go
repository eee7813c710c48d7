package mirror

import "testing"

func TestOnlyTheFirstIncarnationContinuesAHistory(t *testing.T) {
	t.Parallel()

	const stored = 10
	for _, c := range []struct {
		incarnation, revision uint64
		want                  bool
	}{{1, 10, true}, {1, 20, true}, {1, 9, false}, {2, 20, false}, {0, 20, false}} {
		s := source{incarnation: c.incarnation, revision: c.revision}
		if got := s.continues(stored); got != c.want {
			t.Errorf("the incarnation %d at the revision %d gives %v, want %v", c.incarnation, c.revision, got, c.want)
		}
	}
}
