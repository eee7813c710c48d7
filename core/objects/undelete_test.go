package objects_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// A principal with admin access keeps the rights to undo its own deletion, and no others. Before
// feature level 7, only the owner has them.
func TestUndoOwnDeletion(t *testing.T) {
	const bob, carl urn.ID = "usr_01890a5d0c1e7000a0000000000000b1", "usr_01890a5d0c1e7000a0000000000000b2"
	type step struct {
		who, op string
		want    fault.Code
	}
	steps := map[uint64][]step{
		6: {
			{"bob", "object.delete", ""},
			{"bob", "object.delete", fault.NotFound},
			{"bob", "object.restore", fault.NotFound},
			{"alice", "object.restore", ""},
		},
		7: {
			{"bob", "object.delete", ""},
			{"bob", "object.delete", ""},
			{"carl", "object.delete", fault.NotFound},
			{"carl", "object.restore", fault.NotFound},
			{"bob", "object.get", fault.NotFound},
			{"bob", "object.restore", ""},
			{"alice", "object.delete", ""},
			{"alice", "object.delete", ""},
			{"bob", "object.delete", fault.NotFound},
			{"bob", "object.restore", fault.NotFound},
			{"alice", "object.restore", ""},
		},
	}
	for level, steps := range steps {
		for _, way := range []string{"scope", "relationship"} {
			t.Run(fmt.Sprint("level ", level, " by ", way), func(t *testing.T) {
				s := testkit.At(t, level)
				as := map[string]op.Runner{"alice": s.User("alice"), "bob": s.User(bob), "carl": s.User(carl)}
				o, err := objects.Create.Call(t.Context(), as["alice"], objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
				if err != nil {
					t.Fatal(err)
				}
				makeAdmins(t, as["alice"], o.ID, way == "scope", bob, carl)
				for i, step := range steps {
					_, err := as[step.who].Run(t.Context(), &op.Call{Op: step.op, Input: op.JSON(`{"id":"` + string(o.ID) + `"}`)})
					if (step.want == "") != (err == nil) || err != nil && !fault.Is(err, step.want) {
						t.Errorf("step %d, %s by %s: %v, want %q", i, step.op, step.who, err, step.want)
					}
				}
			})
		}
	}
}

// makeAdmins gives users the admin level on an object, by a scope or by relationships.
func makeAdmins(t *testing.T, owner op.Runner, id urn.ID, byScope bool, users ...urn.ID) {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	if !byScope {
		for _, user := range users {
			_, err := tuple.Create.Call(t.Context(), owner, tuple.CreateInput{KeyInput: tuple.KeyInput{
				SubjectType: "usr", SubjectID: user, Relation: "admin", ObjectType: "obj", ObjectID: id,
			}})
			must(err)
		}
		return
	}
	scope, err := tenancy.Create.Call(t.Context(), owner, tenancy.CreateInput{Name: "team"})
	must(err)
	for _, user := range users {
		_, err := tenancy.Add.Call(t.Context(), owner, tenancy.AddInput{ID: scope.ID, PrincipalID: user, Role: tenancy.Admin})
		must(err)
	}
	_, err = tenancy.Project.Call(t.Context(), owner, tenancy.ProjectInput{ID: scope.ID, ObjectID: id, Level: "admin"})
	must(err)
}
