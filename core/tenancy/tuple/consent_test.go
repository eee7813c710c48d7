package tuple_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	team   urn.ID = "svc_01890a5d0c1e7000a0000000000000b1"
	nested urn.ID = "svc_01890a5d0c1e7000a0000000000000b2"
)

// company is a whole store in which ann owns an organization, a note in it and a personal memo. Its clock stands still.
type company struct {
	*testkit.Solo
	t               *testing.T
	ann, bea, host  op.Runner
	org, note, memo urn.ID
}

func newCompany(t *testing.T, level uint64) *company {
	t.Helper()
	s := testkit.At(t, level)
	c := &company{Solo: s, t: t, ann: s.User(ann), bea: s.User(bea), host: s.As(s.Host(host))}
	for _, id := range []urn.ID{team, nested} {
		testkit.Do(c.t, c.Admin(), identity.Create.Call, identity.CreateInput{ID: id, Kind: relation.KindGroup})
	}
	c.memo = testkit.Do(c.t, c.ann, objects.Create.Call, objects.CreateInput{Type: "memo", Data: op.JSON(`{}`)}).ID
	c.org = testkit.Do(c.t, c.ann, org.Create.Call, org.CreateInput{OwnsObjects: true}).Org.ID
	c.note = testkit.Do(c.t, c.ann, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	return c
}

func (c *company) give(subject urn.ID, relation string, object urn.ID) tuple.Tuple {
	c.t.Helper()
	return testkit.Do(c.t, c.ann, tuple.Create.Call, tuple.CreateInput{KeyInput: input(subject, relation, object)})
}

func (c *company) add(id urn.ID) urn.ID {
	c.t.Helper()
	return testkit.Do(c.t, c.host, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: id, Role: tenancy.Member}).ID
}

func (c *company) remove(id urn.ID) {
	c.t.Helper()
	testkit.Do(c.t, c.ann, tenancy.RemoveMember.Call, tenancy.RemoveInput{ID: c.org, PrincipalID: id})
}

func (c *company) link(child, group urn.ID) urn.ID {
	c.t.Helper()
	return testkit.Do(c.t, c.Admin(), relation.Add.Call, relation.AddInput{ParentID: group, ChildID: child}).ID
}

func (c *company) unlink(child, group urn.ID) {
	c.t.Helper()
	testkit.Do(c.t, c.Admin(), relation.Remove.Call, relation.RemoveInput{ID: c.link(child, group)})
}

func (c *company) raise() {
	c.t.Helper()
	testkit.Do(c.t, c.Admin(), system.RaiseLevel.Call, system.RaiseLevelInput{Level: 11})
}

// undo rolls back the last change of an entity.
func (c *company) undo(as op.Runner, id urn.ID) {
	c.t.Helper()
	changes := testkit.Do(c.t, c.Admin(), audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: id, Outcome: "ok"}}).Items
	last := changes[0]
	for _, e := range changes {
		if e.Sequence > last.Sequence {
			last = e
		}
	}
	testkit.Do(c.t, as, temporal.Create.Call, temporal.CreateInput{EntryID: last.ID})
}

func (c *company) check(relation string, object urn.ID) bool {
	c.t.Helper()
	return testkit.Do(c.t, c.bea, tuple.Check.Call, tuple.CheckInput{SubjectType: "usr", SubjectID: bea, Relation: &relation, ObjectType: typeOf(object), ObjectID: object}).Allowed
}

// admin reports whether bea is an admin of an object, and fails the test unless all ways to ask agree.
func (c *company) admin(object urn.ID) bool {
	c.t.Helper()
	is := c.check("admin", object)
	_, err := objects.Get.Call(c.t.Context(), c.bea, objects.GetInput{ID: object})
	listed := slices.ContainsFunc(testkit.Do(c.t, c.bea, objects.List.Call, objects.ListInput{}).Items, func(o objects.Object) bool { return o.ID == object })
	made, denied := tuple.Create.Call(c.t.Context(), c.bea, tuple.CreateInput{KeyInput: input(ann, "reviewer", object)})
	if denied == nil {
		testkit.Do(c.t, c.ann, tuple.Delete.Call, tuple.DeleteInput{ID: made.ID})
	}
	if is != (err == nil) || is != listed || is != (denied == nil) {
		c.t.Errorf("checked: %t, get: %v, listed: %t, granting: %v", is, err, listed, denied)
	}
	return is
}

