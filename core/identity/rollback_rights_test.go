package identity_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/fixture/signin"
	"github.com/weir-store/weir/tests/testkit"
)

func TestTemporaryAdministratorRestoresNoPermission(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct{ give, take, member string }{
		"permission": {"principal.permit", "principal.forbid", `,"permission":"audit.read"`},
		"role":       {"principal.give_role", "principal.revoke_role", `,"name":"auditor"`},
		"suspension": {"principal.update", "principal.suspend", ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := testkit.New(t)
			guard.Holder(s, annID, op.ReadOps)
			s.Call(s.Admin(), c.give, `{"id":%q%s}`, annID, c.member)
			back := guard.Back(op.EntityPrincipal, annID, s.Published())
			s.Call(s.Admin(), c.take, `{"id":%q%s}`, annID, c.member)

			s.Refused(fault.RollbackDenied, guard.TemporaryAdmin(s), "rollback.create", back)
			s.Call(s.Admin(), "rollback.create", back)
		})
	}
}

func TestOldSessionRestoresNoPermission(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, 4) // later levels require a recent login for the rollback as a whole
	admin := signin.SignUp(s, signin.Email)
	s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, admin.ID)

	guard.Holder(s, annID, op.ReadAudit)
	s.User(benID)
	s.Call(s.Admin(), "principal.give_role", `{"id":%q,"name":"auditor"}`, benID)
	before := s.Published()
	s.Call(s.Admin(), "principal.forbid", `{"id":%q,"permission":"audit.read"}`, annID)
	s.Call(s.Admin(), "principal.revoke_role", `{"id":%q,"name":"auditor"}`, benID)

	old := signin.OldSession(t, s)
	for _, id := range []urn.ID{annID, benID} {
		back := guard.Back(op.EntityPrincipal, id, before)
		s.Refused(fault.StepUpRequired, old, "rollback.create", back)
		s.Call(s.Admin(), "rollback.create", back)
	}
}

func TestRollbackKeepsTheLastAdministrator(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := s.User(annID)
	back := guard.Back(op.EntityPrincipal, annID, s.Published())
	s.Call(s.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, annID)
	s.Call(ann, "principal.forbid", `{"id":"root","permission":"cluster.admin"}`)

	guard.Refused(t, fault.PreconditionFailed, "last", ann, "rollback.create", back)
}

func TestUsersCannotRollThemselvesBack(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := guard.Holder(s, annID, op.ReadOps)
	back := guard.Back(op.EntityPrincipal, annID, s.Published())
	s.Call(s.Admin(), "principal.forbid", `{"id":%q,"permission":"ops.read"}`, annID)

	s.Refused(fault.RollbackDenied, ann, "rollback.create", back)
}

func TestRollbackOfARoleEndsSessions(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := signin.SignUp(s, signin.Email)
	back := guard.Back(op.EntityPrincipal, ann.ID, s.Published())
	s.Call(s.Admin(), "principal.give_role", `{"id":%q,"name":"auditor"}`, ann.ID)

	s.Call(s.Admin(), "rollback.create", back)
	s.Refused(fault.SessionRevoked, ann, "principal.me", `{}`)
}

func TestRollbackRestoresNoTeamBeyondTheQuota(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	ann := s.User(annID)
	org := signin.CreateOrg(t, ann)
	team := s.Call(ann, "principal.create", `{"kind":"team","org_id":%q}`, org)["id"]
	back := guard.Back(op.EntityPrincipal, team, s.Published())
	s.Call(ann, "principal.archive", `{"id":%q}`, team)
	testkit.Do(t, s.Admin(), quota.Set.Call, quota.SetInput{ID: org, Members: new(int64(1))})

	s.Refused(fault.QuotaExceeded, ann, "rollback.create", back)
}

func TestRollbackToAnEqualStateWritesNothing(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.User(annID)
	back := guard.Back(op.EntityPrincipal, annID, s.Published())
	s.Call(s.Admin(), "principal.suspend", `{"id":%q}`, annID)
	s.Call(s.Admin(), "principal.resume", `{"id":%q}`, annID)

	guard.Unchanged(t, s.Admin(), back)
}

func TestRollbackRestoresNoTeamInAFullOrganization(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	ann := s.User(annID)
	org := signin.CreateOrg(t, ann)
	team := s.Call(ann, "principal.create", `{"kind":"team","org_id":%q}`, org)["id"]
	back := guard.Back(op.EntityPrincipal, team, s.Published())
	s.Call(ann, "principal.archive", `{"id":%q}`, team)

	for range 10 {
		script.Change(func(tx *op.Tx) {
			for range 100 {
				_, f := identity.Add(tx, identity.Principal{Kind: "team", OrgID: org})
				testkit.ExpectCode(t, "add a team", f.ErrorOrNil(), "")
			}
		})
	}

	guard.Refused(t, fault.LimitExceeded, "teams and service accounts", ann, "rollback.create", back)
}
