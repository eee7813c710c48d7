package temporal_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/testkit"
)

// A principal with admin access can roll back its own deletion of an object, but not the owner's
// deletion.
func TestRollBackOwnDeletion(t *testing.T) {
	p := setUp(t)
	o := p.newNote(`{"n":1}`)
	scope := testkit.Do(p.t, p.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"})
	testkit.Do(p.t, p.alice, tenancy.Add.Call, tenancy.AddInput{ID: scope.ID, PrincipalID: "bob", Role: tenancy.Admin})
	testkit.Do(p.t, p.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope.ID, ObjectID: o.ID, Level: "admin"})
	p.undo(p.bob, p.one(func() { testkit.Do(p.t, p.bob, objects.Delete.Call, objects.DeleteInput{ID: o.ID}) }))
	if got := testkit.Do(p.t, p.bob, objects.Get.Call, objects.GetInput{ID: o.ID}); string(got.Data) != `{"n":1}` {
		t.Errorf("the object has %s", got.Data)
	}
	entry := p.one(func() { testkit.Do(p.t, p.alice, objects.Delete.Call, objects.DeleteInput{ID: o.ID}) })
	if _, got := try(p, p.bob, temporal.CreateInput{EntryID: entry}); got != fault.NotFound {
		t.Errorf("the owner's deletion: %q", got)
	}
}