func (c *company) readers(in review.WhoInput) (ids []urn.ID) {
	c.t.Helper()
	in.Limit = 1
	for {
		page := testkit.Do(c.t, c.ann, review.Readers.Call, in)
		for _, r := range page.Items {
			ids = append(ids, r.PrincipalID)
		}
		in.Cursor = string(page.NextCursor)
		if !page.HasMore {
			return ids
		}
	}
}

func TestRelationshipsEndWithTheMembership(t *testing.T) {
	t.Parallel()
	direct := func(c *company) { c.add(bea) }
	byGroups := func(c *company) { c.add(team); c.link(nested, team); c.link(bea, nested) }
	removed := func(c *company) { c.remove(bea) }
	nothing := func(*company) {}
	for _, x := range []struct {
		name          string
		level         uint64
		before, after func(c *company)
		kept          bool
	}{
		{"outsider", 11, nothing, nothing, true},
		{"removed", 11, direct, removed, false},
		{"left", 11, direct, func(c *company) { testkit.Do(c.t, c.bea, tenancy.Leave.Call, tenancy.ScopeInput{ID: c.org}) }, false},
		{"returned", 11, direct, func(c *company) { c.remove(bea); c.add(bea) }, false},
		{"joined later", 11, nothing, direct, true},
		{"joined later and removed", 11, nothing, func(c *company) { c.add(bea); c.remove(bea) }, false},
		{"former member", 11, func(c *company) { c.add(bea); c.remove(bea) }, nothing, true},
		{"former member that returns", 11, func(c *company) { c.add(bea); c.remove(bea) }, direct, true},
		{"rolled back", 11, nothing, func(c *company) { c.undo(c.ann, c.add(bea)) }, false},
		{"other role", 11, nothing, func(c *company) {
			testkit.Do(c.t, c.ann, org.ChangeRole.Call, org.ChangeRoleInput{ID: c.add(bea), NewRole: tenancy.Guest})
		}, true},
		{"expired", 11, func(c *company) {
			until := state.Time(c.Clock.Now().Add(time.Hour).UnixMicro())
			testkit.Do(c.t, c.host, org.AddMember.Call, org.AddMemberInput{ID: c.org, UsrID: bea, Role: tenancy.Member, ExpiresAt: until})
		}, func(c *company) { c.Clock.Advance(time.Hour) }, false},
		{"suspended", 11, nothing, func(c *company) { testkit.Do(c.t, c.ann, org.SuspendMember.Call, org.MembershipInput{ID: c.add(bea)}) }, false},
		{"reinstated", 11, nothing, func(c *company) {
			in := org.MembershipInput{ID: c.add(bea)}
			testkit.Do(c.t, c.ann, org.SuspendMember.Call, in)
			testkit.Do(c.t, c.ann, org.ReinstateMember.Call, in)
		}, true},
		{"member by groups", 11, byGroups, nothing, true},
		{"left the group", 11, byGroups, func(c *company) { c.unlink(bea, nested) }, false},
		{"returned to the group", 11, byGroups, func(c *company) { c.unlink(nested, team); c.link(nested, team) }, false},
		{"group removed", 11, byGroups, func(c *company) { c.remove(team); c.add(team) }, false},
		{"group archived", 11, byGroups, func(c *company) {
			testkit.Do(c.t, c.Admin(), identity.Archive.Call, identity.ArchiveInput{ID: nested})
		}, false},
		{"stays by a group", 11, direct, func(c *company) { byGroups(c); c.remove(bea) }, true},
		{"left another group", 11, nothing, func(c *company) { c.unlink(bea, team); c.add(team) }, true},
		{"departure beyond the stored periods", 11, byGroups, func(c *company) {
			c.unlink(bea, nested)
			c.add(bea)
			for range relation.MaxPeriods {
				c.unlink(bea, nested)
			}
		}, false},
		{"removed at level 10", 10, direct, removed, true},
		{"removed before level 11", 10, direct, func(c *company) { c.remove(bea); c.raise() }, true},
		{"removed at level 11", 10, direct, func(c *company) { c.raise(); c.remove(bea) }, false},
		{"left the group at level 11", 10, byGroups, func(c *company) { c.raise(); c.unlink(bea, nested) }, false},
	} {
		t.Run(x.name, func(t *testing.T) {
			t.Parallel()
			c := newCompany(t, x.level)
			x.before(c)
			c.give(bea, "admin", c.note)
			c.give(bea, "admin", c.memo)
			c.give(bea, "billing", c.org)
			c.admin(c.note) // fills the caches
			x.after(c)
			if c.admin(c.note) != x.kept || c.check("billing", c.org) != x.kept {
				t.Errorf("the relationships should count: %t", x.kept)
			}
			if !c.admin(c.memo) {
				t.Error("the relationship to a personal object has ended")
			}
			if !x.kept && x.name != "suspended" && x.name != "group archived" {
				c.give(bea, "admin", c.note)
				if !c.admin(c.note) {
					t.Error("a new relationship does not count")
				}
			}
		})
	}
}

