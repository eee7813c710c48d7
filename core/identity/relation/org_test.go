package relation_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	ann     urn.ID = "usr_01890a5d0c1e7000a000000000000004"
	ben     urn.ID = "usr_01890a5d0c1e7000a000000000000005"
	cat     urn.ID = "usr_01890a5d0c1e7000a000000000000006"
	dan     urn.ID = "usr_01890a5d0c1e7000a000000000000007"
	unknown urn.ID = "svc_01890a5d0c1e7000a000000000000099"
)

// company is an organization that Ann owns. Cat is an admin. Ben is a member for an hour, and reads a note through the team.
// Dan is a stranger with another organization.
type company struct {
	*testkit.Solo
	t                        *testing.T
	ann, ben, cat, dan, host op.Runner
	org, evil, scope, note   urn.ID
	team, robot              urn.ID
	benIn, benInTeam         urn.ID
}

func newCompany(t *testing.T) *company {
	t.Helper()
	s := testkit.New(t)
	c := &company{Solo: s, t: t, ann: s.User(ann), ben: s.User(ben), cat: s.User(cat), dan: s.User(dan), host: s.As(s.Host("app"))}
	c.org = testkit.Do(t, c.ann, org.Create.Call, org.CreateInput{OwnsObjects: true}).Org.ID
	c.evil = testkit.Do(t, c.dan, org.Create.Call, org.CreateInput{OwnsObjects: true}).Org.ID
	testkit.Do(t, c.host, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: cat, Role: tenancy.Admin})
	c.benIn = testkit.Do(t, c.host, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: ben, Role: tenancy.Member, ExpiresAt: state.Time(s.Clock.Now().Add(time.Hour).UnixMicro())}).ID
	c.team, c.robot = c.create("team"), c.create("service")
	c.scope = testkit.Do(t, c.ann, tenancy.Create.Call, tenancy.CreateInput{Name: "sales", ParentID: c.org}).ID
	c.note = testkit.Do(t, c.ann, objects.Create.Call, newNote).ID
	testkit.Do(t, c.ann, tenancy.Project.Call, tenancy.ProjectInput{ID: c.scope, ObjectID: c.note})
	testkit.Do(t, c.ann, tenancy.Add.Call, tenancy.AddInput{ID: c.scope, PrincipalID: c.team})
	c.benInTeam = testkit.Do(t, c.cat, relation.Add.Call, relation.AddInput{ParentID: c.team, ChildID: ben}).ID
	c.reads(c.ben, true)
	t.Cleanup(func() {
		c.Verify()
		for _, r := range testkit.Checks(t, c.Admin()) {
			if r.Found > 0 {
				t.Errorf("%s: %v", r.Check, r.Violations)
			}
		}
	})
	return c
}

var newNote = objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}

func (c *company) create(kind string) urn.ID {
	c.t.Helper()
	return testkit.Do(c.t, c.cat, identity.Create.Call, identity.CreateInput{Kind: kind, DisplayName: "Sales", OrgID: c.org}).ID
}

func (c *company) key() apikey.CreateOutput {
	c.t.Helper()
	return testkit.Do(c.t, c.cat, apikey.Create.Call, apikey.CreateInput{PrincipalID: c.robot, Name: "deploy"})
}

func (c *company) reads(as op.Runner, want bool) {
	c.t.Helper()
	if _, err := objects.Get.Call(c.t.Context(), as, objects.GetInput{ID: c.note}); (err == nil) != want {
		c.t.Errorf("reading the note: %v, want success %v", err, want)
	}
}

// undo rolls back the last change of a target that the caller finds in the audit trail.
func undo(t *testing.T, as op.Runner, target urn.ID) {
	t.Helper()
	all := testkit.Do(t, as, audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: target}}).Items
	var last urn.ID
	for _, e := range all {
		if e.Outcome == "ok" && e.Action != "read" {
			last = max(last, e.ID)
		}
	}
	testkit.Do(t, as, temporal.Create.Call, temporal.CreateInput{EntryID: last})
}

