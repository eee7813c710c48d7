package org_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// rollbackFixture is an organization on a store with an audit trail: ann is the owner, bea an
// administrator and cyd a viewer.
type rollbackFixture struct {
	*testkit.Solo
	t     *testing.T
	shop  string
	host  op.Runner
	users map[string]urn.ID
	mems  map[string]urn.ID
	org   urn.ID
}

func newRollbackFixture(t *testing.T) *rollbackFixture {
	t.Helper()
	s := testkit.New(t)
	y := &rollbackFixture{Solo: s, t: t, shop: s.Host("shop"), users: map[string]urn.ID{}, mems: map[string]urn.ID{}}
	y.host = s.As(y.shop)
	for _, name := range []string{"ann", "bea", "cyd", "dan"} {
		y.users[name] = testkit.Do(y.t, y.host, account.Create.Call, account.CreateInput{}).ID
	}
	made := testkit.Do(y.t, y.as("ann"), org.Create.Call, org.CreateInput{})
	y.org, y.mems["ann"] = made.Org.ID, made.OwnerMembership.ID
	y.add("bea", tenancy.Admin)
	y.add("cyd", tenancy.Viewer)
	return y
}

func (y *rollbackFixture) as(name string) op.Runner {
	switch name {
	case "host":
		return y.host
	case "root":
		return y.Admin()
	}
	return y.For(y.shop, y.users[name])
}

func (y *rollbackFixture) add(name string, role tenancy.Role) {
	y.t.Helper()
	y.mems[name] = testkit.Do(y.t, y.host, org.AddMember.Call, org.AddMemberInput{ID: y.org, UsrID: y.users[name], Role: role}).ID
}

func (y *rollbackFixture) change(as, name string, role tenancy.Role) {
	y.t.Helper()
	y.mems[name] = testkit.Do(y.t, y.as(as), org.ChangeRole.Call, org.ChangeRoleInput{ID: y.mems[name], NewRole: role}).ID
}

func (y *rollbackFixture) leave(name string) {
	y.t.Helper()
	testkit.Do(y.t, y.as(name), org.Leave.Call, org.LeaveInput{ID: y.mems[name]})
}

func (y *rollbackFixture) one(name string) org.MembershipInput {
	return org.MembershipInput{ID: y.mems[name]}
}

// last returns the newest entry that records a change.
func (y *rollbackFixture) last() (id urn.ID) {
	y.t.Helper()
	if err := y.Look(func(v state.View) error {
		for n := audit.SizeAt(v, v.Revision()); id == ""; n-- {
			if e, _ := audit.EntryAt(v, n); e.Outcome == chain.OK && e.Entity != audit.EntityAudit {
				id = e.ID
			}
		}
		return nil
	}); err != nil {
		y.t.Fatal(err)
	}
	return id
}

// now returns the current role and status of a member, and the rows in effect.
func (y *rollbackFixture) now(name string) (role tenancy.Role, status string, rows []org.Membership) {
	y.t.Helper()
	in := org.OfUserInput{ID: y.users[name]}
	in.Limit = 200
	rows = testkit.Do(y.t, y.host, org.OfUser.Call, in).Items
	for _, m := range rows {
		if m.OrgID == y.org && m.Status != "revoked" {
			role, status = m.Role, m.Status
		}
	}
	return role, status, rows
}