func TestRollbackDoesNotReturnALeaversRelationship(t *testing.T) {
	t.Parallel()
	c := newCompany(t, 11)
	c.add(bea)
	id := c.give(bea, "admin", c.note).ID
	testkit.Do(c.t, c.ann, tuple.Delete.Call, tuple.DeleteInput{ID: id})
	c.remove(bea)
	c.undo(c.ann, id)
	if c.admin(c.note) {
		t.Error("the relationship is back")
	}
}

func TestOfferedRelationships(t *testing.T) {
	t.Parallel()
	c := newCompany(t, 11)
	offered := func(id urn.ID) bool {
		t.Helper()
		listed := slices.ContainsFunc(testkit.Do(c.t, c.bea, offer.List.Call, offer.ListInput{}).Items, func(o consent.Offer) bool { return o.ID == id && o.OfferedBy != "" })
		for _, x := range testkit.Do(c.t, c.bea, tuple.List.Call, tuple.ListInput{SubjectType: "usr", SubjectID: bea}).Items {
			if x.ID == id && *x.Accepted == listed {
				t.Errorf("accepted and offered are both %t", listed)
			}
		}
		return listed
	}
	first := c.give(bea, "admin", c.memo)
	if *first.Accepted || !offered(first.ID) || !c.admin(c.memo) {
		t.Error("a stranger's relationship must be an offer that gives access")
	}
	_ = testkit.Fails(t, fault.NotFound, c.ann, offer.Accept.Call, offer.Input{ID: first.ID})
	testkit.Do(c.t, c.bea, offer.Decline.Call, offer.Input{ID: first.ID})
	if c.admin(c.memo) {
		t.Error("a declined relationship gives access")
	}
	c.undo(c.ann, first.ID)
	if !offered(first.ID) {
		t.Error("the rollback of a decline must make an offer")
	}
	testkit.Do(c.t, c.bea, offer.Accept.Call, offer.Input{ID: first.ID})
	if offered(first.ID) {
		t.Error("still an offer")
	}
	testkit.Do(c.t, c.ann, tuple.Delete.Call, tuple.DeleteInput{ID: first.ID})
	c.undo(c.ann, first.ID)
	if offered(first.ID) || !c.admin(c.memo) {
		t.Error("the rollback of the giver's deletion must keep the acceptance")
	}
	testkit.Do(c.t, c.bea, tuple.Delete.Call, tuple.DeleteInput{ID: first.ID})
	c.undo(c.ann, first.ID)
	if !offered(first.ID) {
		t.Error("the rollback of the receiver's deletion must make an offer")
	}
	byHost := func(relation string, asOffer bool) urn.ID {
		return testkit.Do(c.t, c.host, tuple.Create.Call, tuple.CreateInput{KeyInput: input(bea, relation, c.note), Offer: asOffer}).ID
	}
	accepted, asked := byHost("viewer", false), byHost("member", true)
	if offered(accepted) || !offered(asked) {
		t.Error("a host makes an offer only if it asks for one")
	}
	_ = testkit.Fails(t, fault.PermissionDenied, c.bea, tuple.Delete.Call, tuple.DeleteInput{ID: accepted})
	testkit.Do(c.t, c.bea, tuple.Delete.Call, tuple.DeleteInput{ID: asked})
	early := c.give(bea, "editor", c.note)
	c.add(bea)
	if *early.Accepted || offered(early.ID) || !*c.give(bea, "admin", c.note).Accepted {
		t.Error("relationships within an organization are accepted with the membership")
	}
	if old := newCompany(t, 10); old.give(bea, "viewer", old.memo).Accepted != nil {
		t.Error("a reply at level 10 has the member accepted")
	}
}