func TestWhoCreatesPrincipalsOfOrganizations(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	keyOf := func(as op.Runner, id, org urn.ID) op.Runner {
		return c.As(testkit.Do(t, as, apikey.Create.Call, apikey.CreateInput{PrincipalID: id, Name: "k", OrgID: org}).Token)
	}
	clerk := c.User("clerk")
	testkit.Do(t, c.Admin(), identity.Permit.Call, identity.PermitInput{ID: "clerk", Permission: op.WriteUsers})
	team := identity.CreateInput{Kind: "team", OrgID: c.org}
	for name, row := range map[string]struct {
		as   op.Runner
		in   identity.CreateInput
		code fault.Code
	}{
		"owner":                   {c.ann, team, ""},
		"host":                    {c.host, team, ""},
		"key of the organization": {keyOf(c.cat, cat, c.org), team, ""},
		"that key without org_id": {keyOf(c.cat, cat, c.org), identity.CreateInput{Kind: "team"}, fault.InsufficientScope},
		"key of another one":      {keyOf(c.dan, dan, c.evil), team, fault.NotFound},
		"member":                  {c.ben, team, fault.PermissionDenied},
		"stranger":                {c.dan, team, fault.NotFound},
		"user.write":              {clerk, team, fault.NotFound},
		"without org_id":          {c.ann, identity.CreateInput{Kind: "team"}, fault.PermissionDenied},
		"user":                    {c.ann, identity.CreateInput{Kind: "user", OrgID: c.org}, fault.ValidationFailed},
		"custom ID":               {c.ann, identity.CreateInput{ID: "sales", Kind: "team", OrgID: c.org}, fault.ValidationFailed},
	} {
		t.Run(name, func(t *testing.T) { _ = testkit.Fails(t, row.code, row.as, identity.Create.Call, row.in) })
	}
	testkit.Do(t, c.Admin(), quota.Set.Call, quota.SetInput{ID: c.org, Members: new(int64(8))})
	_ = testkit.Fails(t, fault.QuotaExceeded, c.ann, identity.Create.Call, team)
	_ = testkit.Fails(t, fault.FeatureLevel, testkit.At(t, 10).Admin(), identity.Create.Call, team)
}

func TestWhoSeesTeams(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	if got := testkit.Do(t, c.ben, identity.List.Call, identity.ListInput{OrgID: c.org}).Items; len(got) != 2 || got[0].ID != c.team || got[1].OrgID != c.org {
		t.Errorf("a member lists %+v", got)
	}
	if got := testkit.Do(t, c.ben, relation.Children.Call, relation.NearInput{ID: c.team}).Items; len(got) != 1 || got[0].ID != ben {
		t.Errorf("the members are %+v", got)
	}
	_ = testkit.Fails(t, fault.PermissionDenied, c.ben, identity.Update.Call, identity.UpdateInput{ID: c.team, DisplayName: new("Mine")})
	_ = testkit.Fails(t, fault.PermissionDenied, c.ben, identity.Suspend.Call, identity.LifecycleInput{ID: c.team})
	_ = testkit.Fails(t, fault.PermissionDenied, c.ben, relation.Add.Call, relation.AddInput{ParentID: c.team, ChildID: cat})
	_ = testkit.Fails(t, fault.NotFound, c.dan, identity.List.Call, identity.ListInput{OrgID: c.org})
	_ = testkit.Fails(t, fault.NotFound, c.dan, identity.Get.Call, identity.GetInput{ID: c.team})
	_ = testkit.Fails(t, fault.NotFound, c.dan, relation.Get.Call, relation.GetInput{ID: c.benInTeam})

	// The names that a stranger chooses do not match.
	testkit.Do(t, c.dan, identity.Create.Call, identity.CreateInput{Kind: "team", DisplayName: "Sales", OrgID: c.evil})
	testkit.Do(t, c.dan, org.AddMember.Call, org.AddMemberInput{ID: c.evil, UsrID: ben, Role: tenancy.Admin})
	if got := testkit.Do(t, c.ben, identity.List.Call, identity.ListInput{Kind: "team", Query: "Sales", Accepted: true}).Items; len(got) != 1 || got[0].ID != c.team {
		t.Errorf("the name matches %+v", got)
	}
}

