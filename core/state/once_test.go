package state_test

import (
	"errors"
	"testing"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
)

func TestOncePerCommandFollowsWrites(t *testing.T) {
	t.Parallel()
	computed := 0
	red := func(v state.View) int {
		return state.OncePerCommand(v, "outer", func(v state.View) int {
			computed++
			return state.OncePerCommand(v, "inner", func(v state.View) int { return len(state.Take(byColor.Under(v, "red"), 9)) })
		})
	}
	expect := func(when string, v state.View, count, computations int) {
		t.Helper()
		if got := red(v); got != count || computed != computations {
			t.Errorf("%s: %d red fruits after %d computations, want %d after %d", when, got, computed, count, computations)
		}
	}
	newStore(t).batch(func(b *state.Batch) {
		tx := b.Begin(1, nil)
		expect("at first", tx, 0, 1)
		fruits.Put(tx, &fruit{"pear", "green"})
		expect("after an unrelated write", tx, 0, 1)
		fruits.Put(tx, &fruit{"apple", "red"})
		expect("after a write into the scan", tx, 1, 2)
		undone := errors.New("undone")
		err := tx.Attempt(func() error {
			fruits.Put(tx, &fruit{"cherry", "red"})
			expect("in an attempt", tx, 2, 3)
			return undone
		})
		if !errors.Is(err, undone) {
			t.Error(err)
		}
		expect("after the attempt", tx, 1, 4)
		tx.Keep()
		tx = b.Begin(2, nil)
		expect("in the next command", tx, 1, 5)
		fruits.Delete(tx, named("apple"))
		expect("after a deletion", tx, 0, 6)
		expect("in the past", tx.Past(1), 1, 7)
		tx.Drop()
	})
}

func TestWorkBesideTheBudget(t *testing.T) {
	t.Parallel()
	const most = state.Budget * 3 / 4
	decide := func(tx *state.Tx, visible bool) {
		state.ChargeIfVisible(tx, func() bool {
			state.Charge(tx, most)
			return visible
		})
	}

	for name, c := range map[string]struct {
		work func(tx *state.Tx)
		// fitting is how often the work fits after most of the budget was used; at most 3 are tried.
		fitting int
	}{
		"offers":          {func(tx *state.Tx) { state.ChargeExempt(tx, most) }, 3},
		"leftovers":       {func(tx *state.Tx) { state.AsLeftovers(tx, func() { state.Charge(tx, 2*most) }) }, 2},
		"visible targets": {func(tx *state.Tx) { decide(tx, true) }, 0},
		"hidden targets":  {func(tx *state.Tx) { decide(tx, false) }, 1},
		"hidden targets in an attempt": {func(tx *state.Tx) {
			_ = tx.Attempt(func() error {
				decide(tx, false)
				return errors.ErrUnsupported
			})
		}, 1},
	} {
		b := state.NewBatch(nil, state.Head{Format: feature.WorkBudget.Level()}, nil)
		tx, n := b.Begin(1, nil), 0
		tx.WithinBudget(func() {}) // the first item has a larger budget
		tx.WithinBudget(func() {
			state.Charge(tx, most)
			for ; n < 3; n++ {
				c.work(tx)
				state.Charge(tx, 0)
			}
		})
		if n != c.fitting || b.Work() < int64((1+n)*most) {
			t.Errorf("%s fit %d times, want %d; the entry was charged %d", name, n, c.fitting, b.Work())
		}
	}
}

// A caller that fills a batch up to the budget must not see small differences in the work of an item.
func TestFinishedItemsCountInBlocks(t *testing.T) {
	t.Parallel()
	nextFits := func(padding, records int) bool {
		tx := state.NewBatch(nil, state.Head{Format: feature.WorkBudget.Level()}, nil).Begin(1, nil)
		tx.WithinBudget(func() { state.Charge(tx, padding) })
		tx.WithinBudget(func() { state.Charge(tx, records*state.RecordWork) })
		return tx.WithinBudget(func() {})
	}
	const first, last = state.Budget - 500*state.RecordWork, state.Budget
	for padding := first; padding <= last; padding += state.RecordWork {
		if nextFits(padding, 10) != nextFits(padding, 100) {
			t.Fatalf("after %d units, the next item shows the work of the one before it", padding)
		}
	}
	if !nextFits(first, 10) || nextFits(last, 10) {
		t.Error("the budget does not end within the tested range")
	}
}

func TestChecksShareTheSecondBudget(t *testing.T) {
	t.Parallel()
	const most = state.Budget * 3 / 4
	tx := state.NewBatch(nil, state.Head{Format: feature.WorkBudget.Level()}, nil).Begin(1, nil)
	work := func() { state.Charge(tx, most) }
	items, first, second := tx.WithinBudget(work), tx.WithinSecondBudget(work), tx.WithinSecondBudget(work)
	if !items || !first || second {
		t.Errorf("the items fit: %t, the first check: %t, the second: %t; want all but the second", items, first, second)
	}
}

func TestOnlyOneItemHasSearchesOfAnyLength(t *testing.T) {
	t.Parallel()
	tx := state.NewBatch(nil, state.Head{Format: feature.WorkBudget.Level()}, nil).Begin(1, nil)
	finished := 0
	search := func() {
		state.AsLeftovers(tx, func() {
			state.Charge(tx, 2*state.Budget)
			finished++
		})
	}
	if !tx.WithinBudget(func() { search(); search() }) {
		t.Fatal("the searches of the first item do not fit")
	}
	if !tx.WithinBudget(func() { new(state.Leftovers).Charge(tx, state.Budget/4) }) {
		t.Fatal("a further item does not fit, although the budget has room for all of its work")
	}
	if tx.WithinBudget(search) || finished != 2 {
		t.Errorf("a further item has repeated the search; %d searches ran to their end", finished)
	}
}

func TestHiddenTargetsAreChargedInBlocks(t *testing.T) {
	t.Parallel()
	fitting := func(records int) (n int) {
		tx := state.NewBatch(nil, state.Head{Format: feature.WorkBudget.Level()}, nil).Begin(1, nil)
		tx.WithinBudget(func() {
			for ; n < 100_000; n++ {
				state.ChargeIfVisible(tx, func() bool {
					state.ChargeIfVisible(tx, func() bool {
						state.Charge(tx, records*state.RecordWork)
						return false
					})
					return false
				})
			}
		})
		return n
	}

	if missing, hidden, costly := fitting(0), fitting(40), fitting(1000); missing != hidden || hidden < 2000 || costly > 100 {
		t.Errorf("%d missing targets fit, %d hidden ones and %d costly ones", missing, hidden, costly)
	}
}
