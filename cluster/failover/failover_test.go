package failover

import (
	"testing"

	"github.com/hashicorp/raft"
)

func TestSuccessor(t *testing.T) {
	five := []raft.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "d"}, {ID: "e"}}
	down := func(id raft.ServerID, term, index uint64) report {
		return report{Server: id, Down: true, LastTerm: term, LastIndex: index}
	}
	applied := func(r report, index uint64) report {
		r.Applied = &index
		return r
	}
	ahead := applied(down("a", 1, 9), 8)
	for _, c := range []struct {
		name    string
		voters  int
		reports []report
		want    raft.ServerID
	}{
		{"one of three", 3, []report{down("a", 1, 9), {Server: "b"}}, ""},
		{"one of two", 2, []report{down("a", 1, 9)}, ""},
		{"two of four", 4, []report{down("a", 1, 9), down("b", 1, 9), {}}, ""},
		{"one voter and a server without a vote", 3, []report{down("a", 1, 9), down("e", 1, 9)}, ""},
		{"the longer log", 3, []report{down("a", 1, 9), down("b", 1, 8)}, "a"},
		{"the later term", 3, []report{down("a", 2, 5), down("b", 1, 9)}, "a"},
		{"equal logs", 3, []report{down("a", 1, 9), down("b", 1, 9)}, "b"},
		{"equal logs in another order", 3, []report{down("b", 1, 9), down("a", 1, 9)}, "b"},
		{"the successor is a candidate already", 5, []report{down("a", 1, 9), down("b", 1, 9), down("c", 1, 9), {Server: "d", Elects: true}}, ""},
		{"more applied", 3, []report{ahead, applied(down("b", 1, 9), 2)}, "a"},
		{"more applied of a shorter log", 3, []report{ahead, applied(down("b", 1, 10), 2)}, "b"},
		{"beside an earlier release", 5, []report{ahead, down("b", 1, 8), applied(down("c", 1, 9), 2)}, "c"},
		{"three of five", 5, []report{down("a", 1, 7), down("b", 1, 9), down("c", 1, 8), {}}, "b"},
	} {
		if got := successor(five[:c.voters], c.reports); got != c.want {
			t.Errorf("%s: the successor is %q, want %q", c.name, got, c.want)
		}
	}
}
