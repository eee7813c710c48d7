package relation_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/guard"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestUnknownRelationshipIsNotFound(t *testing.T) {
	t.Parallel()
	f := newFamily(t)

	testkit.Refused(t, fault.NotFound, f.As("root"), "relationship.get", `{"id":"rel_01890a5d0c1e7000a0000000000000ff"}`)
}

func TestOnlyAdministratorsOfTheParentAndTheChildRemoveARelationship(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	id := c.add(c.Admin()).ID
	member := c.User(cat)

	c.Refused(fault.NotFound, member, "relationship.remove", `{"id":%q}`, id)

	c.Call(c.Admin(), "relationship.add", relation.AddInput{ParentID: c.group, ChildID: cat})
	if _, err := relation.Remove.Call(t.Context(), member, relation.RemoveInput{ID: id}); err == nil {
		t.Error("a member has removed another member, want a refusal")
	}
	c.expect(id, true)
}

func TestRulesApplyToRestoredRelationships(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	id := c.add(c.dan).ID
	back := guard.Back(relation.EntityRelationship, id, c.Published())
	c.Call(c.dan, "relationship.remove", `{"id":%q}`, id)

	deny := rules.CreateInput{Name: "no", Type: "access", Effect: rules.Deny, Conditions: op.JSON(`{"action":"create"}`)}
	rule := testkit.Do(t, c.Admin(), rules.Create.Call, deny).ID
	c.Call(c.Admin(), "rule.bind", rules.BindInput{ID: rule, TargetType: rules.TargetPrincipal, TargetID: string(dan)})

	testkit.EqualText(t, c.Refused(fault.RollbackDenied, c.dan, "rollback.create", back)["denied_by"], rule)
}

func TestRollbackOfAnUnchangedRelationshipIsSkipped(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	id := c.add(c.dan).ID
	back := guard.Back(relation.EntityRelationship, id, c.Published())
	c.Call(c.dan, "relationship.remove", `{"id":%q}`, id)
	c.add(c.dan)

	guard.Unchanged(t, c.dan, back)
}

func TestAdministratorAcceptsNoOfferBeyondTheLimit(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	c.add(c.dan)
	for range 100 {
		c.Call(c.Admin(), "relationship.add", relation.AddInput{ParentID: c.newGroup(), ChildID: ben})
	}

	c.Refused(fault.LimitExceeded, c.Admin(), "relationship.add", relation.AddInput{ParentID: c.group, ChildID: ben})
}

func TestOnlyOpenOffersCanBeDeclined(t *testing.T) {
	t.Parallel()
	c := newClub(t, testkit.New(t))
	decline := func(id urn.ID) { c.Refused(fault.NotFound, c.ben, "offer.decline", offer.Input{ID: id}) }

	decline("rel_01890a5d0c1e7000a0000000000000ff")

	id := c.add(c.dan).ID
	c.Call(c.dan, "relationship.remove", `{"id":%q}`, id)
	decline(id)

	c.add(c.Admin())
	decline(id)
	c.expect(id, true)
}

func TestAccessSearchStopsAtTooManyEdges(t *testing.T) {
	t.Parallel()
	m := newGroupsModel(t, map[urn.ID]string{"ann": "user", "near": "user", "top": "user"})
	add := func(parent urn.ID, label string) {
		stage.Must(m.Stage, "root", relation.Add.Call, relation.AddInput{ParentID: parent, ChildID: "ann", Label: label})
	}
	reachesTop := func() (found bool) {
		m.Look(func(v state.View) { found = relation.HasAncestor(v, "ann", "top") })
		return found
	}

	add("top", "z")
	testkit.EqualText(t, reachesTop(), true)

	for i := range 2000 {
		add("near", fmt.Sprint("a", i))
	}
	testkit.EqualText(t, reachesTop(), false)
}

func TestMemberSearchStopsWithItsCaller(t *testing.T) {
	t.Parallel()
	m := newGroupsModel(t, map[urn.ID]string{
		"all": "group", "inner": "group", "ann": "user", "bob": "user", "zoe": "user",
	})
	for child, parent := range map[urn.ID]urn.ID{"inner": "all", "zoe": "all", "ann": "inner", "bob": "inner"} {
		stage.Must(m.Stage, "root", relation.Add.Call, relation.AddInput{ParentID: parent, ChildID: child})
	}

	m.Look(func(v state.View) {
		testkit.EqualText(t, membersOf(v, "all", 1), []urn.ID{"ann", "bob", "inner", "zoe"})
	})
}

func TestListOmitsRemovedRelationshipsAndOtherLabels(t *testing.T) {
	t.Parallel()
	f := newFamily(t)
	stage.Must(f.Stage, "root", relation.Remove.Call, relation.RemoveInput{ID: f.relate("sam", "bob", "advised_by")})

	for _, in := range []relation.ListInput{{ID: "sam"}, {ID: "alice", Label: "unknown"}} {
		if got := stage.Must(f.Stage, "root", relation.List.Call, in).Items; len(got) > 0 {
			t.Errorf("the list %+v has %+v, want nothing", in, got)
		}
	}
}

// Earlier releases stored labels as they were entered.
func TestListSelectsALabelInAllItsSpellings(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	s.User("alice")

	for child, label := range map[urn.ID]string{"bob": " friend", "carl": "friend", "sam": "rival"} {
		s.User(child)
		in := relation.AddInput{ParentID: "alice", ChildID: child, Label: label}
		testkit.ExpectCode(t, "add "+label, guard.Apply(t, s, s.Root, "relationship.add", in), "")
	}

	var labels []string
	page := testkit.Do(t, s.Admin(), relation.List.Call, relation.ListInput{ID: "alice", Label: "friend"})
	for _, r := range page.Items {
		labels = append(labels, r.Label)
	}
	testkit.EqualText(t, labels, []string{" friend", "friend"})
}
