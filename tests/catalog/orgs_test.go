package catalog_test

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	ann urn.ID = "usr_01890a5d0c1e7000a000000000000004"
	ben urn.ID = "usr_01890a5d0c1e7000a000000000000005"
	cat urn.ID = "usr_01890a5d0c1e7000a000000000000006"
)

// inOrg sends the header Weir-Org with each call.
type inOrg struct {
	op.Runner
	org urn.ID
}

func (r inOrg) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.Trace.OrgID = r.org
	return r.Runner.Run(ctx, &c)
}

// tenants are two organizations: Ann owns both, Ben is a member of the first and Cat of the second.
type tenants struct {
	*testkit.Solo
	t              *testing.T
	ann, ben, cat  op.Runner
	first, second  urn.ID
	benIn, catIn   urn.ID // memberships
	firstScope     urn.ID // a scope below the first organization
	firstScopeBens urn.ID // the membership of Ben there
}

func newTenants(t *testing.T) *tenants {
	t.Helper()
	s := testkit.New(t)
	x := &tenants{Solo: s, t: t, ann: s.User(ann), ben: s.User(ben), cat: s.User(cat)}
	for _, o := range []struct {
		org, membership *urn.ID
		member          urn.ID
	}{{&x.first, &x.benIn, ben}, {&x.second, &x.catIn, cat}} {
		*o.org = testkit.Do(t, x.ann, org.Create.Call, org.CreateInput{OwnsObjects: true}).Org.ID
		*o.membership = testkit.Do(t, x.ann, org.AddMember.Call, org.AddMemberInput{ID: *o.org, UsrID: o.member, Role: tenancy.Editor}).ID
	}
	testkit.Do(t, x.ben, offer.Accept.Call, offer.Input{ID: x.benIn})
	testkit.Do(t, x.cat, offer.Accept.Call, offer.Input{ID: x.catIn})
	x.firstScope = testkit.Do(t, x.ann, tenancy.Create.Call, tenancy.CreateInput{Name: "team", ParentID: x.first}).ID
	x.firstScopeBens = testkit.Do(t, x.ann, tenancy.Add.Call, tenancy.AddInput{ID: x.firstScope, PrincipalID: ben, Role: tenancy.Editor}).ID
	return x
}

// complies fails the test if a compliance check finds a violation.
func (x *tenants) complies() {
	x.t.Helper()
	for _, r := range testkit.Checks(x.t, x.Admin()) {
		if r.Found > 0 {
			x.t.Errorf("%s: %v", r.Check, r.Violations)
		}
	}
}

var newNote = objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}

// A new object belongs to the organization that the key, the header or the only membership names.
func TestOrganizationOfNewObjects(t *testing.T) {
	x := newTenants(t)
	dan := x.User("usr_01890a5d0c1e7000a000000000000007")
	key := testkit.Do(t, x.ann, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "first", OrgID: x.first}).Token
	for _, row := range []struct {
		name string
		as   op.Runner
		want urn.ID
		code fault.Code
	}{
		{"only membership", x.ben, x.first, ""},
		{"only membership, header none", inOrg{x.ben, op.Personal}, "", ""},
		{"two memberships", x.ann, "", ""},
		{"two memberships, header", inOrg{x.ann, x.second}, x.second, ""},
		{"no membership", dan, "", ""},
		{"header of another organization", inOrg{x.ben, x.second}, "", fault.NotFound},
		{"header of an unknown organization", inOrg{x.ben, "org_01890a5d0c1e7000a000000000000009"}, "", fault.NotFound},
		{"key", x.As(key), x.first, ""},
		{"key and the same header", inOrg{x.As(key), x.first}, x.first, ""},
		{"key and another header", inOrg{x.As(key), x.second}, "", fault.MalformedRequest},
		{"key and header none", inOrg{x.As(key), op.Personal}, "", fault.MalformedRequest},
	} {
		t.Run(row.name, func(t *testing.T) {
			if row.code != "" {
				_ = testkit.Fails(t, row.code, row.as, objects.Create.Call, newNote)
				_ = testkit.Fails(t, row.code, row.as, objects.List.Call, objects.ListInput{})
				return
			}
			if o := testkit.Do(t, row.as, objects.Create.Call, newNote); o.OrgID != row.want {
				t.Errorf("created in %q, want %q", o.OrgID, row.want)
			}
			in := newNote
			in.OrgID = x.second
			if row.want != x.second {
				_ = testkit.Fails(t, fault.ValidationFailed, row.as, objects.Create.Call, in)
			} else if o := testkit.Do(t, row.as, objects.Create.Call, in); o.OrgID != x.second {
				t.Errorf("created in %q, want %q", o.OrgID, x.second)
			}
		})
	}
}