// TestOrgRollback checks a member after a rollback, and after reverting the rollback.
func TestOrgRollback(t *testing.T) {
	type what struct {
		role   tenancy.Role
		status string
	}
	gone := what{}
	for _, row := range []struct {
		name, whom string
		act        func(y *rollbackFixture)
		by         string
		want       what
		rows       int
		reason     string
	}{
		{"an addition", "dan", func(y *rollbackFixture) { y.add("dan", tenancy.Member) }, "ann", gone, 1, tenancy.EndRolledBack},
		{"an addition of an owner, by a host", "dan", func(y *rollbackFixture) { y.add("dan", tenancy.Owner) }, "host", gone, 1, tenancy.EndRolledBack},
		{"one's own addition as an owner", "dan", func(y *rollbackFixture) { y.add("dan", tenancy.Owner) }, "dan", gone, 1, tenancy.EndRolledBack},
		{"leaving", "cyd", func(y *rollbackFixture) { y.leave("cyd") }, "ann", what{tenancy.Viewer, "active"}, 2, ""},
		{"leaving of a suspended member", "cyd", func(y *rollbackFixture) {
			testkit.Do(y.t, y.host, org.SuspendMember.Call, y.one("cyd"))
			testkit.Do(y.t, y.host, org.Remove.Call, y.one("cyd"))
		}, "ann", what{tenancy.Viewer, "suspended"}, 2, ""},
		{"a removal", "bea", func(y *rollbackFixture) { testkit.Do(y.t, y.as("ann"), org.Remove.Call, y.one("bea")) }, "host", what{tenancy.Admin, "active"}, 2, ""},
		{"a removal by the scope", "bea", func(y *rollbackFixture) {
			testkit.Do(y.t, y.as("ann"), tenancy.Remove.Call, tenancy.RemoveInput{ID: y.org, PrincipalID: y.users["bea"]})
		}, "ann", what{tenancy.Admin, "active"}, 2, ""},
		{"a change of role", "cyd", func(y *rollbackFixture) { y.change("ann", "cyd", tenancy.Admin) }, "ann", what{tenancy.Viewer, "active"}, 3, ""},
		{"a step down", "ann", func(y *rollbackFixture) {
			y.add("dan", tenancy.Owner)
			y.change("ann", "ann", tenancy.Guest)
		}, "dan", what{tenancy.Owner, "active"}, 3, ""},
		{"a suspension", "cyd", func(y *rollbackFixture) { testkit.Do(y.t, y.as("ann"), org.SuspendMember.Call, y.one("cyd")) }, "ann", what{tenancy.Viewer, "active"}, 1, ""},
		{"a reinstatement", "cyd", func(y *rollbackFixture) {
			testkit.Do(y.t, y.as("ann"), org.SuspendMember.Call, y.one("cyd"))
			testkit.Do(y.t, y.as("ann"), org.ReinstateMember.Call, y.one("cyd"))
		}, "ann", what{tenancy.Viewer, "suspended"}, 1, ""},
		{"an addition in a suspended organization", "dan", func(y *rollbackFixture) {
			y.add("dan", tenancy.Member)
			y.mems["entry"] = y.last()
			testkit.Do(y.t, y.host, org.Suspend.Call, org.Input{ID: y.org})
		}, "ann", gone, 1, tenancy.EndRolledBack},
	} {
		t.Run(row.name, func(t *testing.T) {
			y := newRollbackFixture(t)
			row.act(y)
			before, _, _ := y.now(row.whom)
			entry := y.mems["entry"]
			if entry == "" {
				entry = y.last()
			}
			out := testkit.Do(y.t, y.as(row.by), temporal.Create.Call, temporal.CreateInput{EntryID: entry})
			role, status, rows := y.now(row.whom)
			if (what{role, status}) != row.want || len(rows) != row.rows {
				t.Errorf("now %s, %s, by %+v", role, status, rows)
			}
			if last := rows[len(rows)-1]; row.reason != "" && (*last.EndReason != row.reason || *last.RemovedBy != y.actor(row.by)) {
				t.Errorf("it ended by %+v", last)
			}
			if len(out.RolledBack) != 1 || len(out.RollbackTraceIDs) != 1 {
				t.Fatalf("the outcome is %+v", out)
			}
			if y.mems["entry"] == "" {
				testkit.Do(y.t, y.host, temporal.Create.Call, temporal.CreateInput{EntryID: out.RollbackTraceIDs[0]})
				if again, _, _ := y.now(row.whom); again != before {
					t.Errorf("taken back again, it is %q and was %q", again, before)
				}
			}
			y.Verify()
		})
	}
}

func (y *rollbackFixture) actor(name string) urn.ID {
	if name == "host" {
		return "shop"
	}
	return y.users[name]
}

