package results_test

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/results"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/tests/testkit"
)

func keyOf(name string) [32]byte { return sha256.Sum256([]byte(name)) }

// store stores a result of alice under a name, and returns its time.
func store(script *testkit.Script, name string, outputs ...[]byte) (at state.Time) {
	script.Change(func(tx *op.Tx) {
		at = tx.Time()
		result := &results.Result{Key: keyOf(name), Digest: keyOf("input"), At: at, Caller: "alice"}
		result.Store(tx.Tx, outputs)
	})

	return at
}

// find returns the result that a repeat at a time gets, with its outputs; nil if there is none.
func find(t *testing.T, script *testkit.Script, name string, at state.Time) (result *results.Result, outputs [][]byte) {
	t.Helper()
	script.View(func(v *op.View) {
		found, ok := results.Find(v, keyOf(name), at)
		if !ok {
			return
		}

		var err error
		if outputs, err = found.AllOutputs(v); err != nil {
			t.Errorf("reading the outputs of %s: %v", name, err)
		}
		result = found
	})

	return result, outputs
}

func TestResultLastsOneDay(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	s.Clock.Advance(23 * time.Hour) // so that most of its life is on the next day
	stored := store(script, "a", []byte("{}"))

	for age, want := range map[state.Time]bool{0: true, state.Day - 1: true, state.Day: false} {
		if result, _ := find(t, script, "a", stored+age); (result != nil) != want {
			t.Errorf("the result after %d microseconds is %+v, want one: %t", age, result, want)
		}
	}

	if result, _ := find(t, script, "b", stored); result != nil {
		t.Errorf("another key has the result %+v, want none", result)
	}

	s.Clock.Advance(49 * time.Hour)
	store(script, "c", []byte("{}"))
	store(script, "d", []byte("{}"))
	if result, _ := find(t, script, "a", stored); result != nil {
		t.Errorf("the result is still stored after two days and further commands: %+v", result)
	}
}

func TestLargeOutputsAreSplitAndAssembled(t *testing.T) {
	t.Parallel()
	_, script := testkit.NewScripted(t)
	text := func(letter string, n int) []byte { return bytes.Repeat([]byte(letter), n) }

	for name, want := range map[string][][]byte{
		"many outputs":              {text("a", 200<<10), text("b", 200<<10), text("c", 1), text("d", 200<<10)},
		"an output beyond each row": {text("a", 1), text("b", storage.MaxValue+1)},
	} {
		result, got := find(t, script, name, store(script, name, want...))
		if result == nil || result.Parts == 0 {
			t.Fatalf("%s: the result is missing or has one row, want several", name)
		}

		if !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("%s: the %d outputs differ from the %d stored ones", name, len(got), len(want))
		}
	}
}

func TestEraseKeepsOnlyTheKey(t *testing.T) {
	t.Parallel()
	_, script := testkit.NewScripted(t)
	store(script, "erased", bytes.Repeat([]byte("x"), 300<<10), []byte(`"sam"`))
	now := store(script, "kept", []byte(`"kim"`))

	script.Change(func(tx *op.Tx) {
		results.Erase(tx.Tx, nil, func(_ state.Time, outputs []byte) bool { return bytes.Contains(outputs, []byte("sam")) })
	})

	erased, outputs := find(t, script, "erased", now)
	if erased == nil || !erased.Erased || erased.Digest != [32]byte{} || erased.Caller != "" || len(outputs) > 0 {
		t.Errorf("the matching result is %.200v with %d outputs, want only its key", fmt.Sprint(erased), len(outputs))
	}

	if _, outputs := find(t, script, "kept", now); len(outputs) != 1 {
		t.Errorf("the other result has the outputs %q, want one", outputs)
	}
}
