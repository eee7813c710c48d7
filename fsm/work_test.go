package fsm_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage/badgerdb"
	"github.com/weir-store/weir/storage/memdb"
)

type workInput struct {
	// Percent is the charged part of the budget.
	Percent int `json:"percent"`
}

// work charges in a dry run whose error it ignores, while a scan is open.
func work(tx *op.Tx, in workInput) (op.Nothing, error) {
	rows := probes.Open(tx, state.Range{Prefix: probes.Key()})
	_ = tx.AttemptOrPreview(true, func() error {
		state.Charge(tx.View(), state.Budget/100*in.Percent)
		return nil
	})
	rows.Close()
	tx.Record(op.Record{Action: "create", Entity: "probe", TargetID: "probe"})
	return op.Nothing{}, nil
}

var (
	_ = op.NewCommand(probing, op.Spec[workInput, op.Nothing]{
		Name: "work", Summary: "Charge work.", Access: op.Anyone("create"), Undo: op.Final("it is a probe"),
	}, work)
	_ = op.NewCommand(probing, op.Spec[workInput, op.Nothing]{
		Name: "revoke", Summary: "Charge work for a revocation.", Access: op.Anyone("create"), Undo: op.Final("it is a probe"), Relief: true,
	}, work)
	_ = op.NewCommand(probing, op.Spec[workInput, op.Nothing]{
		Name: "bind", Summary: "Charge work for a rationed call.", Access: op.Anyone("create"), Undo: op.Final("it is a probe"),
		Relief: true, Options: []op.Option{op.Rationed},
	}, work)
)

// working returns a command with an item of an operation for each percentage.
func working(operation string, percents ...int) entry.Command {
	var pairs []string
	for _, p := range percents {
		pairs = append(pairs, operation, fmt.Sprintf(`{"percent":%d}`, p))
	}
	return byRoot(pairs...)
}

func indexOf(f *fault.Fault) string {
	if i := slices.IndexFunc(f.Members, func(m fault.Member) bool { return m.Name == "index" }); i >= 0 {
		return fmt.Sprint(f.Members[i].Value)
	}
	return "none"
}

func TestACommandHasOneBudgetOfWork(t *testing.T) {
	t.Parallel()
	ofCluster := working("probe.work", 300)
	ofCluster.Actor, ofCluster.Credential = op.System, ""
	for _, c := range []struct {
		name    string
		level   uint64
		command entry.Command
		index   string // empty if the command fits
	}{
		{"one operation that fits", feature.WorkBudget.Level(), working("probe.work", 199), ""},
		{"one that does not", feature.WorkBudget.Level(), working("probe.work", 201), "none"},
		{"a batch that fits", feature.WorkBudget.Level(), working("probe.work", 33, 33, 33, 2), ""},
		{"a batch that does not", feature.WorkBudget.Level(), working("probe.work", 33, 33, 33, 2, 50), "4"},
		{"an operation in a batch that does not fit alone", feature.WorkBudget.Level(), working("probe.work", 1, 101), "1"},
		{"a first operation that uses up the budget", feature.WorkBudget.Level(), working("probe.work", 150, 1), "1"},
		{"earlier operations do not end a running one", feature.WorkBudget.Level(), working("probe.work", 99, 99), ""},
		{"the level before", feature.WorkBudget.Level() - 1, working("probe.work", 300, 300), ""},
		{"one revocation", feature.WorkBudget.Level(), working("probe.revoke", 300), ""},
		{"a rationed operation", feature.WorkBudget.Level(), working("probe.bind", 201), "none"},
		{"a batch of revocations", feature.WorkBudget.Level(), working("probe.revoke", 60, 60, 60), "2"},
		{"the cluster itself", feature.WorkBudget.Level(), ofCluster, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			l := foundAt(t, memdb.New(), c.level)
			before := l.Head().Sequence
			_, refused := l.apply(c.command)
			switch f := refused[0]; {
			case c.index == "" && f != nil:
				t.Errorf("refused: %v", f)
			case c.index != "" && (f == nil || f.Code != fault.LimitExceeded || indexOf(f) != c.index || l.Head().Sequence != before):
				t.Errorf("got %v, want limit-exceeded at the index %s without an effect", f, c.index)
			}
		})
	}
}

// Badger panics if a snapshot is closed while one of its iterators is open.
func TestTheEndOfTheBudgetClosesOpenScans(t *testing.T) {
	t.Parallel()
	engine, err := badgerdb.Open(t.TempDir(), badgerdb.Options{})
	if err != nil {
		t.Fatal(err)
	}
	l := foundAt(t, engine, feature.WorkBudget.Level())
	if _, refused := l.apply(working("probe.work", 201)); !fault.Is(refused[0], fault.LimitExceeded) {
		t.Errorf("got %v", refused[0])
	}
	if err := engine.Close(); err != nil {
		t.Error(err)
	}
}

func TestAnEntryPostponesCommandsAfterHalfABudget(t *testing.T) {
	t.Parallel()
	for level, want := range map[uint64][]bool{
		feature.WorkBudget.Level():     {false, false, true, true},
		feature.WorkBudget.Level() - 1: {false, false, false, false},
	} {
		l := foundAt(t, memdb.New(), level)
		before := l.Head().Sequence
		out, refused := l.apply(working("probe.work", 40), working("probe.work", 90), working("probe.work", 1), byRoot(create, alice))
		applied := uint64(0)
		for i := range out {
			if out[i].Postponed != want[i] || (refused[i] != nil) != want[i] || want[i] && refused[i].Code != fault.HandlerTimeout {
				t.Errorf("level %d, command %d: postponed %v, %v", level, i, out[i].Postponed, refused[i])
			}
			if !want[i] {
				applied++
			}
		}

		if got := l.Head().Sequence - before; got != applied {
			t.Errorf("level %d: %d audit entries, want %d", level, got, applied)
		}
	}
}
