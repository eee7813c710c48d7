package exchange_test

import (
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/connectors"
	"github.com/weir-store/weir/tests/testkit"
)

func TestRestoreOfTheReceiverRevivesNoWithdrawnVersion(t *testing.T) {
	t.Parallel()

	for name, withdraw := range map[string]func(a *side, id urn.ID){
		"unshare": func(a *side, id urn.ID) {
			scope := a.Row().OutgoingScopeID()
			testkit.Must(a, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: scope, ObjectID: id})
			a.Send(id)
			testkit.Must(a, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: id})
		},
		"delete": func(a *side, id urn.ID) {
			testkit.Must(a, objects.Delete.Call, objects.DeleteInput{ID: id})
			a.Send(id)
			testkit.Must(a, objects.Restore.Call, objects.RestoreInput{ID: id})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			a, b := connectors.Sealed(t)
			id := a.Share("invoice", `{"n":"wrong"}`)
			a.Send(id)
			copied := b.Imports()[id].ID
			backup := b.Store.Length()

			withdraw(a, id)
			testkit.Must(a, objects.Update.Call, objects.UpdateInput{ID: id, Data: op.JSON(`{"n":"right"}`)})
			a.Send(id)

			b.Restore(backup)
			b.Settle()
			testkit.Must(b, connector.Resume.Call, connector.ResumeInput{ID: b.ID})
			b.Settle()
			if _, err := objects.Get.Call(t.Context(), b.Owner, objects.GetInput{ID: copied}); err == nil {
				t.Error("the copy is readable before the comparison")
			}

			a.Compare()
			b.Store.System(connector.Renew.Operation, b.Heartbeat())

			versions := testkit.Must(b, objects.Versions.Call, objects.VersionsInput{ID: copied}).Items
			if len(versions) != 2 || versions[0].Data != nil || string(versions[1].Data) != `{"n":"right"}` {
				t.Errorf("the versions are %+v", versions)
			}
		})
	}
}

func TestListsWarnWhileCopiesAreHidden(t *testing.T) {
	t.Parallel()

	a, b := connectors.Sealed(t)
	a.Send(a.Share("invoice", `{}`))
	outsider := connectors.Member(b, "usr_01890a5d0c1e7000a0000000000000a1", tenancy.Viewer)

	expect := func(caller op.Runner, typ string, want bool) {
		t.Helper()

		for _, name := range []string{"object.list", "object.count", "object.export"} {
			warning, _ := testkit.Call(t, caller, op.Call{Op: name}, map[string]any{"type": typ})["warning"].(string)
			if strings.Contains(warning, "lease has ended") != want {
				t.Errorf("%s of %s has the warning %q, want one about the lease: %t", name, typ, warning, want)
			}
		}
	}

	expect(b.Owner, "invoice", false)

	b.Store.Clock.Advance(2 * time.Minute)
	var until connector.Renewal
	b.View(func(v *op.View) {
		until = connector.Renewal{ID: b.ID, Expired: tenancy.LeaseOf(v, b.Row().IncomingScopeID)}
	})
	b.Store.System(connector.Renew.Operation, connector.RenewInput{Renewals: []connector.Renewal{until}})

	expect(b.Owner, "invoice", true)
	expect(b.Owner, "order", false)
	expect(outsider, "invoice", false)
}
