package impersonation_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

const unknownID urn.ID = "imp_01890a5d0c1e7000a0000000000000ff"

var ofAlice = impersonation.StartInput{UserID: "alice", Reason: "cannot see her invoices"}

func TestImpersonationNeedsAReasonAndTheActorsOwnRecentLogin(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	admin := signin.SignUp(d.Solo, signin.Email)
	d.Call(d.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, admin.ID)

	short := impersonation.StartInput{UserID: "alice", Reason: "  support    "}
	guard.Refused(t, fault.ValidationFailed, "/reason", admin, "impersonation.start", short)
	guard.Refused(t, fault.PermissionDenied, "a host cannot", d.For(d.Host("shop"), "sue"), "impersonation.start", ofAlice)
	d.Call(admin, "impersonation.start", ofAlice)

	d.Refused(fault.StepUpRequired, signin.OldSession(t, d.Solo), "impersonation.start", ofAlice)
}

func TestImpersonationsOfOthersAreHidden(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	u := d.start(impersonation.ModeRead)
	colleague, auditor := guard.Holder(d.Solo, "tom", op.Impersonate), guard.Holder(d.Solo, "auditor", op.ReadAudit)

	for _, name := range []string{"impersonation.get", "impersonation.revoke"} {
		d.Refused(fault.NotFound, colleague, name, `{"id":%q}`, u.id)
		d.Refused(fault.NotFound, d.Admin(), name, `{"id":%q}`, unknownID)
	}
	testkit.EqualText(t, d.Call(colleague, "impersonation.list", `{}`)["items"], []any{})

	d.Call(colleague, "impersonation.stop", `{}`)
	testkit.EqualText(t, d.Call(auditor, "impersonation.get", `{"id":%q}`, u.id)["active"], true)
	d.Refused(fault.ImpersonationEnded, under{d.Gateway, d.support, unknownID}, "principal.me", `{}`)
}

// No command runs when a role expires or changes, so each call must check the permissions of the actor.
func TestImpersonationEndsWithThePermissionsOfARole(t *testing.T) {
	t.Parallel()

	for name, end := range map[string]func(d *desk){
		"expiry":  func(d *desk) { d.Clock.Advance(time.Minute) },
		"archive": func(d *desk) { d.Call(d.Admin(), "role.archive", `{"name":"desk"}`) },
		"only reading": func(d *desk) {
			d.Call(d.Admin(), "role.update", `{"name":"desk","permissions":["admin.impersonate"]}`)
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk(t)
			d.support = d.Token("tom")
			d.Call(d.Admin(), "role.create", `{"name":"desk","permissions":["admin.impersonate","admin.impersonate.write"]}`)
			in := identity.GiveRoleInput{ID: "tom", Name: "desk", ExpiresAt: guard.In(d.Solo, time.Minute)}
			d.Call(d.Admin(), "principal.give_role", in)
			u := d.start(impersonation.ModeWrite)
			d.Call(u, "object.list", `{}`)

			end(d)

			refusal := d.Refused(fault.ImpersonationEnded, u, "object.list", `{}`)
			testkit.EqualText(t, refusal["end_reason"], impersonation.ActorRevoked)
		})
	}
}

// An erasure suspends its subject without the callbacks that end impersonations.
func TestImpersonationEndsWithAnInactivePrincipal(t *testing.T) {
	t.Parallel()

	for id, want := range map[urn.ID]string{"alice": impersonation.TargetRevoked, "sue": impersonation.ActorRevoked} {
		s, script := testkit.NewScripted(t)
		s.User("alice")
		started := testkit.Do(t, guard.Holder(s, "sue", op.Impersonate), impersonation.Start.Call, ofAlice)
		script.Change(func(tx *op.Tx) { identity.Force(tx, id, identity.Suspended) })

		got := testkit.Do(t, s.Admin(), impersonation.Get.Call, impersonation.GetInput{ID: started.ID})
		if got.Active || got.EndReason != want {
			t.Errorf("after the suspension of %s: got %+v, want the end reason %s", id, got, want)
		}
	}
}

func TestImpersonatorHoldsNoPermissionThatTheUserGetsLater(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.support = d.Token("tom")
	d.Call(d.Admin(), "principal.permit", `{"id":"tom","permission":"admin.impersonate"}`)
	u := d.start(impersonation.ModeRead)
	d.Call(d.Admin(), "principal.permit", `{"id":"alice","permission":"audit.read"}`)

	testkit.EqualText(t, d.Call(u, "auth.me", `{}`)["effective_permissions"], nil)
}

