package fsm_test

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/fsm/snapshot"
	"github.com/weir-store/weir/storage/memdb"
)

var _ = op.NewCommand(probing, op.Spec[probeInput, op.Nothing]{
	Name: "later", Since: 2, Summary: "Come later.", Access: op.Anyone("create"), Undo: op.Final("it is a probe"),
}, func(tx *op.Tx, _ probeInput) (op.Nothing, error) {
	tx.Record(op.Record{Action: "create", Entity: "probe", TargetID: "probe"})
	return op.Nothing{}, nil
})

const (
	later = "probe.later"
	none  = `{"rows":0,"silent":false,"size":0}`
	raise = "cluster.raise_level"
)

// A cluster starts at the feature level in its first command, or at level 1 if that has none,
// as in older versions.
func TestLevelRises(t *testing.T) {
	l := found(t)
	if got := l.Head().Format; got != state.FirstFormat {
		t.Fatalf("a founder that names no level begins at %d", got)
	}
	if _, refused := l.apply(byRoot(later, none)); refused[0] == nil || refused[0].Code != fault.FeatureLevel {
		t.Errorf("a command of level 2 at level 1: %v", refused[0])
	}
	if _, refused := l.apply(byRoot(raise, `{"level":2}`)); refused[0] != nil {
		t.Fatal(refused[0])
	}
	if got := l.Head().Format; got != 2 {
		t.Errorf("the head has level %d", got)
	}
	if _, refused := l.apply(byRoot(later, none)); refused[0] != nil {
		t.Errorf("a command of level 2 at level 2: %v", refused[0])
	}
	if _, refused := l.apply(byRoot(raise, `{"level":1}`)); refused[0] == nil || refused[0].Code != fault.InvalidTransition {
		t.Errorf("a level that falls: %v", refused[0])
	}
}

// Newer feature levels are rejected: in the log entry that raises the level, in a state on
// disk, and in a snapshot from another node.
func TestNewerData(t *testing.T) {
	l := found(t)
	_, refused := l.apply(byRoot(raise, fmt.Sprintf(`{"level":%d}`, system.Level+1)))
	if refused[0] == nil || refused[0].Code != fault.InvalidTransition {
		t.Errorf("two levels at a time: %v", refused[0])
	}
	for level := state.FirstFormat + 1; level <= system.Level; level++ {
		l.apply(byRoot(raise, fmt.Sprintf(`{"level":%d}`, level)))
	}
	_, err := l.Apply(l.index+1, 1, &entry.Entry{Format: entry.Format, Commands: []entry.Command{byRoot(raise, fmt.Sprintf(`{"level":%d}`, system.Level+1))}})
	if err == nil || !strings.Contains(err.Error(), "install a newer release") {
		t.Fatalf("an entry beyond this binary: %v", err)
	}

	var stream bytes.Buffer
	engine := memdb.New()
	newer := state.NewBatch(nil, state.Head{Format: system.Level + 1}, nil)
	writes, _, err := newer.Finish(1, 1)
	if err != nil {
		t.Fatal(err)
	}
	if err := engine.Apply(writes); err != nil {
		t.Fatal(err)
	}
	if _, err := fsm.New(engine, core.NewCatalog()); err == nil || !strings.Contains(err.Error(), "feature level") {
		t.Errorf("a state beyond this binary was opened: %v", err)
	}
	if err := snapshotOf(engine, &stream); err != nil {
		t.Fatal(err)
	}
	other := found(t)
	before := other.Head()
	if err := other.Restore(&stream, fsm.Position{Index: 9, Term: 1}); !fault.Is(err, fault.FeatureLevel) || other.Head().Revision != before.Revision {
		t.Errorf("a state beyond this binary was taken: %v", err)
	}
}

func snapshotOf(engine *memdb.DB, to *bytes.Buffer) error {
	return snapshot.Write(context.Background(), to, engine, engine.Published())
}

func TestACatalogWithoutAWiringIsRefused(t *testing.T) {
	t.Parallel()
	if _, err := fsm.New(memdb.New(), op.NewCatalog(core.Sets()...)); err == nil || !strings.Contains(err.Error(), "wiring") {
		t.Errorf("got %v, want an error about the wiring", err)
	}
}
