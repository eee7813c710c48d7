package notify

import (
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/notifications/rule"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const samID = "usr_01890a5d0c1e7000a0000000000000b1"

func (w *world) offer(id urn.ID) {
	testkit.Do(w.t, w.alice, tenancy.Add.Call, tenancy.AddInput{ID: w.scope, PrincipalID: id, Role: tenancy.Viewer})
}

func only(id urn.ID) rule.Recipients { return rule.Recipients{Principals: []urn.ID{id}} }

func TestRulesOfStrangersNotifyNoPrincipal(t *testing.T) {
	w := newWorld(t)
	sam, root := w.person(samID), testkit.Do(w.t, w.Admin(), identity.Me.Call, identity.MeInput{}).ID
	group := testkit.Do(w.t, w.Admin(), identity.Create.Call, identity.CreateInput{ID: "crew", Kind: "group"}).ID
	member := w.person("member")
	testkit.Do(w.t, w.Admin(), relation.Add.Call, relation.AddInput{ParentID: group, ChildID: member.id})
	w.offer(sam.id)
	w.offer(group)
	_ = testkit.Fails(w.t, fault.ValidationFailed, w.alice, rule.Create.Call, rule.CreateInput{EventTypes: []string{"*"}, ScopeID: w.scope, Recipients: only(member.id)})
	w.rule(rule.CreateInput{Recipients: rule.Recipients{Principals: []urn.ID{sam.id, root}, Roles: []tenancy.Role{tenancy.Viewer}}})
	w.notify(1)
	w.equal([]int{len(w.inbox(sam)), len(w.inbox(member)), len(w.inbox(w.Admin())), len(w.inbox(w.bob))}, []int{0, 0, 0, 1})
}

func TestOwnRulesIgnoreOffers(t *testing.T) {
	w := newWorld(t)
	sam := w.person(samID)
	for _, p := range []person{sam, w.bob} {
		testkit.Do(w.t, p, rule.Create.Call, rule.CreateInput{EventTypes: []string{"custom.*", "object.*", "membership.*", "scope.*", "projection.*", "secret.*", "secret_ref.*", "principal.*", "principal_relationship.*"}, Recipients: only(p.id)})
	}
	w.offer(sam.id)
	secret := testkit.Do(w.t, w.alice, secrets.Create.Call, secrets.CreateInput{Name: "db", Value: "v"})
	testkit.Do(w.t, w.alice, secrets.Grant.Call, secrets.GrantInput{Input: secrets.Input{ID: secret.ID}, HolderID: sam.id})
	testkit.Do(w.t, w.alice, secrets.Create.Call, secrets.CreateInput{Name: "given", Value: "v", OwnerID: sam.id})
	testkit.Do(w.t, w.alice, relation.Add.Call, relation.AddInput{ParentID: w.alice.id, ChildID: sam.id})
	note := w.note(true)
	w.update(note)
	testkit.Do(w.t, w.alice, objects.Delete.Call, objects.DeleteInput{ID: note})
	w.notify(1)
	w.equal([]bool{len(w.inbox(sam)) > 0, len(w.inbox(w.bob)) >= 4}, []bool{false, true})

	count := func(f events.Filter) int {
		return len(testkit.Do(w.t, sam, events.List.Call, events.ListInput{Filter: f}).Items)
	}
	w.equal([]int{count(events.Filter{Type: "custom.*"}), count(events.Filter{Type: "custom.*", ScopeID: w.scope}), count(events.Filter{Type: "object.updated"})}, []int{0, 1, 1})

	testkit.Do(w.t, sam, rule.Create.Call, rule.CreateInput{EventTypes: []string{"custom.*"}, ScopeID: w.scope, Recipients: only(sam.id)})
	w.notify(1)
	w.equal(len(w.inbox(sam)), 1)
}

func TestRuleOfFormerMemberStops(t *testing.T) {
	w := newWorld(t)
	sam := w.person(samID)
	id := testkit.Do(w.t, w.bob, org.Create.Call, org.CreateInput{}).Org.ID
	m := testkit.Do(w.t, w.bob, org.AddMember.Call, org.AddMemberInput{ID: id, UsrID: sam.id, Role: tenancy.Admin})
	r := testkit.Do(w.t, sam, rule.Create.Call, rule.CreateInput{EventTypes: []string{"custom.*"}, ScopeID: id, Recipients: only(w.bob.id)})
	notified := func(want int) {
		t.Helper()
		testkit.Do(w.t, w.bob, events.Emit.Call, events.EmitInput{Type: "custom.paid", ScopeID: id, Data: op.JSON(`{}`)})
		w.process()
		w.equal(len(w.inbox(w.bob)), want)
	}
	notified(1)
	testkit.Do(w.t, w.bob, org.Remove.Call, org.MembershipInput{ID: m.ID})
	notified(1)
	testkit.Do(w.t, w.bob, rule.Transfer.Call, rule.TransferInput{GetInput: rule.GetInput{ID: r.ID}})
	notified(2)
}