func TestImpersonatorGetsNoAccessThatTheUserGetsLater(t *testing.T) {
	t.Parallel()

	for _, permission := range []op.Permission{op.ReadUsers, op.ActAsHost, op.Administer} {
		d := newDesk(t)
		d.support = d.Token("tom")
		d.Call(d.Admin(), "principal.permit", `{"id":"tom","permission":%q}`, op.ImpersonateWrite)
		d.Call(d.Admin(), "principal.permit", `{"id":"tom","permission":"admin.impersonate"}`)
		u := d.start(impersonation.ModeWrite)
		d.Refused(fault.NotFound, u, "principal.get", `{"id":"sue"}`)

		d.Call(d.Admin(), "principal.permit", `{"id":"alice","permission":%q}`, permission)
		d.Refused(fault.ImpersonationEnded, u, "principal.get", `{"id":"sue"}`)
		d.Refused(fault.ImpersonationEnded, u, "object.create", `{"type":"note","data":{}}`)

		d.Call(d.Admin(), "principal.permit", `{"id":"tom","permission":%q}`, permission)
		d.Call(u, "principal.get", `{"id":"sue"}`)
	}
}

func TestHostCannotUseAnImpersonationOfItsOwnKey(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	d.Call(d.Admin(), "principal.permit", `{"id":"sue","permission":"org.host"}`)
	u := d.start(impersonation.ModeRead)

	_, err := testkit.Try(t, u, op.Call{Op: "principal.me", ActAs: "sue"}, `{}`)
	testkit.ExpectCode(t, "with the headers X-Act-As and Impersonation", err, fault.ImpersonationEnded)
}

func TestRollbackResumesNoImpersonation(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	before := d.Published()
	u := d.start(impersonation.ModeRead)
	active := guard.Back(impersonation.Entity, u.id, d.Published())

	guard.Unchanged(t, d.Admin(), active)
	d.Call(u, "principal.me", `{}`)

	d.Call(d.Admin(), "rollback.create", guard.Back(impersonation.Entity, u.id, before))
	guard.Refused(t, fault.PreconditionFailed, "cannot be resumed", d.Admin(), "rollback.create", active)
	d.Refused(fault.ImpersonationEnded, u, "principal.me", `{}`)
}

func TestImpersonationReportsOutages(t *testing.T) {
	t.Parallel()
	d := newDesk(t)

	guard.ReportsOutages(t, d.Solo, d.support, "impersonation.start", ofAlice)
}

func TestUnchangedAndEndedImpersonationsAreNotReverted(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	s.User("alice")
	before := s.Published()
	id := testkit.Do(t, s.Admin(), impersonation.Start.Call, ofAlice).ID
	guard.NothingToRevert(t, script, impersonation.Entity, id, s.Published())

	s.Call(s.Admin(), "impersonation.stop", `{}`)
	guard.NothingToRevert(t, script, impersonation.Entity, id, before)
}

func TestUseOfAnEndedImpersonationIsRecorded(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	u := d.start(impersonation.ModeWrite)
	d.Clock.Advance(time.Hour)
	testkit.ExpectCode(t, "a command after the end", d.apply(u), fault.ImpersonationEnded)

	in := audit.EntriesInput{Filter: audit.Filter{Action: op.ImpersonationDenied, TargetID: u.id}}
	if got := testkit.Do(t, d.Admin(), audit.Entries.Call, in).Items; len(got) != 1 {
		t.Errorf("the denials of %s are %+v, want one", u.id, got)
	}
}

// A log must replay with the results of the release that wrote it.
func TestOutrankedImpersonatorWritesAtEarlierLevels(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, 12)
	d := &desk{Solo: s, t: t, support: s.Token("tom")}
	d.User("alice")
	d.Call(d.Admin(), "principal.permit", identity.PermitInput{ID: "tom", Permission: op.Impersonate})
	d.Call(d.Admin(), "principal.permit", identity.PermitInput{ID: "tom", Permission: op.ImpersonateWrite})
	u := d.start(impersonation.ModeWrite)

	guard.Meanwhile(s, func() { d.Call(d.Admin(), "principal.permit", `{"id":"alice","permission":"user.read"}`) })
	u = under{d.Gateway, d.support, u.id} // Meanwhile has replaced the gateway
	d.Call(u, "object.create", `{"type":"note","data":{}}`)
	d.Refused(fault.ImpersonationEnded, u, "object.list", `{}`)
}

// The claim of an ongoing transfer is not compared with the principal of its session.
func TestOngoingTransferUsesNoImpersonationOfAnotherActor(t *testing.T) {
	t.Parallel()
	d := newDesk(t)
	actor := signin.SignUp(d.Solo, signin.Email)
	d.Call(d.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, actor.ID)
	d.support = signin.Login(t, d.Solo).AccessToken
	u := d.start(impersonation.ModeRead)
	token, f := urn.ParseToken(d.support)
	testkit.ExpectCode(t, "parse the token", f.ErrorOrNil(), "")

	for id, want := range map[urn.ID]fault.Code{urn.ID(actor.ID): "", "sue": fault.ImpersonationEnded} {
		claim := apikey.Claim{Principal: id, Credential: token.KeyID, Ongoing: true}
		err := d.Confirmed(t.Context(), func(v *op.View) error {
			_, f := impersonation.Authenticate(v, impersonation.Claim{Claim: claim, Impersonation: u.id}, v.Time)
			return f.ErrorOrNil()
		})
		testkit.ExpectCode(t, "a transfer of "+string(id), err, want)
	}
}