// For a stranger, the principals of an organization do not exist. Its members cannot give them anything outside it.
func TestOnlyTheOrganizationGrants(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	ctx := t.Context()
	second := testkit.Do(t, c.ann, org.Create.Call, org.CreateInput{}).Org.ID
	for as, own := range map[op.Runner][2]urn.ID{c.dan: {dan, c.evil}, c.ann: {ann, second}} {
		scope := testkit.Do(t, as, tenancy.Create.Call, tenancy.CreateInput{Name: "mine"}).ID
		note := testkit.Do(t, as, objects.Create.Call, newNote).ID
		for name, grant := range map[string]func(to urn.ID) (any, error){
			"organization": func(to urn.ID) (any, error) {
				return org.AddMember.Call(ctx, as, org.AddMemberInput{ID: own[1], UsrID: to, Role: tenancy.Member})
			},
			"scope": func(to urn.ID) (any, error) {
				return tenancy.Add.Call(ctx, as, tenancy.AddInput{ID: scope, PrincipalID: to})
			},
			"object": func(to urn.ID) (any, error) {
				return objects.Transfer.Call(ctx, as, objects.TransferInput{ID: note, OwnerID: to})
			},
			"tuple": func(to urn.ID) (any, error) {
				return tuple.Create.Call(ctx, as, viewer(to, note))
			},
			"secret": func(to urn.ID) (any, error) {
				return secrets.Create.Call(ctx, as, newSecret(to))
			},
			"relationship": func(to urn.ID) (any, error) {
				return relation.Add.Call(ctx, as, relation.AddInput{ParentID: own[0], ChildID: to})
			},
		} {
			_, got := grant(c.robot)
			_, missing := grant(unknown)
			if got == nil || own[0] == dan && fmt.Sprint(got) != fmt.Sprint(missing) || own[0] == ann && fmt.Sprint(got) == fmt.Sprint(missing) {
				t.Errorf("%s of %s: %v; for an unknown principal: %v", name, own[0], got, missing)
			}
		}
	}
	testkit.Do(t, c.ann, tuple.Create.Call, viewer(c.robot, c.note))
	_ = testkit.Fails(t, fault.PreconditionFailed, c.Admin(), identity.Permit.Call, identity.PermitInput{ID: c.robot, Permission: op.ReadAudit})
	_ = testkit.Fails(t, fault.PreconditionFailed, c.Admin(), identity.GiveRole.Call, identity.GiveRoleInput{ID: c.robot, Name: "admin"})
}

func TestWhoJoinsTeams(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	group := testkit.Do(t, c.Admin(), identity.Create.Call, identity.CreateInput{Kind: "group"}).ID
	testkit.Do(t, c.host, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: group, Role: tenancy.Member})
	_ = testkit.Fails(t, fault.NotFound, c.cat, relation.Add.Call, relation.AddInput{ParentID: c.team, ChildID: dan})
	testkit.Do(t, c.ann, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: dan, Role: tenancy.Member})
	for _, in := range []relation.AddInput{
		{ParentID: c.team, ChildID: dan}, {ParentID: c.team, ChildID: c.create("group")}, {ParentID: c.team, ChildID: group}, {ParentID: group, ChildID: c.team},
	} {
		_ = testkit.Fails(t, fault.PreconditionFailed, c.Admin(), relation.Add.Call, in)
	}
	for range 101 {
		if r := testkit.Do(t, c.cat, relation.Add.Call, relation.AddInput{ParentID: c.create("team"), ChildID: ann}); !*r.Accepted {
			t.Fatal("the relationship is an offer")
		}
	}
	testkit.Do(t, c.Admin(), relation.Add.Call, relation.AddInput{ParentID: group, ChildID: ann})

	// The role of a team in the organization extends to its members.
	testkit.Do(t, c.ann, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: c.team, Role: tenancy.Admin})
	_ = testkit.Fails(t, fault.DuplicateMembership, c.ann, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: c.team, Role: tenancy.Member})
	testkit.Do(t, c.ben, identity.Create.Call, identity.CreateInput{Kind: "team", OrgID: c.org})
	c.reads(c.ben, true)
}