// Without owns_objects, only calls that name the organization create objects in it.
func TestOrganizationThatOwnsNoObjects(t *testing.T) {
	s := testkit.New(t)
	owner := s.User(ann)
	o := testkit.Do(t, owner, org.Create.Call, org.CreateInput{}).Org
	create := func(as op.Runner) urn.ID { return testkit.Do(t, as, objects.Create.Call, newNote).OrgID }
	if got := create(owner); got != "" {
		t.Errorf("created in %q, want none", got)
	}
	if got := create(inOrg{owner, o.ID}); got != o.ID {
		t.Errorf("created in %q, want %q", got, o.ID)
	}
	yes := true
	testkit.Do(t, owner, org.Update.Call, org.UpdateInput{ID: o.ID, OwnsObjects: &yes})
	if got := create(owner); got != o.ID {
		t.Errorf("after the update: created in %q, want %q", got, o.ID)
	}
}

// A cluster can require an organization for each object.
func TestRequiredOrganization(t *testing.T) {
	x := newTenants(t)
	yes := true
	testkit.Do(t, x.Admin(), system.Configure.Call, system.ConfigureInput{RequireOrg: &yes})
	_ = testkit.Fails(t, fault.TenantContextMissing, x.ann, objects.Create.Call, newNote)
	_ = testkit.Fails(t, fault.TenantContextMissing, inOrg{x.ann, op.Personal}, objects.Create.Call, newNote)
	testkit.Do(t, x.ben, objects.Create.Call, newNote)
	testkit.Do(t, inOrg{x.ann, x.second}, objects.Create.Call, newNote)
}

// Lists contain the objects of the organization that the call names, or all with their
// organization.
func TestListsOfOneOrganization(t *testing.T) {
	x := newTenants(t)
	want := map[urn.ID]urn.ID{}
	for _, in := range []urn.ID{x.first, x.second, op.Personal} {
		want[in] = testkit.Do(t, inOrg{x.ann, in}, objects.Create.Call, newNote).ID
	}
	for _, in := range []urn.ID{x.first, x.second, op.Personal} {
		page := testkit.Do(t, inOrg{x.ann, in}, objects.List.Call, objects.ListInput{})
		if len(page.Items) != 1 || page.Items[0].ID != want[in] {
			t.Errorf("in %s: %+v, want only %s", in, page.Items, want[in])
		}
		if n := testkit.Do(t, inOrg{x.ann, in}, objects.Count.Call, objects.CountInput{}); n.Count != 1 {
			t.Errorf("in %s: %d objects, want 1", in, n.Count)
		}
	}
	for _, order := range []string{"created_at", "-created_at", "type", "-type"} {
		if page := testkit.Do(t, x.ann, objects.List.Call, objects.ListInput{Order: order}); len(page.Items) != len(want) {
			t.Errorf("order %s: %d objects, want %d", order, len(page.Items), len(want))
		}
	}
}