// irreversibleInOrgs lists rollbacks that are rejected, with the caller and the error.
var irreversibleInOrgs = []struct {
	name string
	act  func(y *rollbackFixture) urn.ID
	by   string
	mode string
	want fault.Code
}{
	{"as an admin", func(y *rollbackFixture) urn.ID { y.add("dan", tenancy.Member); return y.last() }, "bea", "", fault.RollbackDenied},
	{"as a stranger", func(y *rollbackFixture) urn.ID { y.add("dan", tenancy.Member); e := y.last(); y.leave("dan"); return e }, "dan", "", fault.RollbackDenied},
	{"another owner's addition", func(y *rollbackFixture) urn.ID { y.add("dan", tenancy.Owner); return y.last() }, "ann", "", fault.RollbackDenied},
	{"another owner's rise", func(y *rollbackFixture) urn.ID {
		y.add("dan", tenancy.Member)
		y.change("ann", "dan", tenancy.Owner)
		return y.last()
	}, "ann", "", fault.RollbackDenied},
	{"the addition of the last owner", func(y *rollbackFixture) urn.ID {
		y.add("dan", tenancy.Owner)
		e := y.last()
		y.leave("ann")
		return e
	}, "host", "", fault.SoleOwner},
	{"the rise of the last owner", func(y *rollbackFixture) urn.ID {
		y.add("dan", tenancy.Member)
		y.change("ann", "dan", tenancy.Owner)
		e := y.last()
		y.leave("ann")
		return e
	}, "dan", "", fault.SoleOwner},
	{"the reinstatement of the last owner", func(y *rollbackFixture) urn.ID {
		y.add("dan", tenancy.Owner)
		testkit.Do(y.t, y.as("dan"), org.SuspendMember.Call, y.one("dan"))
		testkit.Do(y.t, y.host, org.ReinstateMember.Call, y.one("dan"))
		e := y.last()
		y.leave("ann")
		return e
	}, "host", "", fault.SoleOwner},
	{"leaving a suspended organization", func(y *rollbackFixture) urn.ID {
		y.leave("cyd")
		e := y.last()
		testkit.Do(y.t, y.host, org.Suspend.Call, org.Input{ID: y.org})
		return e
	}, "ann", "", fault.OrgNotActive},
	{"leaving a frozen one", func(y *rollbackFixture) urn.ID {
		y.leave("cyd")
		e := y.last()
		testkit.Do(y.t, y.host, org.Freeze.Call, org.Input{ID: y.org})
		return e
	}, "ann", "", fault.ScopeFrozen},
	{"leaving one that is revoked", func(y *rollbackFixture) urn.ID {
		y.leave("cyd")
		e := y.last()
		testkit.Do(y.t, y.host, org.Revoke.Call, org.Input{ID: y.org})
		return e
	}, "ann", "", fault.RollbackConflict},
	{"leaving of one who is back", func(y *rollbackFixture) urn.ID {
		y.leave("cyd")
		e := y.last()
		y.add("cyd", tenancy.Guest)
		return e
	}, "ann", "", fault.RollbackConflict},
	{"leaving of one who sleeps", func(y *rollbackFixture) urn.ID {
		y.leave("cyd")
		e := y.last()
		testkit.Do(y.t, y.Admin(), identity.Suspend.Call, identity.LifecycleInput{ID: y.users["cyd"]})
		return e
	}, "ann", "", fault.PrincipalInactive},
	{"the addition of one who became something else", func(y *rollbackFixture) urn.ID {
		y.add("dan", tenancy.Member)
		e := y.last()
		y.change("ann", "dan", tenancy.Guest)
		return e
	}, "ann", "", fault.RollbackConflict},
	{"the same, whatever came later", func(y *rollbackFixture) urn.ID {
		y.add("dan", tenancy.Member)
		e := y.last()
		y.change("ann", "dan", tenancy.Guest)
		return e
	}, "ann", "overwrite", ""},
	{"a change of role, whatever came later", func(y *rollbackFixture) urn.ID {
		y.change("ann", "cyd", tenancy.Editor)
		e := y.last()
		testkit.Do(y.t, y.as("ann"), org.SuspendMember.Call, y.one("cyd"))
		return e
	}, "ann", "overwrite", ""},
	{"the making of the user who is the last owner", func(y *rollbackFixture) urn.ID {
		fresh := testkit.Do(y.t, y.host, account.Create.Call, account.CreateInput{}).ID
		e := y.last()
		testkit.Do(y.t, y.For(y.shop, fresh), org.Create.Call, org.CreateInput{})
		return e
	}, "root", "", fault.SoleOwner},
}

