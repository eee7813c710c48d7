package temporal_test

import (
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// orgStore is an organization of ann that a host manages.
type orgStore struct {
	*testStore
	ann, bea, host op.Runner
	org            urn.ID
}

const (
	annID urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"
	beaID urn.ID = "usr_01890a5d0c1e7000a0000000000000a2"
)

func setUpOrg(t *testing.T) *orgStore {
	t.Helper()
	p := setUp(t)
	c := &orgStore{testStore: p, ann: p.User(annID), bea: p.User(beaID), host: p.As(p.Host("shop"))}
	c.org = c.found(c.ann, "club")
	return c
}

func (c *orgStore) found(as op.Runner, slug string) urn.ID {
	name := "Club"
	return testkit.Do(c.t, as, org.Create.Call, org.CreateInput{Name: &name, Slug: &slug}).Org.ID
}

func (c *orgStore) shown() org.Org {
	return testkit.Do(c.t, c.host, org.Get.Call, org.GetInput{ID: c.org})
}

func (c *orgStore) rename() {
	testkit.Do(c.t, c.ann, org.Update.Call, org.UpdateInput{ID: c.org, Name: op.Put("Pub"), Slug: op.Put("pub")})
}

func (c *orgStore) suspend() {
	testkit.Do(c.t, c.host, org.Suspend.Call, org.Input{ID: c.org})
}
func (c *orgStore) freeze() { testkit.Do(c.t, c.ann, org.Freeze.Call, org.Input{ID: c.org}) }
func (c *orgStore) unfreeze() {
	testkit.Do(c.t, c.ann, org.Unfreeze.Call, org.Input{ID: c.org})
}
func (c *orgStore) revoke() { testkit.Do(c.t, c.ann, org.Revoke.Call, org.Input{ID: c.org}) }
func (c *orgStore) archive() {
	testkit.Do(c.t, c.ann, tenancy.Archive.Call, tenancy.ScopeInput{ID: c.org})
}

// TestOrgsAreTakenBackByTheirOwnRules verifies that rollbacks in organizations follow the rules of
// the corresponding operations.
func TestOrgsAreTakenBackByTheirOwnRules(t *testing.T) {
	byHost := func(c *orgStore) op.Runner { return c.host }
	is := func(status string, frozen bool, name, slug string) func(org.Org) bool {
		return func(o org.Org) bool {
			return o.Status == status && o.Frozen == frozen && o.Name != nil && *o.Name == name && o.Slug != nil && *o.Slug == slug
		}
	}
	for _, row := range []struct {
		name    string
		act     func(*orgStore)
		against func(*orgStore)
		as      func(*orgStore) op.Runner
		in      temporal.CreateInput
		want    fault.Code
		ends    func(org.Org) bool
	}{
		{name: "update", act: (*orgStore).rename, ends: is("active", false, "Club", "club")},
		{name: "update, by the host", act: (*orgStore).rename, as: byHost, ends: is("active", false, "Club", "club")},
		{name: "update, suspended since", act: (*orgStore).rename, against: (*orgStore).suspend, in: overwrite, want: fault.RollbackDenied, ends: is("suspended", false, "Pub", "pub")},
		{name: "update, suspended since, by the host", act: (*orgStore).rename, against: (*orgStore).suspend, as: byHost, in: overwrite, ends: is("active", false, "Club", "club")},
		{name: "update, its slug given away since", act: (*orgStore).rename, against: func(c *orgStore) { c.found(c.bea, "club") }, want: fault.OrgSlugConflict, ends: is("active", false, "Pub", "pub")},
		{name: "update, revoked since", act: (*orgStore).rename, against: (*orgStore).revoke, in: overwrite, want: fault.RollbackConflict, ends: is("revoked", false, "Pub", "pub")},
		{name: "suspend, by the owner", act: (*orgStore).suspend, want: fault.RollbackDenied, ends: is("suspended", false, "Club", "club")},
		{name: "suspend, by the host", act: (*orgStore).suspend, as: byHost, ends: is("active", false, "Club", "club")},
		{name: "suspend, revoked since", act: (*orgStore).suspend, against: (*orgStore).revoke, in: overwrite, as: byHost, want: fault.RollbackConflict, ends: is("revoked", false, "Club", "club")},
		{name: "freeze", act: (*orgStore).freeze, ends: is("active", false, "Club", "club")},
		{name: "freeze, suspended since, by the owner", act: (*orgStore).freeze, against: (*orgStore).suspend, in: overwrite, want: fault.RollbackDenied, ends: is("suspended", true, "Club", "club")},
		{name: "unfreeze", act: func(c *orgStore) { c.freeze(); c.unfreeze() }, ends: is("active", true, "Club", "club")},
		{name: "revoke", act: (*orgStore).revoke, want: fault.RollbackFailed, ends: is("revoked", false, "Club", "club")},
		{name: "revoke as the scope", act: (*orgStore).archive, want: fault.RollbackConflict, ends: is("revoked", false, "Club", "club")},
		{name: "create", act: func(c *orgStore) { c.org = c.found(c.ann, "pub") }, ends: is("revoked", false, "Club", "pub")},
		{name: "create, with a scope below since", act: func(c *orgStore) { c.org = c.found(c.ann, "pub") }, against: func(c *orgStore) {
			testkit.Do(c.t, c.ann, tenancy.Create.Call, tenancy.CreateInput{Name: "x", ParentID: c.org})
		}, want: fault.RollbackConflict, ends: is("active", false, "Club", "pub")},
	} {
		t.Run(row.name, func(t *testing.T) {
			c := setUpOrg(t)
			entries := c.left(func() { row.act(c) })
			if row.against != nil {
				row.against(c)
			}
			as := c.ann
			if row.as != nil {
				as = row.as(c)
			}
			in := row.in
			in.EntryID = (&teamStore{testStore: c.testStore}).about(entries)
			before := c.shown()
			out, got := try(c.testStore, as, in)
			if got != row.want {
				t.Fatalf("%q, want %q (%+v)", got, row.want, out)
			}
			after := c.shown()
			if !row.ends(after) {
				t.Errorf("it ended as %+v", after)
			}
			if got != "" && after.Version != before.Version {
				t.Errorf("it was refused, and changed %+v into %+v", before, after)
			}
			c.Verify()
		})
	}
}

// The texts of a frozen organization can't be rolled back, except together with the freeze.
func TestFrozenOrgsKeepTheirWords(t *testing.T) {
	c := setUpOrg(t)
	renamed := c.one(func() {
		testkit.Do(c.t, c.ann, org.Update.Call, org.UpdateInput{ID: c.org, Name: op.Put("Pub")})
	})
	froze := c.one(c.freeze)
	c.undo(c.ann, froze)
	c.freeze()
	if _, got := try(c.testStore, c.ann, temporal.CreateInput{EntryID: renamed}); got != fault.RollbackConflict {
		t.Errorf("it was frozen since: %q", got)
	}
	out, got := try(c.testStore, c.ann, temporal.CreateInput{EntryID: renamed, Mode: temporal.Overwrite})
	if o := c.shown(); got != "" || o.Frozen || *o.Name != "Club" {
		t.Errorf("to before both: %q %+v %+v", got, out, o)
	}
	c.freeze()
	var frozen uint64
	c.look(func(v state.View) { frozen = v.Revision() })
	c.unfreeze()
	c.rename()
	c.freeze()
	if _, got := try(c.testStore, c.ann, temporal.CreateInput{Entity: op.EntityScope, Target: string(c.org), At: strconv.FormatUint(frozen, 10)}); got != fault.ScopeFrozen {
		t.Errorf("from frozen to frozen: %q", got)
	}
}

// Rolling back the creation of an organization has the same effect as org.revoke: members can see
// who ended it, and its slug is released.
func TestOrgCreationTakenBack(t *testing.T) {
	c := setUpOrg(t)
	var made org.Created
	entries := c.left(func() {
		slug := "pub"
		made = testkit.Do(c.t, c.ann, org.Create.Call, org.CreateInput{Slug: &slug})
	})
	c.undo(c.host, (&teamStore{testStore: c.testStore}).about(entries))
	m := testkit.Do(c.t, c.ann, org.GetMembership.Call, org.MembershipInput{ID: made.OwnerMembership.ID})
	if m.Status != "revoked" || *m.EndReason != tenancy.EndOrgRevoked || *m.RemovedBy != "shop" {
		t.Errorf("%+v", m)
	}
	c.found(c.bea, "pub")
}

// Sharing with an organization again requires the right to accept shares there.
func TestSharingWithAnOrgAgain(t *testing.T) {
	for name, row := range map[string]struct {
		against func(*orgStore)
		want    fault.Code
	}{
		"active": {func(*orgStore) {}, ""}, "frozen": {(*orgStore).freeze, fault.ScopeFrozen}, "suspended": {(*orgStore).suspend, fault.OrgNotActive}, "revoked": {(*orgStore).revoke, fault.RollbackConflict},
	} {
		t.Run(name, func(t *testing.T) {
			c := setUpOrg(t)
			note := testkit.Do(c.t, c.ann, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
			testkit.Do(c.t, c.ann, tenancy.Project.Call, tenancy.ProjectInput{ID: c.org, ObjectID: note})
			entry := c.one(func() {
				testkit.Do(c.t, c.ann, tenancy.Unproject.Call, tenancy.UnprojectInput{ID: c.org, ObjectID: note})
			})
			row.against(c)
			if _, got := try(c.testStore, c.ann, temporal.CreateInput{EntryID: entry}); got != row.want {
				t.Errorf("%q, want %q", got, row.want)
			}
		})
	}
}

// A cascading rollback of the creation first removes the members that were added since, and then
// revokes the organization.
func TestOrgCreationTakenBackWithAllOfIt(t *testing.T) {
	c := setUpOrg(t)
	entries := c.left(func() { c.org = c.found(c.ann, "pub") })
	entry := (&teamStore{testStore: c.testStore}).about(entries)
	if _, got := try(c.testStore, c.ann, temporal.CreateInput{EntryID: entry, Cascade: true}); got != "" {
		t.Fatalf("%q", got)
	}
	if o := c.shown(); o.Status != "revoked" {
		t.Errorf("%+v", o)
	}
	// With another member, the rollback is rejected until that membership is rolled back.
	entries = c.left(func() { c.org = c.found(c.ann, "inn") })
	entry = (&teamStore{testStore: c.testStore}).about(entries)
	added := c.one(func() {
		testkit.Do(c.t, c.ann, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: beaID, Role: tenancy.Member})
	})
	if _, got := try(c.testStore, c.ann, temporal.CreateInput{EntryID: entry}); got != "rollback-conflict" {
		t.Errorf("with a member: %q", got)
	}
	c.undo(c.ann, added)
	c.undo(c.ann, entry)
	if o := c.shown(); o.Status != "revoked" {
		t.Errorf("%+v", o)
	}
}
