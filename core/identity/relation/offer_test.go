package relation_test

import (
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// club is a group that Dan administers, in an organization that owns the objects of its members. Dan can see Ben.
type club struct {
	*testkit.Solo
	t                       *testing.T
	ben, dan                op.Runner
	group, org, scope, note urn.ID
}

func newClub(t *testing.T, s *testkit.Solo) *club {
	t.Helper()
	c := &club{Solo: s, t: t, ben: s.User(ben), dan: s.User(dan)}
	c.group = c.newGroup()
	testkit.Do(t, s.Admin(), relation.Add.Call, relation.AddInput{ParentID: c.group, ChildID: dan, Label: relation.Administers})
	c.scope = testkit.Do(t, c.dan, tenancy.Create.Call, tenancy.CreateInput{Name: "contacts"}).ID
	testkit.Do(t, c.dan, tenancy.Add.Call, tenancy.AddInput{ID: c.scope, PrincipalID: ben})
	c.org = testkit.Do(t, c.dan, org.Create.Call, org.CreateInput{OwnsObjects: true}).Org.ID
	testkit.Do(t, s.As(s.Host("app")), org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: c.group, Role: tenancy.Member})
	c.note = testkit.Do(t, c.dan, objects.Create.Call, newNote).ID
	testkit.Do(t, c.dan, tenancy.Project.Call, tenancy.ProjectInput{ID: c.org, ObjectID: c.note})
	return c
}

func (c *club) newGroup() urn.ID {
	return testkit.Do(c.t, c.Admin(), identity.Create.Call, identity.CreateInput{Kind: "group"}).ID
}

func (c *club) add(as op.Runner) relation.Relationship {
	c.t.Helper()
	return testkit.Do(c.t, as, relation.Add.Call, relation.AddInput{ParentID: c.group, ChildID: ben})
}

// expect checks that Ben has the access of the group, and that it selects the organization of new objects only once accepted.
func (c *club) expect(id urn.ID, accepted bool) {
	c.t.Helper()
	testkit.Do(c.t, c.ben, objects.Get.Call, objects.GetInput{ID: c.note})
	listed := false
	for _, o := range testkit.Do(c.t, c.ben, offer.List.Call, offer.ListInput{}).Items {
		listed = listed || o.ID == id && o.OfferedBy != "" && o.TargetID == c.group
	}
	shown := *testkit.Do(c.t, c.ben, relation.Get.Call, relation.GetInput{ID: id}).Accepted
	if inOrg := testkit.Do(c.t, c.ben, objects.Create.Call, newNote).OrgID == c.org; shown != accepted || inOrg != accepted || listed == accepted {
		c.t.Errorf("want accepted %v: shown %v, object in the organization %v, listed %v", accepted, shown, inOrg, listed)
	}
}

func TestOfferedRelationships(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	id := c.add(c.dan).ID
	c.expect(id, false)
	if got := testkit.Do(t, c.ben, identity.List.Call, identity.ListInput{Kind: "group", Accepted: true}).Items; len(got) > 0 {
		t.Errorf("names match %+v", got)
	}
	testkit.Do(t, c.ben, offer.Decline.Call, offer.Input{ID: id})
	_ = testkit.Fails(t, fault.NotFound, c.ben, objects.Get.Call, objects.GetInput{ID: c.note})
	c.add(c.dan)
	_ = testkit.Fails(t, fault.NotFound, c.dan, offer.Accept.Call, offer.Input{ID: id})
	testkit.Do(t, c.ben, offer.Accept.Call, offer.Input{ID: id})
	c.add(c.dan)
	c.expect(id, true)

	testkit.Do(t, c.dan, relation.Remove.Call, relation.RemoveInput{ID: id})
	undo(t, c.dan, id)
	c.expect(id, true)
	testkit.Do(t, c.ben, relation.Remove.Call, relation.RemoveInput{ID: id})
	undo(t, c.Admin(), id)
	c.expect(id, false)
	c.add(c.Admin())
	c.expect(id, true)

	testkit.Do(t, c.dan, relation.Remove.Call, relation.RemoveInput{ID: id})
	testkit.Do(t, c.Admin(), relation.Add.Call, relation.AddInput{ParentID: c.group, ChildID: ben, Offer: true})
	c.expect(id, false)
	c.Verify()
}

