package access_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit/stage"
)

const (
	kim   urn.ID = "usr_01890a5d0c1e7000a0000000000000a1"
	leo   urn.ID = "usr_01890a5d0c1e7000a0000000000000a2"
	boss  urn.ID = "usr_01890a5d0c1e7000a0000000000000a3"
	sales urn.ID = "svc_01890a5d0c1e7000a0000000000000a4"
	north urn.ID = "svc_01890a5d0c1e7000a0000000000000a5"
)

// grouped is a store in which boss shares a note with a scope. kim is in the group north, which is in
// the group sales.
type grouped struct {
	*shared
	inNorth urn.ID
}

func groupsAt(t *testing.T, level uint64) *grouped {
	t.Helper()
	s := &grouped{shared: &shared{Stage: stage.New(t), t: t}}
	s.Principal("root", op.Permissions()...)
	s.Principal("alice")
	s.Change(func(tx *op.Tx) {
		if _, f := system.Initialize(tx, "01890a5d0c1e4000a000000000000000", level); f != nil {
			t.Fatal(f)
		}
	})
	for _, id := range []urn.ID{kim, leo, boss} {
		s.Principal(id)
	}
	for _, id := range []urn.ID{sales, north} {
		must(s.shared, "root", identity.Create.Call, identity.CreateInput{ID: id, Kind: "team"})
	}
	s.relate(sales, north)
	s.inNorth = s.relate(north, kim)
	s.scope = must(s.shared, boss, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	s.note = must(s.shared, boss, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	must(s.shared, boss, tenancy.Project.Call, tenancy.ProjectInput{ID: s.scope, ObjectID: s.note, Level: "admin"})
	return s
}

func (s *grouped) relate(parent, child urn.ID) urn.ID {
	return must(s.shared, "root", relation.Add.Call, relation.AddInput{ParentID: parent, ChildID: child}).ID
}

func (s *grouped) addAs(scope, member urn.ID, role tenancy.Role) (tenancy.Membership, fault.Code) {
	return ask(s.shared, boss, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: member, Role: role})
}

func (s *grouped) level(id, object urn.ID) op.Level {
	return must(s.shared, "root", access.Check.Call, access.Question{PrincipalID: id, Action: "read", ObjectID: object}).Level
}

// Members of a group have its role, and lose it in the command that ends one of the steps to it.
func TestAccessByGroup(t *testing.T) {
	s := groupsAt(t, system.Level)
	m, code := s.addAs(s.scope, sales, tenancy.Editor)
	if code != "" || !m.Extends {
		t.Fatalf("%q %+v", code, m)
	}
	if _, code := ask(s.shared, kim, objects.Update.Call, objects.UpdateInput{ID: s.note, Data: op.JSON(`{"n":1}`)}); code != "" {
		t.Errorf("kim updates the note: %q", code)
	}
	if _, code := ask(s.shared, leo, objects.Get.Call, objects.GetInput{ID: s.note}); code != fault.NotFound {
		t.Errorf("leo reads the note: %q", code)
	}
	why := must(s.shared, kim, access.Explain.Call, access.Question{Action: "read", ObjectID: s.note}).Why
	if len(why) != 1 || why[0].GroupID != sales || why[0].RelationshipID != s.inNorth || why[0].MembershipID != m.ID || why[0].ProjectionID == "" {
		t.Errorf("the reasons are %+v", why)
	}
	for name, ways := range map[string][2]func(){
		"the relationship is removed": {
			func() { must(s.shared, "root", relation.Remove.Call, relation.RemoveInput{ID: s.inNorth}) },
			func() { s.relate(north, kim) },
		},
		"the group between is suspended": {func() { s.SetLifecycle(north, identity.Suspended) }, func() { s.SetLifecycle(north, identity.Active) }},
		"the group of the role is removed": {
			func() {
				must(s.shared, boss, tenancy.Remove.Call, tenancy.RemoveInput{ID: s.scope, PrincipalID: sales})
			},
			func() { s.addAs(s.scope, sales, tenancy.Editor) },
		},
	} {
		ways[0]()
		if s.level(kim, s.note) != op.None {
			t.Errorf("kim keeps access although %s", name)
		}
		ways[1]()
		if s.level(kim, s.note) != op.Write {
			t.Errorf("kim does not regain access after %s", name)
		}
	}
}

// Every question about members includes those by groups.
func TestMembersByGroup(t *testing.T) {
	s := groupsAt(t, system.Level)
	must(s.shared, "root", system.Configure.Call, system.ConfigureInput{TrustAllUsers: new(true)})
	m, _ := s.addAs(s.scope, sales, tenancy.Viewer)
	if _, code := s.addAs(s.scope, kim, tenancy.Guest); code != "" {
		t.Fatal(code)
	}
	is := must(s.shared, boss, tenancy.IsMember.Call, tenancy.StandingInput{ID: s.scope, PrincipalID: kim})
	if len(is.Memberships) != 2 || is.Memberships[1].GroupID != sales || is.Memberships[1].PrincipalID != kim || is.Memberships[1].ID != m.ID {
		t.Errorf("is_member gives %+v", is)
	}
	if page := must(s.shared, kim, tenancy.List.Call, tenancy.ListInput{}); len(page.Items) != 1 {
		t.Errorf("kim lists the scopes %+v", page.Items)
	}
	for _, limit := range []int{1, 2, 50} {
		var of, expanded []urn.ID
		in := tenancy.OfPrincipalInput{ID: kim, Paging: op.Paging{Limit: limit}}
		for more := true; more; {
			page := must(s.shared, kim, tenancy.OfPrincipal.Call, in)
			for _, m := range page.Items {
				of = append(of, m.GroupID)
			}
			in.Cursor, more = string(page.NextCursor), page.HasMore
		}
		if !slices.Equal(of, []urn.ID{"", sales}) {
			t.Errorf("of_principal by %d gives the groups %v", limit, of)
		}
		list := tenancy.MembersInput{ID: s.scope, Expand: true, Paging: op.Paging{Limit: limit}}
		for more := true; more; {
			page := must(s.shared, boss, tenancy.Members.Call, list)
			for _, m := range page.Items {
				expanded = append(expanded, m.PrincipalID, m.GroupID)
			}
			list.Cursor, more = string(page.NextCursor), page.HasMore
		}
		if want := []urn.ID{boss, "", sales, "", north, sales, kim, sales, kim, ""}; !slices.Equal(expanded, want) && !slices.Equal(expanded, []urn.ID{boss, "", sales, "", kim, sales, north, sales, kim, ""}) {
			t.Errorf("members by %d are %v", limit, expanded)
		}
	}
	if page := must(s.shared, boss, tenancy.Members.Call, tenancy.MembersInput{ID: s.scope}); len(page.Items) != 3 {
		t.Errorf("without expand: %+v", page.Items)
	}
	gone := must(s.shared, boss, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: s.scope, PrincipalID: kim})
	if !slices.Equal(gone.StillBy, []urn.ID{sales}) {
		t.Errorf("after the removal kim is still a member by %v", gone.StillBy)
	}
	if s.level(kim, s.note) != op.Read {
		t.Error("the removal of kim's own membership ended the membership of the group")
	}
}

