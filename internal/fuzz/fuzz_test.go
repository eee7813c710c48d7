package fuzz

import (
	"context"
	"flag"
	"testing"

	"github.com/weir-store/weir/tests/size"
)

var graphs = flag.Int("graphs", size.Of(12, 40), "number of graphs in TestB7")

func run(t *testing.T, c Config) Result {
	t.Helper()
	r, err := Run(context.Background(), c)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestB7 compares decisions, levels, lists, visible sets and readers with brute force on random graphs.
func TestB7(t *testing.T) {
	r := run(t, Config{Seed: 1, Graphs: *graphs, Mutations: 100})
	t.Log(r)
	if len(r.Violations) > 0 {
		t.Fail()
	}
}
