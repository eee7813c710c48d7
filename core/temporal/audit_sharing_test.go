package temporal_test

import (
	"context"
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/testkit"
	"github.com/weir-store/weir/server/auditindex"
)

func do[In, Out any](t *testing.T, call func(context.Context, op.Runner, In) (Out, error), as op.Runner, in In) Out {
	t.Helper()
	out, err := call(t.Context(), as, in)
	if err != nil {
		t.Fatalf("%T: %v", in, err)
	}
	return out
}

// The history of an object contains its shares, and changes of the members of a scope while it was shared
// there, as far as the caller may see them. The index does not change that.
func TestHistoryOfAnObjectContainsItsSharing(t *testing.T) {
	s := testkit.New(t)
	alice, bob, carl, dora := s.User("alice"), s.User("bob"), s.User("carl"), s.User("dora")
	s.User("erin")
	note := do(t, objects.Create.Call, alice, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	other := do(t, objects.Create.Call, alice, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	scope := do(t, tenancy.Create.Call, alice, tenancy.CreateInput{Name: "team"}).ID
	add := func(as op.Runner, principal urn.ID, role tenancy.Role) {
		t.Helper()
		do(t, tenancy.Add.Call, as, tenancy.AddInput{ID: scope, PrincipalID: principal, Role: role})
	}
	add(alice, "bob", tenancy.Admin) // before it is shared
	do(t, tenancy.Project.Call, alice, tenancy.ProjectInput{ID: scope, ObjectID: note})
	do(t, tenancy.Project.Call, alice, tenancy.ProjectInput{ID: scope, ObjectID: other})
	add(alice, "carl", tenancy.Admin)
	add(carl, "dora", tenancy.Viewer)
	do(t, tenancy.Remove.Call, alice, tenancy.RemoveInput{ID: scope, PrincipalID: "carl"})
	do(t, tenancy.Unproject.Call, bob, tenancy.UnprojectInput{ID: scope, ObjectID: note})
	add(alice, "erin", tenancy.Viewer) // after it was shared
	link := tuple.KeyInput{SubjectType: "team", SubjectID: "01890a5d-0c1e-7000-a000-000000000041", Relation: "reader", ObjectType: urn.PrefixObject, ObjectID: note}
	do(t, tuple.Create.Call, alice, tuple.CreateInput{KeyInput: link})

	all := []string{"object.create", "scope.project", "scope.add_member", "scope.add_member", "scope.remove_member", "scope.unproject", "tuple.create"}
	check := func(t *testing.T) {
		for _, row := range []struct {
			name string
			as   op.Runner
			want []string
		}{
			{"an auditor", s.Admin(), all},
			{"the owner", alice, all},
			{"an administrator of the scope", bob, all[1:6]},
			{"a former administrator, who acted", carl, nil},
			{"a reader", dora, nil},
		} {
			var got []string
			in := audit.EntriesInput{Filter: audit.Filter{TargetID: note}, Paging: op.Paging{Limit: 3}}
			for {
				page := do(t, audit.Entries.Call, row.as, in)
				for _, e := range page.Items {
					if e.Action != "read" {
						got = append(got, e.Operation)
					}
				}
				if in.Cursor = string(page.NextCursor); in.Cursor == "" {
					break
				}
			}
			if !slices.Equal(got, row.want) {
				t.Errorf("%s sees %q, want %q", row.name, got, row.want)
			}
		}
		var changed []string
		for _, c := range do(t, temporal.History.Call, alice, temporal.HistoryInput{Entity: op.EntityObject, ID: string(note), Sharing: true}).Items {
			changed = append(changed, c.Entity)
		}
		if want := []string{"object", "projection", "membership", "membership", "membership", "projection", "tuple"}; !slices.Equal(changed, want) {
			t.Errorf("the history has changes of %q, want %q", changed, want)
		}
	}
	t.Run("without an index", check)
	for i := range auditindex.Segment / 100 {
		items := make([]objects.CreateInput, 100)
		for k := range items {
			items[k] = objects.CreateInput{Type: "note", Data: op.JSON(`{"n":` + strconv.Itoa(100*i+k) + `}`)}
		}
		do(t, objects.CreateMany.Call, alice, objects.CreateManyInput{Items: items})
	}
	if err := s.Index.CatchUp(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Run("with an index", check)
}