func TestLeaversAreOutOfTeams(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(c *company){
		"removal": func(c *company) {
			testkit.Do(c.t, c.cat, tenancy.Remove.Call, tenancy.RemoveInput{ID: c.org, PrincipalID: ben})
		},
		"leaving":  func(c *company) { testkit.Do(c.t, c.ben, tenancy.Leave.Call, tenancy.ScopeInput{ID: c.org}) },
		"expiry":   func(c *company) { c.Clock.Advance(2 * time.Hour) },
		"rollback": func(c *company) { undo(c.t, c.ann, c.benIn) },
		"archiving": func(c *company) {
			testkit.Do(c.t, c.Admin(), identity.Archive.Call, identity.ArchiveInput{ID: ben})
			undo(c.t, c.Admin(), ben)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCompany(t)
			testkit.Do(t, c.ann, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: c.team, Role: tenancy.Member})
			testkit.Do(t, c.ann, tuple.Create.Call, viewer(c.team, c.note))
			leave(c)
			c.reads(c.ben, false)
			_ = testkit.Fails(t, fault.NotFound, c.ben, org.Get.Call, org.GetInput{ID: c.org})
			_ = testkit.Fails(t, fault.NotFound, c.ben, identity.Get.Call, identity.GetInput{ID: c.team})
			if note := testkit.Do(t, c.ben, objects.Create.Call, newNote); note.OrgID != "" {
				t.Error("a new object belongs to the organization")
			}
			testkit.Do(t, c.host, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: ben, Role: tenancy.Member})
			c.reads(c.ben, false)
			if r := testkit.Do(t, c.cat, relation.Get.Call, relation.GetInput{ID: c.benInTeam}); r.Lifecycle != identity.Archived {
				t.Errorf("the relationship is %s", r.Lifecycle)
			}
			testkit.Do(t, c.cat, relation.Add.Call, relation.AddInput{ParentID: c.team, ChildID: ben})
			c.reads(c.ben, true)
		})
	}
}

func TestSuspensionsAndRollbacksOfTeams(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	for _, step := range []struct {
		target urn.ID
		change func()
	}{
		{c.benIn, func() { testkit.Do(t, c.cat, org.SuspendMember.Call, org.MembershipInput{ID: c.benIn}) }},
		{c.team, func() { testkit.Do(t, c.cat, identity.Suspend.Call, identity.LifecycleInput{ID: c.team}) }},
		{c.benInTeam, func() { testkit.Do(t, c.cat, relation.Remove.Call, relation.RemoveInput{ID: c.benInTeam}) }},
		{c.benInTeam, func() { testkit.Do(t, c.ben, relation.Remove.Call, relation.RemoveInput{ID: c.benInTeam}) }},
	} {
		step.change()
		c.reads(c.ben, false)
		undo(t, c.ann, step.target)
		c.reads(c.ben, true)
	}
	mistake := c.create("team")
	undo(t, c.ann, mistake)
	if p := testkit.Do(t, c.ann, identity.Get.Call, identity.GetInput{ID: mistake}); p.Lifecycle != identity.Archived {
		t.Errorf("the team is %s", p.Lifecycle)
	}
	undo(t, c.ann, mistake)
	testkit.Do(t, c.ann, tenancy.Add.Call, tenancy.AddInput{ID: c.scope, PrincipalID: mistake})
}

