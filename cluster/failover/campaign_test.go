package failover

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestShouldWait(t *testing.T) {
	voter := func(id raft.ServerID, last, applied uint64) candidate {
		return candidate{report: report{Server: id, Down: true, LastTerm: 1, LastIndex: last, Applied: &applied}}
	}
	degraded := func(c candidate) candidate {
		c.Degraded = true
		return c
	}
	hanging := func(c candidate) candidate {
		c.Hangs = true
		return degraded(c)
	}
	self := voter("a", 9, 5)
	following := candidate{report: report{Server: "b"}}

	for _, c := range []struct {
		name   string
		voters []candidate
		want   bool
	}{
		{"an earlier release", nil, false},
		{"the only voter", []candidate{self}, false},
		{"no answers", []candidate{self, {}, {}}, false},
		{"the other voter still has a leader", []candidate{self, following, {}}, true},
		{"a majority has no leader", []candidate{self, following, voter("c", 8, 8)}, false},
		{"another log is newer", []candidate{self, voter("b", 10, 1), {}}, true},
		{"another voter has applied more", []candidate{self, voter("b", 9, 6), {}}, true},
		{"the newest log is on a slow disk", []candidate{self, voter("b", 9, 4), degraded(voter("c", 10, 9))}, false},
		{"the slow disk is needed", []candidate{self, {}, degraded(voter("c", 10, 9))}, true},
		{"this disk is slow", []candidate{degraded(self), voter("b", 8, 4), voter("c", 8, 4)}, true},
		{"only a hanging voter has no leader", []candidate{degraded(self), following, hanging(voter("c", 8, 4))}, true},
		{"the newest log hangs", []candidate{degraded(self), voter("b", 9, 4), hanging(voter("c", 10, 9))}, false},
	} {
		if got := shouldWait("a", c.voters); got != c.want {
			t.Errorf("%s: shouldWait returned %t, want %t", c.name, got, c.want)
		}
	}
}