// A member that leaves loses the objects with the same command.
func TestMembersThatLeaveLoseTheirObjects(t *testing.T) {
	x := newTenants(t)
	o := testkit.Do(t, x.ben, objects.Create.Call, newNote)
	testkit.Do(t, x.ben, tenancy.Project.Call, tenancy.ProjectInput{ID: x.firstScope, ObjectID: o.ID, Level: "write"})
	testkit.Do(t, x.ben, objects.Get.Call, objects.GetInput{ID: o.ID})
	testkit.Do(t, x.ann, org.SuspendMember.Call, org.MembershipInput{ID: x.benIn})
	x.complies()
	testkit.Do(t, x.ann, org.Remove.Call, org.MembershipInput{ID: x.benIn})
	x.complies()
	_ = testkit.Fails(t, fault.NotFound, x.ben, objects.Get.Call, objects.GetInput{ID: o.ID})
	_ = testkit.Fails(t, fault.NotFound, x.ben, objects.Update.Call, objects.UpdateInput{ID: o.ID, Data: op.JSON(`{}`)})
	_ = testkit.Fails(t, fault.NotFound, x.ben, objects.Delete.Call, objects.DeleteInput{ID: o.ID})
	if page := testkit.Do(t, x.ben, objects.List.Call, objects.ListInput{}); len(page.Items) != 0 {
		t.Errorf("a former member lists %+v", page.Items)
	}
}

// Objects of a suspended organization do not exist for anyone, objects of a frozen one can be read.
func TestObjectsFollowTheStateOfTheirOrganization(t *testing.T) {
	x := newTenants(t)
	o := testkit.Do(t, x.ben, objects.Create.Call, newNote)
	get, update := objects.GetInput{ID: o.ID}, objects.UpdateInput{ID: o.ID, Data: op.JSON(`{"a":1}`)}

	testkit.Do(t, x.ann, org.Freeze.Call, org.Input{ID: x.first})
	x.complies()
	testkit.Do(t, x.ben, objects.Get.Call, get)
	_ = testkit.Fails(t, fault.ScopeFrozen, x.ben, objects.Update.Call, update)
	_ = testkit.Fails(t, fault.ScopeFrozen, x.ben, objects.Delete.Call, objects.DeleteInput{ID: o.ID})
	_ = testkit.Fails(t, fault.ScopeFrozen, x.ben, objects.Create.Call, newNote)
	_ = testkit.Fails(t, fault.ScopeFrozen, x.Admin(), objects.Transfer.Call, objects.TransferInput{ID: o.ID, OwnerID: ann})
	testkit.Do(t, x.ann, org.Unfreeze.Call, org.Input{ID: x.first})
	testkit.Do(t, x.ben, objects.Update.Call, update)

	testkit.Do(t, x.Admin(), org.Suspend.Call, org.Input{ID: x.first})
	x.complies()
	_ = testkit.Fails(t, fault.NotFound, x.ben, objects.Get.Call, get)
	_ = testkit.Fails(t, fault.NotFound, x.ben, objects.Update.Call, update)
	_ = testkit.Fails(t, fault.OrgNotActive, x.ben, objects.Create.Call, newNote)
	if page := testkit.Do(t, x.ben, objects.List.Call, objects.ListInput{}); len(page.Items) != 0 {
		t.Errorf("a suspended organization lists %+v", page.Items)
	}
	testkit.Do(t, x.Admin(), org.Reinstate.Call, org.Input{ID: x.first})
	testkit.Do(t, x.ben, objects.Get.Call, get)

	testkit.Do(t, x.ann, org.Revoke.Call, org.Input{ID: x.first})
	x.complies()
	_ = testkit.Fails(t, fault.NotFound, x.ben, objects.Get.Call, get)
}

// An object of an organization can only be shared within it.
func TestSharesStayInTheOrganization(t *testing.T) {
	x := newTenants(t)
	o := testkit.Do(t, inOrg{x.ann, x.first}, objects.Create.Call, newNote)
	plain := testkit.Do(t, x.ann, tenancy.Create.Call, tenancy.CreateInput{Name: "plain"}).ID
	for _, scope := range []urn.ID{x.second, plain} {
		_ = testkit.Fails(t, fault.OrgMismatch, x.ann, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: o.ID})
	}
	for _, scope := range []urn.ID{x.first, x.firstScope} {
		testkit.Do(t, x.ann, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: o.ID})
	}
	personal := testkit.Do(t, inOrg{x.ann, op.Personal}, objects.Create.Call, newNote)
	testkit.Do(t, x.ann, tenancy.Project.Call, tenancy.ProjectInput{ID: x.second, ObjectID: personal.ID})
}