// Groups can have every role but owner. Adding to a group with memberships is recorded as a change
// of memberships.
func TestGroupRoles(t *testing.T) {
	s := groupsAt(t, system.Level)
	if _, code := s.addAs(s.scope, sales, tenancy.Owner); code != fault.InvalidRole {
		t.Errorf("a group as owner: %q", code)
	}
	s.relate(sales, leo)
	if got := s.Records[0].Action; got != "create" {
		t.Errorf("recorded as %s", got)
	}
	if _, code := s.addAs(s.scope, sales, tenancy.Admin); code != "" {
		t.Fatal(code)
	}
	s.relate(north, boss)
	if got := s.Records[0].Action; got != "membership_change" {
		t.Errorf("recorded as %s", got)
	}
	if _, code := ask(s.shared, leo, tenancy.Add.Call, tenancy.AddInput{ID: s.scope, PrincipalID: "alice"}); code != "" {
		t.Errorf("an admin by a group adds a member: %q", code)
	}
}

// A rule that is bound to a group applies to its members.
func TestRuleOfGroup(t *testing.T) {
	s := groupsAt(t, system.Level)
	for _, member := range []urn.ID{kim, leo} {
		if _, code := s.addAs(s.scope, member, tenancy.Editor); code != "" {
			t.Fatal(code)
		}
	}
	rule := must(s.shared, "root", rules.Create.Call, rules.CreateInput{Name: "r", Type: "access", Effect: rules.Deny, Conditions: op.JSON(`{"action":"update"}`)})
	must(s.shared, "root", rules.Bind.Call, rules.BindInput{ID: rule.ID, TargetType: rules.TargetPrincipal, TargetID: string(sales)})
	for id, want := range map[urn.ID]fault.Code{kim: fault.PermissionDenied, leo: ""} {
		if _, code := ask(s.shared, id, objects.Update.Call, objects.UpdateInput{ID: s.note, Data: op.JSON(`{}`)}); code != want {
			t.Errorf("%s updates: %q, want %q", id, code, want)
		}
	}
}

