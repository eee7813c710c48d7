package sync

import (
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestChangesOfOwnersStartAComparison(t *testing.T) {
	t.Parallel()
	const employee, colleague urn.ID = "usr_01890a5d0c1e7000a0000000000000f1", "usr_01890a5d0c1e7000a0000000000000f2"
	a, _ := testkit.Sides(t)
	a.Connect(connector.TermsInput{Send: []string{"invoice"}})
	as, admin, outgoing := a.Store.User(employee), a.Store.Admin(), a.Row().OutgoingScopeID()
	a.Store.User(colleague)
	join := func(id urn.ID) {
		for _, scope := range []urn.ID{a.OrgID, outgoing} {
			testkit.Must(a, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: id, Role: tenancy.Editor})
		}
	}
	remove := func(id urn.ID) {
		testkit.Must(a, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: a.OrgID, PrincipalID: id})
	}
	join(employee)
	object, err := objects.Create.Call(t.Context(), as, objects.CreateInput{Type: "invoice", Data: op.JSON(`{}`)})
	if err != nil {
		t.Fatal(err)
	}
	l := newLink(t.Context(), a.ID, nil, newSignal())
	defer l.stop()
	reader := newTrail(func() map[urn.ID]*link { return map[urn.ID]*link{a.ID: l} }, func(state.View) {})
	for _, step := range []struct {
		name     string
		change   func()
		compares bool
	}{
		{"a share", func() {
			_ = testkit.Fails(t, "", as, tenancy.Project.Call, tenancy.ProjectInput{ID: outgoing, ObjectID: object.ID})
		}, false},
		{"another member", func() { join(colleague); remove(colleague) }, false},
		{"another scope", func() { _ = testkit.Fails(t, "", as, tenancy.Create.Call, tenancy.CreateInput{Name: "own"}) }, false},
		{"the removal", func() { remove(employee) }, true},
		{"the return", func() { join(employee) }, true},
		{"a suspension", func() { _ = testkit.Fails(t, "", admin, identity.Suspend.Call, identity.LifecycleInput{ID: employee}) }, true},
		{"a transfer", func() {
			_ = testkit.Fails(t, "", admin, objects.Transfer.Call, objects.TransferInput{ID: object.ID, OwnerID: colleague})
		}, true},
	} {
		a.View(func(v *op.View) { l.queue.Store(newQueue(audit.Size(v))) })
		step.change()
		a.View(func(v *op.View) { reader.read(v) })
		if got := l.queue.Load().ruleChange().sequence != 0; got != step.compares {
			t.Errorf("%s starts a comparison: %t", step.name, got)
		}
	}
}