// A key of one organization neither reaches other things of its principal nor creates keys that do.
func TestKeyOfAnOrganization(t *testing.T) {
	x := newTenants(t)
	created := testkit.Do(t, x.ann, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "first", OrgID: x.first})
	if created.Key.OrgID != x.first {
		t.Errorf("the key is restricted to %q, want %q", created.Key.OrgID, x.first)
	}
	key := x.As(created.Token)
	other := testkit.Do(t, inOrg{x.ann, x.second}, objects.Create.Call, newNote)
	_ = testkit.Fails(t, fault.NotFound, key, objects.Get.Call, objects.GetInput{ID: other.ID})
	_ = testkit.Fails(t, fault.NotFound, key, tenancy.Get.Call, tenancy.ScopeInput{ID: x.second})
	testkit.Do(t, key, tenancy.Get.Call, tenancy.ScopeInput{ID: x.firstScope})
	if next := testkit.Do(t, key, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "next"}); next.Key.OrgID != x.first {
		t.Errorf("a key that it creates is restricted to %q, want %q", next.Key.OrgID, x.first)
	}
	_ = testkit.Fails(t, fault.InsufficientScope, key, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "next", OrgID: x.second})
	_ = testkit.Fails(t, fault.NotFound, x.ben, apikey.Create.Call, apikey.CreateInput{PrincipalID: ben, Name: "next", OrgID: x.second})
	free := testkit.Do(t, x.ann, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "free"})
	_ = testkit.Fails(t, fault.NotFound, key, apikey.Rotate.Call, apikey.RotateInput{ID: free.Key.ID})
}

// Below the feature level, commands cannot name an organization.
func TestOrganizationsNeedTheirLevel(t *testing.T) {
	s := testkit.At(t, feature.OrgObjects.Level()-1)
	owner := s.User(ann)
	_ = testkit.Fails(t, fault.FeatureLevel, owner, org.Create.Call, org.CreateInput{OwnsObjects: true})
	o := testkit.Do(t, owner, org.Create.Call, org.CreateInput{}).Org
	_ = testkit.Fails(t, fault.FeatureLevel, inOrg{owner, o.ID}, objects.Create.Call, newNote)
	_ = testkit.Fails(t, fault.FeatureLevel, owner, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "k", OrgID: o.ID})
	if made := testkit.Do(t, owner, objects.Create.Call, newNote); made.OrgID != "" {
		t.Errorf("created in %s, want none", made.OrgID)
	}
}

// A key of an organization stays restricted if its principal is an administrator or acts for a user.
func TestPrivilegedKeyOfAnOrganization(t *testing.T) {
	x := newTenants(t)
	for _, p := range []op.Permission{op.Administer, op.ActAsHost} {
		testkit.Do(t, x.Admin(), identity.Permit.Call, identity.PermitInput{ID: ben, Permission: p})
	}
	token := testkit.Do(t, x.ben, apikey.Create.Call, apikey.CreateInput{PrincipalID: ben, Name: "first", OrgID: x.first}).Token
	key, forAnn := x.As(token), x.For(token, ann)
	other := testkit.Do(t, inOrg{x.ann, x.second}, objects.Create.Call, newNote)
	_ = testkit.Fails(t, fault.NotFound, forAnn, objects.Get.Call, objects.GetInput{ID: other.ID})
	_ = testkit.Fails(t, fault.NotFound, x.For(token, cat), objects.List.Call, objects.ListInput{})
	_ = testkit.Fails(t, fault.NotFound, key, identity.Get.Call, identity.GetInput{ID: cat})
	_ = testkit.Fails(t, fault.InsufficientScope, key, identity.Permit.Call, identity.PermitInput{ID: cat, Permission: op.Administer})
	_ = testkit.Fails(t, fault.InsufficientScope, key, identity.Update.Call, identity.UpdateInput{ID: ben, DisplayName: new("Ben")})
	_ = testkit.Fails(t, fault.InsufficientScope, key, org.Create.Call, org.CreateInput{})
	_ = testkit.Fails(t, fault.PermissionDenied, key, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "next"})
	testkit.Do(t, key, apikey.Create.Call, apikey.CreateInput{PrincipalID: ben, Name: "next"})
	scope := testkit.Do(t, forAnn, tenancy.Create.Call, tenancy.CreateInput{Name: "below"})
	testkit.Do(t, forAnn, tenancy.Get.Call, tenancy.ScopeInput{ID: scope.ID})
}