// Memberships from before the feature level give access to the group alone until it is added again.
func TestGroupsOfEarlierLevels(t *testing.T) {
	s := groupsAt(t, 6)
	company := must(s.shared, boss, org.Create.Call, org.CreateInput{}).Org.ID
	for _, scope := range []urn.ID{s.scope, company} {
		if m, code := s.addAs(scope, sales, tenancy.Viewer); code != "" || m.Extends {
			t.Fatalf("%q %+v", code, m)
		}
	}
	must(s.shared, boss, tenancy.Project.Call, tenancy.ProjectInput{ID: company, ObjectID: s.note})
	expect := func(when string, want op.Level) {
		t.Helper()
		if got := s.level(kim, s.note); got != want || s.level(sales, s.note) != op.Read {
			t.Errorf("%s kim has %s on the note, want %s", when, got, want)
		}
	}
	expect("before the upgrade", op.None)
	must(s.shared, "root", system.RaiseLevel.Call, system.RaiseLevelInput{Level: 7})
	expect("after the upgrade", op.None)
	for _, scope := range []urn.ID{s.scope, company} {
		if m, code := s.addAs(scope, sales, tenancy.Viewer); code != "" || !m.Extends {
			t.Fatalf("%q %+v", code, m)
		}
		expect("after adding the group again", op.Read)
		if _, code := ask(s.shared, boss, tenancy.Remove.Call, tenancy.RemoveInput{ID: scope, PrincipalID: sales}); code != "" {
			t.Fatal(code)
		}
		if got := s.level(kim, s.note); got != op.None {
			t.Errorf("after removing the group kim has %s", got)
		}
	}
}

// Below an organization, the membership of a group counts while the group belongs to the
// organization, and the membership of a principal while it belongs to it, directly or by a group.
func TestGroupsInOrganization(t *testing.T) {
	s := groupsAt(t, system.Level)
	company := must(s.shared, boss, org.Create.Call, org.CreateInput{}).Org.ID
	team := must(s.shared, boss, tenancy.Create.Call, tenancy.CreateInput{Name: "team", ParentID: company}).ID
	must(s.shared, boss, tenancy.Project.Call, tenancy.ProjectInput{ID: team, ObjectID: s.note, Level: "admin"})
	for _, member := range []urn.ID{sales, kim} {
		if _, code := s.addAs(team, member, tenancy.Editor); code != fault.PreconditionFailed {
			t.Errorf("%s joins the team before the organization: %q", member, code)
		}
	}
	if _, code := s.addAs(company, sales, tenancy.Guest); code != "" {
		t.Fatal(code)
	}
	if _, code := s.addAs(team, kim, tenancy.Viewer); code != "" {
		t.Fatalf("kim is a member by a group and can't join the team: %q", code)
	}
	expect := func(when string, want op.Level) {
		t.Helper()
		if got := s.level(kim, s.note); got != want {
			t.Errorf("%s kim has %s on the note, want %s", when, got, want)
		}
	}
	expect("as a viewer of the team", op.Read)
	must(s.shared, "root", relation.Remove.Call, relation.RemoveInput{ID: s.inNorth})
	expect("outside of the group", op.None)
	s.relate(north, kim)
	expect("back in the group", op.None)
	if _, code := s.addAs(team, sales, tenancy.Editor); code != "" {
		t.Fatal(code)
	}
	expect("with the group in the team", op.Write)
	must(s.shared, boss, tenancy.Remove.Call, tenancy.RemoveInput{ID: company, PrincipalID: sales})
	expect("after the group left the organization", op.None)
}