func TestRelationshipsBeforeOffers(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.At(t, 10))
	r := c.add(c.dan)
	if r.Accepted != nil || r.OfferedBy != "" {
		t.Errorf("the relationship is %+v", r)
	}
	_ = testkit.Fails(t, fault.PermissionDenied, c.ben, relation.Remove.Call, relation.RemoveInput{ID: r.ID})
}

// The rules of an offered group restrict only the access by it, and no rule keeps a member from leaving.
func TestRulesOfOfferedGroups(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	own := objects.GetInput{ID: testkit.Do(t, c.ben, objects.Create.Call, newNote).ID}
	rule := testkit.Do(t, c.Admin(), rules.Create.Call, rules.CreateInput{Name: "no", Type: "access", Effect: rules.Deny, Conditions: op.JSON(`{"action":["read","revoke"]}`)})
	testkit.Do(t, c.Admin(), rules.Bind.Call, rules.BindInput{ID: rule.ID, TargetType: rules.TargetPrincipal, TargetID: string(c.group)})
	id := c.add(c.dan).ID
	testkit.Do(t, c.ben, objects.Get.Call, own)
	_ = testkit.Fails(t, fault.NotFound, c.ben, objects.Get.Call, objects.GetInput{ID: c.note})
	testkit.Do(t, c.ben, offer.Accept.Call, offer.Input{ID: id})
	_ = testkit.Fails(t, fault.PermissionDenied, c.ben, objects.Get.Call, own)
	testkit.Do(t, c.ben, relation.Remove.Call, relation.RemoveInput{ID: id})
	testkit.Do(t, c.ben, objects.Get.Call, own)
}

func TestLimitsOfOfferedRelationships(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	offered := c.add(c.dan).ID
	for i := range 100 {
		testkit.Do(t, c.Admin(), relation.Add.Call, relation.AddInput{ParentID: c.newGroup(), ChildID: ben})
		r := testkit.Do(t, c.dan, relation.Add.Call, relation.AddInput{ParentID: dan, ChildID: ben, Label: strconv.Itoa(i)})
		testkit.Do(t, c.dan, relation.Remove.Call, relation.RemoveInput{ID: r.ID})
	}
	c.expect(offered, false)
	testkit.Do(t, c.Admin(), relation.Add.Call, relation.AddInput{ParentID: c.newGroup(), ChildID: ben, Offer: true})
	_ = testkit.Fails(t, fault.LimitExceeded, c.ben, offer.Accept.Call, offer.Input{ID: offered})
	_ = testkit.Fails(t, fault.LimitExceeded, c.dan, relation.Add.Call, relation.AddInput{ParentID: dan, ChildID: ben, Label: "more"})
	testkit.Do(t, c.dan, relation.Add.Call, relation.AddInput{ParentID: dan, ChildID: ben, Label: "0"})
}

func TestOffersToAGroupDoNotRevealItsMembers(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	c.User(cat)
	group := c.newGroup()
	testkit.Do(t, c.Admin(), relation.Add.Call, relation.AddInput{ParentID: group, ChildID: cat})
	testkit.Do(t, c.dan, tenancy.Add.Call, tenancy.AddInput{ID: c.scope, PrincipalID: group})
	testkit.Do(t, c.dan, relation.Add.Call, relation.AddInput{ParentID: dan, ChildID: group, Label: "watches"})
	_ = testkit.Fails(t, fault.NotFound, c.dan, identity.Get.Call, identity.GetInput{ID: cat})
	if got := testkit.Do(t, c.dan, relation.Children.Call, relation.NearInput{ID: group}).Items; len(got) > 0 {
		t.Errorf("a stranger lists %+v", got)
	}
}
