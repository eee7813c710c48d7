package temporal_test

import (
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
	"github.com/weir-store/weir/server/auditindex"
	"github.com/weir-store/weir/tests/testkit"
)

// The history of an object contains its shares, and changes of the members of a scope while it was shared
// there, as far as the caller may see them. The index does not change that.
func TestHistoryOfAnObjectContainsItsSharing(t *testing.T) {
	s := testkit.New(t)
	alice, bob, carl, dora := s.User("alice"), s.User("bob"), s.User("carl"), s.User("dora")
	s.User("erin")
	note := testkit.Do(t, alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	other := testkit.Do(t, alice, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	scope := testkit.Do(t, alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	add := func(as op.Runner, principal urn.ID, role tenancy.Role) {
		t.Helper()
		testkit.Do(t, as, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: principal, Role: role})
	}
	add(alice, "bob", tenancy.Admin) // before it is shared
	testkit.Do(t, alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: note})
	testkit.Do(t, alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: other})
	add(alice, "carl", tenancy.Admin)
	add(carl, "dora", tenancy.Viewer)
	testkit.Do(t, alice, tenancy.Remove.Call, tenancy.RemoveInput{ID: scope, PrincipalID: "carl"})
	testkit.Do(t, bob, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: scope, ObjectID: note})
	add(alice, "erin", tenancy.Viewer) // after it was shared
	link := tuple.KeyInput{SubjectType: "team", SubjectID: "01890a5d-0c1e-7000-a000-000000000041", Relation: "reader", ObjectType: urn.PrefixObject, ObjectID: note}
	testkit.Do(t, alice, tuple.Create.Call, tuple.CreateInput{KeyInput: link})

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
				page := testkit.Do(t, row.as, audit.Entries.Call, in)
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
		for _, c := range testkit.Do(t, alice, temporal.History.Call, temporal.HistoryInput{Entity: op.EntityObject, ID: string(note), Sharing: true}).Items {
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
		testkit.Do(t, alice, objects.CreateMany.Call, objects.CreateManyInput{Items: items})
	}
	if err := s.Index.CatchUp(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Run("with an index", check)
}
