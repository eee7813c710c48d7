package objects_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// The cost of listing one type does not depend on the number of types with a common prefix.
func TestListCostWithCommonPrefixes(t *testing.T) {
	engine := &testkit.Walks{Engine: memdb.New()}
	alice := testkit.Over(t, engine).User("alice")
	var in objects.CreateManyInput
	for i := range 100 {
		in.Items = append(in.Items, objects.CreateInput{Type: fmt.Sprintf("note%d", i), Data: op.JSON(`{}`)})
	}
	if _, err := objects.CreateMany.Call(context.Background(), alice, in); err != nil {
		t.Fatal(err)
	}
	before := engine.N
	if _, err := objects.List.Call(context.Background(), alice, objects.ListInput{Type: "note"}); err != nil || engine.N-before > 50 {
		t.Errorf("%d walks, %v", engine.N-before, err)
	}
}