func TestKeysOfServiceAccounts(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	key := c.key()
	robot := c.As(key.Token)
	c.reads(robot, false)
	testkit.Do(t, c.cat, relation.Add.Call, relation.AddInput{ParentID: c.team, ChildID: c.robot})
	c.reads(robot, true)
	for _, k := range []apikey.Key{
		key.Key,
		testkit.Do(t, robot, apikey.Create.Call, apikey.CreateInput{PrincipalID: c.robot, Name: "own"}).Key,
		testkit.Do(t, c.Admin(), apikey.Create.Call, apikey.CreateInput{PrincipalID: c.robot, Name: "root"}).Key,
		testkit.Do(t, c.host, apikey.Create.Call, apikey.CreateInput{PrincipalID: c.robot, Name: "host"}).Key,
	} {
		if k.OrgID != c.org || k.Status != apikey.StatusActive {
			t.Errorf("the key is %+v", k)
		}
	}
	if n := len(testkit.Do(t, c.ann, apikey.List.Call, apikey.ListInput{PrincipalID: c.robot}).Items); n != 4 {
		t.Errorf("the owner lists %d keys", n)
	}
	_ = testkit.Fails(t, fault.NotFound, c.cat, apikey.Create.Call, apikey.CreateInput{PrincipalID: c.robot, Name: "k", OrgID: c.evil})
	_ = testkit.Fails(t, fault.PreconditionFailed, c.cat, apikey.Create.Call, apikey.CreateInput{PrincipalID: c.team, Name: "k"})
	_ = testkit.Fails(t, fault.PermissionDenied, c.ben, apikey.Create.Call, apikey.CreateInput{PrincipalID: c.robot, Name: "k"})
	_ = testkit.Fails(t, fault.NotFound, c.ben, apikey.Rotate.Call, apikey.RotateInput{ID: key.Key.ID})
	_ = testkit.Fails(t, fault.PermissionDenied, c.cat, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "k"})
	_ = testkit.Fails(t, fault.RoleHierarchy, c.cat, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: c.robot, Role: tenancy.Owner})
	_ = testkit.Fails(t, fault.InsufficientScope, robot, identity.Archive.Call, identity.ArchiveInput{ID: c.robot})

	robot = c.As(testkit.Do(t, c.ann, apikey.Rotate.Call, apikey.RotateInput{ID: key.Key.ID}).Token)
	testkit.Do(t, c.Admin(), org.Suspend.Call, org.Input{ID: c.org})
	_ = testkit.Fails(t, fault.APIKeyInvalid, robot, identity.Me.Call, identity.MeInput{})
	testkit.Do(t, c.Admin(), org.Reinstate.Call, org.Input{ID: c.org})
	c.reads(robot, true)

	testkit.Do(t, c.cat, secrets.Create.Call, newSecret(c.robot))
	if offers := testkit.Do(t, robot, offer.List.Call, offer.ListInput{}).Items; len(offers) > 0 {
		t.Errorf("the service account has offers: %+v", offers)
	}
	testkit.Do(t, c.ann, org.AddAuditor.Call, org.AuditorInput{ID: c.org, UsrID: c.robot})
	_ = testkit.Fails(t, fault.PermissionDenied, c.cat, apikey.Create.Call, apikey.CreateInput{PrincipalID: c.robot, Name: "k"})
	_ = testkit.Fails(t, fault.PermissionDenied, c.cat, apikey.Rotate.Call, apikey.RotateInput{ID: key.Key.ID})
	testkit.Do(t, c.ann, apikey.Create.Call, apikey.CreateInput{PrincipalID: c.robot, Name: "k"})

	note := testkit.Do(t, robot, objects.Create.Call, newNote).ID
	testkit.Do(t, c.cat, identity.Archive.Call, identity.ArchiveInput{ID: c.robot, ObjectsTo: ben})
	testkit.Do(t, c.ben, objects.Get.Call, objects.GetInput{ID: note})
	undo(t, c.ann, c.robot)
	testkit.Do(t, robot, objects.Create.Call, newNote)
	testkit.Do(t, c.cat, apikey.Revoke.Call, apikey.RevokeInput{ID: key.Key.ID})
	_ = testkit.Fails(t, fault.APIKeyInvalid, robot, identity.Me.Call, identity.MeInput{})
	entries := testkit.Do(t, c.ann, audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: key.Key.ID}}).Items
	if !slices.ContainsFunc(entries, func(e audit.Entry) bool { return e.Action == "revoke" }) {
		t.Errorf("the owner sees %+v", entries)
	}
}

func newSecret(owner urn.ID) secrets.CreateInput {
	return secrets.CreateInput{Name: "DB_PASSWORD", Value: "correct horse battery", OwnerID: owner}
}

func viewer(subject, object urn.ID) tuple.CreateInput {
	return tuple.CreateInput{KeyInput: tuple.KeyInput{SubjectType: "svc", SubjectID: subject, Relation: "viewer", ObjectType: "obj", ObjectID: object}}
}

func TestLimitOfPrincipalsOfAnOrganization(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	owner := s.User(ann)
	in := identity.CreateInput{Kind: "service", OrgID: testkit.Do(t, owner, org.Create.Call, org.CreateInput{}).Org.ID}
	var last urn.ID
	for range 1000 {
		last = testkit.Do(t, owner, identity.Create.Call, in).ID
	}
	_ = testkit.Fails(t, fault.LimitExceeded, owner, identity.Create.Call, in)
	testkit.Do(t, owner, identity.Archive.Call, identity.ArchiveInput{ID: last})
	testkit.Do(t, owner, identity.Create.Call, in)
}
