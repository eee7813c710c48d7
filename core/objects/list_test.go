package objects_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// Lists contain the objects within the requested times, in every order and with every page
// size.
func TestListsByTime(t *testing.T) {
	s := testkit.New(t)
	alice := s.User("alice")
	var at [5]state.Time
	var first urn.ID
	names := map[urn.ID]string{}
	for i, typ := range []string{"b", "a", "b", "a", "b"} {
		made, err := objects.Create.Call(t.Context(), alice, objects.CreateInput{Type: typ, Data: op.JSON(`{}`)})
		if err != nil {
			t.Fatal(err)
		}
		at[i], names[made.ID] = made.CreatedAt, string(rune('0'+i))
		if i == 0 {
			first = made.ID
		}
	}
	changed, err := objects.Update.Call(t.Context(), alice, objects.UpdateInput{ID: first, Data: op.JSON(`{"n":1}`)})
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		name string
		in   objects.ListInput
		want string
	}{
		{"all", objects.ListInput{}, "01234"},
		{"behind the second", objects.ListInput{CreatedAfter: at[1]}, "234"},
		{"before the fourth", objects.ListInput{CreatedBefore: at[3]}, "012"},
		{"between", objects.ListInput{CreatedAfter: at[0], CreatedBefore: at[4]}, "123"},
		{"between, newest first", objects.ListInput{CreatedAfter: at[0], CreatedBefore: at[4], Order: "-created_at"}, "321"},
		{"between, by type", objects.ListInput{CreatedAfter: at[0], CreatedBefore: at[4], Order: "type"}, "132"},
		{"between, of a type", objects.ListInput{CreatedAfter: at[0], CreatedBefore: at[4], Type: "a"}, "13"},
		{"nothing", objects.ListInput{CreatedAfter: at[4]}, ""},
		{"before there were times", objects.ListInput{CreatedAfter: 1}, "01234"},
		{"changed last", objects.ListInput{UpdatedAfter: at[4]}, "0"},
		{"not changed since", objects.ListInput{UpdatedBefore: changed.UpdatedAt}, "1234"},
	} {
		t.Run(row.name, func(t *testing.T) {
			for _, limit := range []int{1, 2, 50} {
				var got strings.Builder
				in := row.in
				in.Limit = limit
				for {
					page, err := objects.List.Call(t.Context(), alice, in)
					if err != nil {
						t.Fatal(err)
					}
					for i := range page.Items {
						got.WriteString(names[page.Items[i].ID])
					}
					in.Cursor = string(page.NextCursor)
					if !page.HasMore {
						break
					}
				}
				if got.String() != row.want {
					t.Errorf("pages of %d: %s, want %s", limit, got.String(), row.want)
				}
			}
		})
	}
}
