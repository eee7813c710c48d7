package catalog_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// migrateCards sets the field n of some cards with all_data, under one request ID.
func migrateCards(t *testing.T, s *testkit.Solo, request string, n int, cards []urn.ID) {
	t.Helper()
	for ids := range slices.Chunk(cards, 100) {
		call := &op.Call{Op: op.Batch, RequestID: request}
		for _, id := range ids {
			input := fmt.Appendf(nil, `{"id":%q,"patch":{"n":%d},"all_data":true}`, id, n)
			call.Items = append(call.Items, op.Item{Op: objects.Patch.Name, Input: input})
		}

		if _, err := s.Admin().Run(t.Context(), call); err != nil {
			t.Fatalf("a batch of patches with all_data: %v", err)
		}
	}
}

func TestUndoStepDoesNotGrowWithTheMigration(t *testing.T) {
	t.Parallel()
	engine := &testkit.Reads{Engine: memdb.New()}
	s := testkit.Bare(t, engine)
	permitAllData(t, s)
	createCards(t, s, 120)
	cards := listAllCards(t, s, "")

	rowsOfStep := func(request string, n int, ids []urn.ID) int64 {
		migrateCards(t, s, request, n, ids)
		before := engine.N.Load()
		testkit.Do(t, s.Admin(), temporal.Create.Call, temporal.CreateInput{RequestID: request, AllData: true, DryRun: true})

		return engine.N.Load() - before
	}

	small := rowsOfStep("small", 2, cards[:1000])
	if large := rowsOfStep("large", 3, cards); large > small*5/4 {
		t.Errorf("a step of the undo of 3,000 patches reads %d rows, want about the %d for 1,000", large, small)
	}
}

// weir undo makes a dry run, and then the rollback. A search of the whole trail for each entry exceeds the limit.
func TestUndoReadsFewRowsForEachObject(t *testing.T) {
	t.Parallel()
	engine := &testkit.Reads{Engine: memdb.New()}
	s := testkit.Bare(t, engine)
	permitAllData(t, s)
	createCards(t, s, 80)
	cards := listAllCards(t, s, "")
	migrateCards(t, s, "migration", 2, cards)

	before := engine.N.Load()
	for _, dryRun := range []bool{true, false} {
		in := temporal.CreateInput{RequestID: "migration", AllData: true, DryRun: dryRun}
		for more := true; more; {
			out := testkit.Do(t, s.Admin(), temporal.Create.Call, in)
			more = out.HasMore
			in.Cursor = out.NextCursor
		}
	}

	const most = 62
	if rows := (engine.N.Load() - before) / int64(len(cards)); rows > most {
		t.Errorf("the undo of %d patches reads %d rows for each, want at most %d", len(cards), rows, most)
	}
}
