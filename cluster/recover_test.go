package cluster

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"github.com/weir-store/weir/cluster/apply/applytest"
	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cluster/integrity"
	"github.com/weir-store/weir/storage"
)

// One of three nodes is left. It becomes a cluster of its own with all acknowledged entries
// that it has, and empty nodes can join it.
func TestOneOfThreeRecovers(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	kept := w.follower()
	kept.write(t, "x", "1")
	for _, r := range []*testNode{w.nodes["a"], w.nodes["b"], w.nodes["c"]} {
		if r.read(t, "x") != "1" {
			t.Fatal("the write is lost before anything happened")
		}
	}
	for _, name := range []string{"a", "b", "c"} {
		w.kill(w.nodes[name])
	}
	config := Config{
		Dir: kept.dir, Node: kept.name, Log: slog.New(slog.DiscardHandler), Tuning: quick,
		Engine:  func(string) (storage.Engine, error) { return kept.engine, nil },
		Machine: func(e storage.Engine) (Machine, error) { return &applytest.Registers{Engine: e}, nil },
	}
	used := config
	used.Engine = func(string) (storage.Engine, error) {
		var none *testEngine
		return none, errors.New("in use")
	}
	if _, err := Recover(used, true); err == nil {
		t.Error("a node that runs is recovered")
	}
	for _, dry := range []bool{true, true, false} {
		r, err := Recover(config, dry)
		if err != nil || r.Node != kept.name || len(r.Others) != 2 || r.Cluster == "" {
			t.Fatalf("dry %v: %+v, %v", dry, r, err)
		}
	}
	kept = w.restart(w.kill(kept))
	kept.awaitReady()
	if term := kept.Status().Term; term < 1<<20 {
		t.Errorf("it leads in term %d, which the lost ones may have had", term)
	}
	if got := kept.read(t, "x"); got != "1" {
		t.Errorf("it reads %q", got)
	}
	if got := len(kept.Status().Members); got != 1 {
		t.Errorf("%d members are left", got)
	}
	kept.write(t, "x", "2")
	other := w.start("other", 0)
	other.awaitReady()
	if got := other.read(t, "x"); got != "2" {
		t.Errorf("the new node reads %q", got)
	}
}

// crashingMachine is a machine that fails at some entries, after it has flushed the earlier ones.
type crashingMachine struct {
	*applytest.Registers
	engine *testEngine
	dies   func(entries []Entry) bool
}

func (m *crashingMachine) Apply(entries []Entry) ([]Replies, error) {
	if m.dies(entries) {
		return nil, errors.Join(errors.New("it dies"), m.engine.Flush())
	}
	return m.Registers.Apply(entries)
}

// An interrupted recovery leaves a state with entries that may never have been committed, and a
// log with the old members: the node must not run with them.
func TestInterruptedRecoveryContinues(t *testing.T) {
	t.Parallel()
	w := newTestCluster(t)
	w.form("a", "b", "c")
	kept := w.follower()
	for i := range 2 * 64 {
		kept.write(t, "x", fmt.Sprint(i))
	}

	kept.read(t, "x") // the other two can commit a write before it is in this log
	for _, name := range []string{"a", "b", "c"} {
		w.kill(w.nodes[name])
	}

	before := kept.engine.Published()
	dies := func([]Entry) bool { return false }
	config := Config{
		Dir: kept.dir, Node: kept.name, Log: slog.New(slog.DiscardHandler), Tuning: quick,
		Engine: func(string) (storage.Engine, error) { return kept.engine, nil },
		Machine: func(e storage.Engine) (Machine, error) {
			return &crashingMachine{&applytest.Registers{Engine: e}, kept.engine, dies}, nil
		},
	}
	found, err := Recover(config, true)
	if err != nil || found.Unsure <= 64 {
		t.Fatalf("%+v, %v", found, err)
	}

	for _, dies = range []func([]Entry) bool{
		func(entries []Entry) bool { return len(entries) < 64 },                                    // in the tail
		func(entries []Entry) bool { return len(entries) == 1 && entries[0].Configuration != nil }, // behind it
	} {
		if _, err := Recover(config, false); err == nil {
			t.Fatal("it did not break off")
		}
		if kept.engine.Published() == before {
			t.Fatal("nothing was applied before it broke off")
		}
		if _, err := w.tryStart(kept.name, kept.dir, kept.engine, 0, quick); !errors.Is(err, datadir.ErrHalfRecovered) {
			t.Fatalf("half recovered, it starts: %v", err)
		}
		if _, err := integrity.Heal(kept.dir, nil, true); !errors.Is(err, datadir.ErrHalfRecovered) {
			t.Fatalf("half recovered, its state is set aside: %v", err)
		}
	}

	dies = func([]Entry) bool { return false }
	for _, dry := range []bool{true, false} {
		r, err := Recover(config, dry)
		if err != nil || r.Index != found.Index || r.Unsure != found.Unsure || !slices.Equal(r.Others, found.Others) {
			t.Errorf("dry %v: %+v, %v; want %+v", dry, r, err, found)
		}
	}
	kept = w.restart(w.kill(kept))
	kept.awaitReady()
	if got := kept.read(t, "x"); got != fmt.Sprint(2*64-1) || len(kept.Status().Members) != 1 {
		t.Errorf("it reads %q among %d members", got, len(kept.Status().Members))
	}
}