func TestRelationshipsOfGroups(t *testing.T) {
	t.Parallel()
	c := newCompany(t, 10)
	c.link(nested, team)
	way := c.link(bea, nested)
	old := c.give(team, "admin", c.note)
	c.raise()
	if c.admin(c.note) {
		t.Error("a relationship from level 10 counts for members")
	}
	testkit.Do(c.t, c.ann, tuple.Delete.Call, tuple.DeleteInput{ID: old.ID})
	c.Clock.Advance(time.Second)
	since := state.Time(c.Clock.Now().UnixMicro())
	given := c.give(team, "admin", c.note)
	why := testkit.Do(c.t, c.bea, access.Check.Call, access.Question{Action: "read", ObjectID: c.note}).Why
	if !c.admin(c.note) || len(why) != 1 || why[0].TupleID != given.ID || why[0].GroupID != team || why[0].RelationshipID != way {
		t.Errorf("the reasons are %+v", why)
	}
	wantReaders := func(want ...urn.ID) {
		t.Helper()
		for _, in := range []review.WhoInput{{ID: c.note}, {ID: c.note, Since: since}} {
			if got := c.readers(in); !slices.Equal(got, want) {
				t.Errorf("the readers since %d are %v, want %v", in.Since, got, want)
			}
		}
	}
	wantReaders(ann, team)
	c.add(team) // accepts the relationship
	wantReaders(ann, team, nested, bea)

	own := org.MembershipInput{ID: c.add(bea)}
	testkit.Do(c.t, c.ann, org.SuspendMember.Call, own)
	if c.admin(c.note) {
		t.Error("a suspended member has access by a group")
	}
	testkit.Do(c.t, c.ann, org.ReinstateMember.Call, own)
	c.unlink(bea, nested)
	if c.admin(c.note) {
		t.Error("a former member of the group has access")
	}
	c.link(bea, nested)
	c.remove(team)
	if c.admin(c.note) {
		t.Error("the relationship outlasts the membership of the group")
	}
	var allowed []bool
	for _, x := range testkit.Do(c.t, c.Admin(), review.History.Call, review.HistoryInput{PrincipalID: bea, ObjectID: c.note}).Items {
		allowed = append(allowed, x.Allowed)
	}
	if want := []bool{false, true, false, true, false, true, false}; !slices.Equal(slices.Compact(allowed), want) {
		t.Errorf("the history is %v", allowed)
	}
}

// A member of a group whose relationship is offered is listed for its other reasons, without that one.
func TestOfferHidesOnlyTheGroupOfAReader(t *testing.T) {
	t.Parallel()
	c := newCompany(t, 11)
	c.link(bea, team)
	c.give(team, "editor", c.memo)
	testkit.Do(c.t, c.host, tuple.Create.Call, tuple.CreateInput{KeyInput: input(team, "guest", c.memo)}) // grants nothing
	c.give(bea, "viewer", c.memo)
	for _, since := range []state.Time{0, state.Time(c.Clock.Now().UnixMicro())} {
		items := testkit.Do(c.t, c.ann, review.Readers.Call, review.WhoInput{ID: c.memo, Since: since}).Items
		if len(items) != 3 || items[2].PrincipalID != bea || len(items[2].Why) != 1 || items[2].Why[0].GroupID != "" {
			t.Errorf("the readers since %d are %+v", since, items)
		}
	}
}

func TestHasMoreIgnoresObjectOfAnotherOrganization(t *testing.T) {
	t.Parallel()
	c := newCompany(t, 11)
	c.add(host)
	for n := range op.PageScan + 1 {
		c.give(bea, "r_"+strings.Map(func(r rune) rune { return r - '0' + 'a' }, strconv.Itoa(n)), c.memo)
	}
	input := op.JSON(`{"object_type":"obj","object_id":"` + c.memo + `"}`)
	reply, err := c.host.Run(t.Context(), &op.Call{Op: "tuple.list", Input: input, Trace: op.Trace{OrgID: c.org}})
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(reply.Output), `"has_more":false`) {
		t.Errorf("the page is %s", reply.Output)
	}
}
