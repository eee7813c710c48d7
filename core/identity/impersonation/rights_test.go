package impersonation_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit/stage"
)

const (
	ann urn.ID = "usr_01890a5d0c1e7000a000000000000004"
	ben urn.ID = "usr_01890a5d0c1e7000a000000000000005"
	eve urn.ID = "usr_01890a5d0c1e7000a0000000000000a3"
)

// Checks which callers may impersonate which users, and the errors for the others.
func TestImpersonationRights(t *testing.T) {
	s := stage.New(t)
	s.Principal("root", op.Administer)
	s.Principal("reader", op.Impersonate)
	s.Principal("writer", op.Impersonate, op.ImpersonateWrite)
	s.Principal("auditor", op.ReadAudit)
	s.Principal("plain")
	s.Principal("promoted")
	stage.Must(s, "root", identity.GiveRole.Call, identity.GiveRoleInput{ID: "promoted", Name: "auditor"})
	s.Principal("asleep")
	s.SetLifecycle("asleep", identity.Suspended)
	s.Principal("svc_01890a5d0c1e7000a0000000000000b1")
	// Ann leads an organization. Ben, who may impersonate users, is a member of it; reader
	// is not.
	s.Principal(ann)
	s.Principal(ben, op.Impersonate)
	s.Principal(eve, op.Impersonate)
	team := stage.Must(s, ann, org.Create.Call, org.CreateInput{})
	stage.Must(s, ann, org.AddMember.Call, org.AddMemberInput{ID: team.Org.ID, UsrID: ben, Role: tenancy.Member})
	stage.Must(s, ann, org.AddMember.Call, org.AddMemberInput{ID: team.Org.ID, UsrID: eve, Role: tenancy.Guest})
	for _, row := range []struct {
		name     string
		as, whom urn.ID
		mode     string
		want     fault.Code
		traced   bool
	}{
		{"a user", "reader", "plain", "", "", false},
		{"by an administrator of the cluster, to write", "root", "plain", "write", "", false},
		{"to write", "writer", "plain", "write", "", false},
		{"to write, with the permission to read", "reader", "plain", "write", fault.PermissionDenied, true},
		{"with no permission", "plain", "reader", "", fault.PermissionDenied, true},
		{"nobody", "reader", "nobody", "", fault.NotFound, false},
		{"oneself", "reader", "reader", "", fault.PreconditionFailed, false},
		{"who is suspended", "reader", "asleep", "", fault.PrincipalInactive, false},
		{"a service", "reader", "svc_01890a5d0c1e7000a0000000000000b1", "", fault.InvalidIDType, false},
		{"who may more", "reader", "auditor", "", fault.PreconditionFailed, true},
		{"who may more by a role", "reader", "promoted", "", fault.PreconditionFailed, true},
		{"who may more, by an administrator of the cluster", "root", "auditor", "", "", false},
		{"a member of one's organization", ben, ann, "", "", false},
		{"a member of an organization where one is a guest", eve, ann, "", fault.NotFound, true},
		{"a member of another organization", "reader", ann, "", fault.NotFound, true},
		{"any member, by an administrator of the cluster", "root", ann, "", "", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			out, code := stage.Do(s, row.as, impersonation.Start.Call, impersonation.StartInput{UserID: row.whom, Reason: "a reason to do so", Mode: row.mode})
			if code != row.want || (code == "") != (out.UserID == row.whom) {
				t.Errorf("%s %+v", code, out)
			}
			if traced := s.Denied != nil && s.Denied.Decision.AuditAction == op.ImpersonationDenied; traced != row.traced {
				t.Errorf("the trail hears %+v", s.Denied)
			}
		})
	}
}
