package org_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// orgFixture is an organization with one member per role, named after the role, and an heir who can
// be another owner.
type orgFixture struct {
	*stage.Stage
	t    *testing.T
	org  urn.ID
	who  map[string]urn.ID
	rows map[string]urn.ID
}

var roles = []tenancy.Role{tenancy.Owner, tenancy.Admin, tenancy.Editor, tenancy.Member, tenancy.Viewer, tenancy.Guest}

func newOrgFixture(t *testing.T) *orgFixture {
	t.Helper()
	s := newOrgStage(t)
	h := &orgFixture{Stage: s, t: t, who: map[string]urn.ID{"owner": ann, "stranger": sam, "host": host, "root": root}, rows: map[string]urn.ID{}}
	o := createOrg(s, ann, "acme")
	h.org, h.rows["owner"] = o.Org.ID, o.OwnerMembership.ID
	for i, role := range roles[1:] {
		h.person(string(role), urn.ID("usr_01890a5d0c1e7000a0000000000000c"+string(rune('0'+i))))
		h.join(string(role), role)
	}
	h.person("fresh", "usr_01890a5d0c1e7000a0000000000000d1")
	return h
}

func (h *orgFixture) person(name string, id urn.ID) {
	h.Principal(id)
	h.who[name] = id
}

// join adds a member as the host.
func (h *orgFixture) join(name string, role tenancy.Role) {
	h.t.Helper()
	m := stage.Must(h.Stage, host, org.AddMember.Call, org.AddMemberInput{ID: h.org, UsrID: h.who[name], Role: role})
	h.rows[name] = m.ID
}

// state changes the state of the organization.
func (h *orgFixture) state(state string) {
	h.t.Helper()
	for _, move := range states[state] {
		if code := moves[move](h.Stage, by(move), h.org); code != "" {
			h.t.Fatalf("%s on the way to %s: %s", move, state, code)
		}
	}
}

func (h *orgFixture) suspended(name string) {
	h.t.Helper()
	stage.Must(h.Stage, host, org.SuspendMember.Call, org.MembershipInput{ID: h.rows[name]})
}

// calls are the operations on a membership.
var calls = map[string]func(h *orgFixture, me, whom urn.ID, mem org.MembershipInput) fault.Code{
	"add": func(h *orgFixture, me, whom urn.ID, _ org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.AddMember.Call, org.AddMemberInput{ID: h.org, UsrID: whom, Role: tenancy.Member}))
	},
	"scope.add": func(h *orgFixture, me, whom urn.ID, _ org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, tenancy.Add.Call, tenancy.AddInput{ID: h.org, PrincipalID: whom, Role: tenancy.Member}))
	},
	"change": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.ChangeRole.Call, org.ChangeRoleInput{ID: mem.ID, NewRole: tenancy.Viewer}))
	},
	"suspend": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.SuspendMember.Call, mem))
	},
	"reinstate": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.ReinstateMember.Call, mem))
	},
	"leave": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.Leave.Call, org.LeaveInput{ID: mem.ID}))
	},
	"scope.leave": func(h *orgFixture, me, _ urn.ID, _ org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, tenancy.Leave.Call, tenancy.ScopeInput{ID: h.org}))
	},
	"leave to admin": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.Leave.Call, org.LeaveInput{ID: mem.ID, TransferTo: h.who["admin"]}))
	},
	"remove": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.Remove.Call, mem))
	},
	"scope.remove": func(h *orgFixture, me, whom urn.ID, _ org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, tenancy.Remove.Call, tenancy.RemoveInput{ID: h.org, PrincipalID: whom}))
	},
	"transfer": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.Transfer.Call, org.TransferInput{ID: h.org, FromMemID: h.rows["owner"], ToMemID: mem.ID}))
	},
	"members": func(h *orgFixture, me, _ urn.ID, _ org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.Members.Call, org.MembersInput{ID: h.org}))
	},
	"scope.members": func(h *orgFixture, me, _ urn.ID, _ org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, tenancy.Members.Call, tenancy.MembersInput{ID: h.org}))
	},
	"scope.is_member": func(h *orgFixture, me, whom urn.ID, _ org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, tenancy.IsMember.Call, tenancy.StandingInput{ID: h.org, PrincipalID: whom}))
	},
	"get": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.GetMembership.Call, mem))
	},
	"chain": func(h *orgFixture, me, _ urn.ID, mem org.MembershipInput) fault.Code {
		return onlyCode(stage.Do(h.Stage, me, org.GetChain.Call, mem))
	},
}

func onlyCode[T any](_ T, c fault.Code) fault.Code { return c }

// do calls an operation on the membership of whom.
func (h *orgFixture) do(what, as, whom string) fault.Code {
	h.t.Helper()
	return calls[what](h, h.who[as], h.who[whom], org.MembershipInput{ID: h.rows[whom]})
}

func (h *orgFixture) get(name string) org.Membership {
	h.t.Helper()
	return stage.Must(h.Stage, host, org.GetMembership.Call, org.MembershipInput{ID: h.rows[name]})
}
