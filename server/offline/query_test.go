package offline

import (
	"context"
	"errors"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// TestOfflineQueriesCanBeCanceled cancels a query of a stopped node's data, as Ctrl-C does.
func TestOfflineQueriesCanBeCanceled(t *testing.T) {
	engine := &testkit.Reads{Engine: memdb.New()}
	s := testkit.Over(t, engine)
	if _, err := objects.CreateMany.Call(t.Context(), s.User("alice"), objects.CreateManyInput{
		Items: slices.Repeat([]objects.CreateInput{{Type: "note", Data: op.JSON(`{}`)}}, 500),
	}); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	last := engine.N.Load() + 1000
	engine.Hook = func(n int64) {
		if n == last {
			cancel()
		}
	}
	_, err := (&queryRunner{engine, s.Catalog}).Run(ctx, &op.Call{Op: compliance.Run.Name, Input: op.JSON(`{}`)})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the query ended with %v, want context.Canceled", err)
	}
	if n := engine.N.Load() - last; n > 100 {
		t.Errorf("read %d rows after the cancellation", n)
	}
}