// TestOrgRollbackRejected checks those rollbacks.
func TestOrgRollbackRejected(t *testing.T) {
	for _, row := range irreversibleInOrgs {
		t.Run(row.name, func(t *testing.T) {
			y := newRollbackFixture(t)
			_, err := temporal.Create.Call(t.Context(), y.as(row.by), temporal.CreateInput{EntryID: row.act(y), Mode: row.mode})
			if (err == nil) != (row.want == "") || err != nil && !fault.Is(err, row.want) {
				t.Errorf("got %v, want %q", err, row.want)
			}
			y.Verify()
		})
	}
}

// TestRollbackAfterExpiry checks a rollback after the membership would have expired.
func TestRollbackAfterExpiry(t *testing.T) {
	y := newRollbackFixture(t)
	at := testkit.Do(y.t, y.host, org.Get.Call, org.GetInput{ID: y.org}).CreatedAt + state.Time(time.Hour/time.Microsecond)
	m := testkit.Do(y.t, y.host, org.AddMember.Call, org.AddMemberInput{ID: y.org, UsrID: y.users["dan"], Role: tenancy.Member, ExpiresAt: at})
	testkit.Do(y.t, y.host, org.Remove.Call, org.MembershipInput{ID: m.ID})
	e := y.last()
	y.Clock.Advance(2 * time.Hour)
	out := testkit.Do(y.t, y.as("ann"), temporal.Create.Call, temporal.CreateInput{EntryID: e})
	if role, _, _ := y.now("dan"); role != "" || !slices.Equal(out.Skipped, []urn.ID{e}) {
		t.Errorf("%s, %+v", role, out)
	}
}

// TestArchivedOwner checks that the ownership of a successor cannot be reverted, because the
// memberships of the archived owner have ended permanently.
func TestArchivedOwner(t *testing.T) {
	y := newRollbackFixture(t)
	testkit.Do(y.t, y.Admin(), identity.Archive.Call, identity.ArchiveInput{ID: y.users["ann"], Successors: []identity.Successor{{OrgID: y.org, UsrID: y.users["cyd"]}}})
	e := y.last()
	if _, err := temporal.Create.Call(t.Context(), y.host, temporal.CreateInput{EntryID: e}); !fault.Is(err, fault.SoleOwner) {
		t.Errorf("the ownership of the successor is taken back: %v", err)
	}
	var archived urn.ID
	if err := y.Look(func(v state.View) error {
		for n := audit.SizeAt(v, v.Revision()); archived == ""; n-- {
			if x, _ := audit.EntryAt(v, n); x.Operation == identity.Archive.Name && x.Entity == op.EntityPrincipal {
				archived = x.ID
			}
		}
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	testkit.Do(y.t, y.Admin(), temporal.Create.Call, temporal.CreateInput{EntryID: archived})
	if role, _, rows := y.now("ann"); role != "" || *rows[0].EndReason != tenancy.EndPrincipalRevoked {
		t.Errorf("back, the owner is %s by %+v", role, rows)
	}
	if role, _, _ := y.now("cyd"); role != tenancy.Owner {
		t.Errorf("the successor is %s", role)
	}
	y.add("ann", tenancy.Owner)
	_, _, before := y.now("ann")
	testkit.Do(y.t, y.Admin(), identity.Archive.Call, identity.ArchiveInput{ID: y.users["ann"]})
	if _, _, rows := y.now("ann"); rows[0].UpdatedAt != before[0].UpdatedAt || rows[1].UpdatedAt <= before[0].UpdatedAt || *rows[1].EndReason != tenancy.EndPrincipalRevoked {
		t.Errorf("archived again: %+v", rows)
	}
	y.Verify()
}
