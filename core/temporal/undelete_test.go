package temporal_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
)

// A principal with admin access can roll back its own deletion of an object, but not the owner's
// deletion.
func TestRollBackOwnDeletion(t *testing.T) {
	p := setUp(t)
	o := p.newNote(`{"n":1}`)
	scope := must(p, p.alice, tenancy.Create, tenancy.CreateInput{Name: "team"})
	must(p, p.alice, tenancy.Add, tenancy.AddInput{ID: scope.ID, PrincipalID: "bob", Role: tenancy.Admin})
	must(p, p.alice, tenancy.Project, tenancy.ProjectInput{ID: scope.ID, ObjectID: o.ID, Level: "admin"})
	p.undo(p.bob, p.one(func() { must(p, p.bob, objects.Delete, objects.DeleteInput{ID: o.ID}) }))
	if got := must(p, p.bob, objects.Get, objects.GetInput{ID: o.ID}); string(got.Data) != `{"n":1}` {
		t.Errorf("the object has %s", got.Data)
	}
	entry := p.one(func() { must(p, p.alice, objects.Delete, objects.DeleteInput{ID: o.ID}) })
	if _, got := try(p, p.bob, temporal.CreateInput{EntryID: entry}); got != fault.NotFound {
		t.Errorf("the owner's deletion: %q", got)
	}
}