// Links and relationships of outsiders follow the state of the object's organization, and are part of
// its audit trail.
func TestGrantsToOutsiders(t *testing.T) {
	x := newTenants(t)
	o := testkit.Do(t, x.ben, objects.Create.Call, newNote)
	grant := func(to urn.ID) tuple.CreateInput {
		return tuple.CreateInput{KeyInput: tuple.KeyInput{SubjectType: "usr", SubjectID: to, Relation: "admin", ObjectType: "obj", ObjectID: o.ID}}
	}
	link := share.CreateInput{ObjectType: "obj", ObjectID: o.ID, Relation: "viewer", ExpiresIn: 3600}
	granted := testkit.Do(t, x.ben, tuple.Create.Call, grant(cat))
	ofOwner := share.VerifyInput{Token: testkit.Do(t, x.ben, share.Create.Call, link).Token}
	ofOutsider := share.VerifyInput{Token: testkit.Do(t, x.cat, share.Create.Call, link).Token}
	trail := testkit.Do(t, inOrg{x.ben, x.first}, audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: o.ID}}).Items
	if !slices.ContainsFunc(trail, func(e audit.Entry) bool { return e.TargetID == granted.ID }) {
		t.Errorf("the trail of the organization lacks the relationship: %+v", trail)
	}

	testkit.Do(t, x.Admin(), org.Suspend.Call, org.Input{ID: x.first})
	x.complies()
	_ = testkit.Fails(t, fault.ShareRevoked, x.cat, share.Verify.Call, ofOutsider)
	_ = testkit.Fails(t, fault.NotFound, x.cat, tuple.Create.Call, grant(ann))
	_ = testkit.Fails(t, fault.OrgNotActive, x.Admin(), tuple.Create.Call, grant(ann))
	testkit.Do(t, x.Admin(), org.Reinstate.Call, org.Input{ID: x.first})

	testkit.Do(t, x.ann, org.Freeze.Call, org.Input{ID: x.first})
	x.complies()
	testkit.Do(t, x.cat, share.Verify.Call, ofOwner)
	_ = testkit.Fails(t, fault.ScopeFrozen, x.cat, tuple.Create.Call, grant(ann))
	_ = testkit.Fails(t, fault.ScopeFrozen, x.cat, share.Create.Call, link)
	testkit.Do(t, x.ben, tuple.Delete.Call, tuple.DeleteInput{ID: granted.ID})
}

// Archiving hands over the objects of a member by a group, and omits the objects of revoked organizations.
func TestArchiveOfAMemberByAGroup(t *testing.T) {
	x := newTenants(t)
	const group = "svc_01890a5d0c1e7000a000000000000008"
	testkit.Do(t, x.Admin(), identity.Create.Call, identity.CreateInput{ID: group, Kind: "group"})
	testkit.Do(t, x.Admin(), relation.Add.Call, relation.AddInput{ParentID: group, ChildID: cat})
	testkit.Do(t, x.ann, org.AddMember.Call, org.AddMemberInput{ID: x.first, UsrID: group, Role: tenancy.Editor})
	o := testkit.Do(t, inOrg{x.cat, x.first}, objects.Create.Call, newNote)
	testkit.Do(t, inOrg{x.cat, x.second}, objects.Create.Call, newNote)
	testkit.Do(t, x.ann, org.Revoke.Call, org.Input{ID: x.second})
	testkit.Do(t, x.Admin(), identity.Archive.Call, identity.ArchiveInput{ID: cat, ObjectsTo: ben})
	testkit.Do(t, x.ben, objects.Get.Call, objects.GetInput{ID: o.ID})
}

