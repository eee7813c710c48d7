package server

import (
	"testing"
	"time"

	"github.com/weir-store/weir/cluster"
)

func TestRemovable(t *testing.T) {
	const after = 10 * time.Minute
	member := func(name string, voter bool, silent time.Duration) cluster.Member {
		return cluster.Member{Node: name, Voter: voter, Silent: silent}
	}
	live := func(names ...string) (all []cluster.Member) {
		for _, n := range names {
			all = append(all, member(n, true, 0))
		}
		return all
	}
	for _, row := range []struct {
		name    string
		members []cluster.Member
		want    string
	}{
		{"all are alive", live("a", "b", "c", "d"), ""},
		{"one of four", append(live("a", "b", "c"), member("d", true, after)), "d"},
		{"not yet", append(live("a", "b", "c"), member("d", true, after-time.Second)), ""},
		{"one of three: too few voters would remain", append(live("a", "b"), member("d", true, after)), ""},
		{"a learner becomes a voter first", append(live("a", "b", "c"), member("d", true, after), member("e", false, 0)), ""},
		{"a silent learner does not matter", append(live("a", "b", "c"), member("d", true, after), member("e", false, after/2)), "d"},
		{"two of five: the one that is dead for longer", append(live("a", "b", "c"), member("d", true, after), member("e", true, 2*after)), "e"},
		{"two of four are not a minority", append(live("a", "b"), member("d", true, after), member("e", true, after)), ""},
		{"no majority is alive", append(live("a", "b"), member("c", true, time.Minute), member("d", true, after)), ""},
		{"a learner", append(live("a"), member("d", false, after)), "d"},
	} {
		got, ok := removable(row.members, after, func(cluster.Member) bool { return true })
		if ok != (row.want != "") || ok && got.Node != row.want {
			t.Errorf("%s: %q, %v", row.name, got.Node, ok)
		}
		if _, ok := removable(row.members, after, func(m cluster.Member) bool { return m.Node != row.want }); ok {
			t.Errorf("%s: removable although the others lack chunks", row.name)
		}
	}
}
