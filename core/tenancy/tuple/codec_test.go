package tuple_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/tuple"
)

func TestRowsDecodeAsTheyWereEncoded(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		want := rapid.Make[tuple.Row]().Draw(t, "row")
		want.CreatedAt = max(want.CreatedAt, 0)
		want.EndedAt = max(want.EndedAt, 0)

		var got tuple.Row
		if ok := got.DecodeRow(state.MustMarshal(&want)); !ok || got != want {
			t.Fatalf("DecodeRow returned %t with %+v, want %+v", ok, got, want)
		}
	})
}