// Steps of one object reach personal objects and the objects of each organization.
func TestTransferAcrossOrganizations(t *testing.T) {
	x := newTenants(t)
	var want, got []org.ObjectOutcome
	for _, in := range []urn.ID{op.Personal, op.Personal, x.first, x.second, x.second} {
		want = append(want, org.ObjectOutcome{ObjectID: testkit.Do(t, inOrg{x.ann, in}, objects.Create.Call, newNote).ID, Changed: in != x.second})
	}
	in := org.TransferObjectsInput{PreviousOwnerID: ann, OwnerID: ben, Steps: org.Steps{Limit: 1}}
	for range len(want) + 1 {
		page := testkit.Do(t, x.ann, org.TransferObjects.Call, in)
		got, in.Cursor = append(got, page.Items...), string(page.NextCursor)
	}
	if !slices.EqualFunc(got, want, func(a, b org.ObjectOutcome) bool { return a.ObjectID == b.ObjectID && a.Changed == b.Changed }) {
		t.Errorf("got %v, want %v", got, want)
	}
	_ = testkit.Fails(t, fault.NotFound, x.ben, org.TransferObjects.Call, org.TransferObjectsInput{PreviousOwnerID: ben, OwnerID: cat, OrgID: x.second})
}

// An adopted object keeps its past in the organization, and a rollback does not take it out again.
func TestPastOfAnAdoptedObject(t *testing.T) {
	x := newTenants(t)
	o := testkit.Do(t, x.ann, objects.Create.Call, newNote)
	inside, entries := inOrg{x.ann, x.first}, audit.EntriesInput{Filter: audit.Filter{TargetID: o.ID}}
	before := strconv.FormatUint(testkit.Do(t, x.ann, audit.Entries.Call, entries).Items[0].Revision, 10)
	for _, want := range []bool{true, false} {
		if got := testkit.Do(t, inside, org.Adopt.Call, org.AdoptInput{ID: x.first, ObjectIDs: []urn.ID{o.ID}}).Items[0]; got.Changed != want {
			t.Errorf("got %+v, want changed: %t", got, want)
		}
	}
	reply, err := inside.Run(t.Context(), &op.Call{Op: access.Check.Name, At: before, Input: op.JSON(`{"action":"read","object_id":"` + o.ID + `"}`)})
	if err != nil || !strings.Contains(string(reply.Output), `"allowed":true`) {
		t.Errorf("access before the adoption: %+v, %v", reply, err)
	}
	testkit.Do(t, inside, objects.Update.Call, objects.UpdateInput{ID: o.ID, Data: op.JSON(`{"a":1}`)})
	testkit.Do(t, inside, temporal.Create.Call, temporal.CreateInput{Target: string(o.ID), At: before})
	entries.Action = "rollback"
	if e := testkit.Do(t, inside, audit.Entries.Call, entries).Items; len(e) != 1 || member(t, e[0].Metadata, "org_id") != string(x.first) {
		t.Errorf("entries of the rollback: %+v", e)
	}
}

// A rollback of an actor's changes in one organization leaves all other changes in effect.
func TestRollbackInOneOrganization(t *testing.T) {
	x := newTenants(t)
	x.Clock.Advance(time.Minute)
	since := state.Time(x.Clock.Now().UnixMicro())
	inside := inOrg{x.ann, x.first}
	testkit.Do(t, inside, objects.Create.Call, newNote)
	kept := testkit.Do(t, inOrg{x.ann, x.second}, objects.Create.Call, newNote)
	key := x.As(testkit.Do(t, x.ann, apikey.Create.Call, apikey.CreateInput{PrincipalID: ann, Name: "kept"}).Token)
	testkit.Do(t, inside, temporal.Create.Call, temporal.CreateInput{ActorID: ann, Since: since})
	if left := testkit.Do(t, key, objects.List.Call, objects.ListInput{}).Items; len(left) != 1 || left[0].ID != kept.ID {
		t.Errorf("got %+v, want only %s", left, kept.ID)
	}
}
