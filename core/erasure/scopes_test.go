package erasure_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/erasure"
)

const (
	erasureOf        = `{"subject_id":%q,"reason":"r"}`
	dryRunOf         = `{"subject_id":%q,"reason":"r","dry_run":true}`
	erasureWithHeir  = `{"subject_id":%q,"reason":"r","successors":[{"org_id":%q,"usr_id":%q}]}`
	membershipInside = `{"id":%q,"principal_id":%q,"role":%q}`
)

// join adds a member to a scope, which accepts the offer.
func (w *world) join(owner, member op.Runner, scope, principal, role string) {
	w.t.Helper()
	w.do(member, "offer.accept", `{"id":%q}`, w.id(owner, "scope.add_member", membershipInside, scope, principal, role))
}

func (w *world) expectScope(scope, name, status string) {
	w.t.Helper()
	s := w.do(w.Admin(), "scope.get", `{"id":%q}`, scope)
	testkit.EqualText(w.t, []any{s["name"], s["status"]}, []any{name, status})
}

func TestPrivateScopesAreErased(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	ann, asAnn := w.user()
	top := w.id(asSam, "scope.create", `{"name":"$","description":"$","metadata":{"a":"$"}}`)
	w.do(asSam, "scope.update", `{"id":%q,"name":"second $"}`, top)
	below := w.id(asSam, "scope.create", `{"name":"$","parent_id":%q}`, top)
	w.do(asSam, "setting.set", `{"id":%q,"key":"theme","value":"$"}`, below)
	rule := w.id(asSam, "rule.create", `{"name":"$","rule_type":"access","effect":"deny","scope_id":%q,"conditions":{"action":"purge","object_type":"$"}}`, top)
	w.do(asSam, "rule.bind", `{"id":%q,"target_type":"scope","target_id":%q}`, rule, top)
	w.do(asSam, "scope.freeze", `{"id":%q}`, below)

	// Ann was a member of both, and has left an object in each.
	env := w.do(asSam, "environment.create", `{"name":"$","description":"$"}`)
	home := env["scope_id"].(string)
	w.join(asSam, asAnn, top, ann, "editor")
	w.join(asSam, asAnn, home, ann, "editor")
	shared := w.id(asAnn, "object.create", `{"type":"note","data":{"text":"mine"}}`)
	w.do(asAnn, "scope.project", `{"id":%q,"object_id":%q}`, top, shared)
	w.do(asAnn, "object.create", `{"type":"note","data":{},"environment_id":%q}`, env["id"])
	w.do(asSam, "object.create", `{"type":"note","data":{"text":"$"},"environment_id":%q}`, env["id"])
	w.do(asAnn, "scope.leave", `{"id":%q}`, top)
	w.do(asAnn, "scope.leave", `{"id":%q}`, home)

	archived := w.id(asSam, "scope.create", `{"name":"$"}`)
	w.join(asSam, asAnn, archived, ann, "viewer")
	w.do(asSam, "scope.archive", `{"id":%q}`, archived)
	annsClub := w.id(asAnn, "scope.create", `{"name":"Club"}`)
	w.join(asAnn, asSam, annsClub, sam, "admin")
	corner := w.id(asSam, "scope.create", `{"name":"$","parent_id":%q}`, annsClub)

	full := w.backup(0)
	if dry := w.do(w.Admin(), "erasure.create", dryRunOf, sam); dry["needs_successor"] != nil {
		t.Errorf("the dry run: %v", dry)
	}
	testkit.EqualText(t, w.erase(sam)["counts"].(doc)["objects"], 1)
	for _, id := range []string{top, below, home, archived, corner} {
		w.expectScope(id, "erased", "archived")
	}
	w.expectScope(annsClub, "Club", "active")
	testkit.EqualText(t, w.do(asAnn, "object.get", `{"id":%q}`, shared)["data"], "map[text:mine]")
	w.verify()
	w.verifyIncrement(full)
	w.verifyAnswers(asAnn)
}

func TestSharedScopesNeedASuccessor(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	asBob := w.User("bob")
	w.do(w.Admin(), "principal.create", `{"id":"crew","kind":"team"}`)
	top := w.id(asSam, "scope.create", `{"name":"Top"}`)
	below := w.id(asSam, "scope.create", `{"name":"Below","parent_id":%q}`, top)
	private := w.id(asSam, "scope.create", `{"name":"$","parent_id":%q}`, top)
	w.do(asSam, "scope.add_member", membershipInside, below, "bob", "viewer") // an offer
	ofTeam := w.id(asSam, "scope.create", `{"name":"Crew"}`)
	w.do(asSam, "scope.add_member", membershipInside, ofTeam, "crew", "viewer")
	env := w.do(asSam, "environment.create", `{"name":"Try","members":[{"principal_id":"bob"}]}`)
	restorable := w.id(asSam, "scope.create", `{"name":"Old"}`)
	w.join(asSam, asBob, restorable, "bob", "owner")
	w.do(asSam, "scope.archive", `{"id":%q}`, restorable)

	needed := []any{top, below, ofTeam, env["scope_id"]}
	testkit.EqualText(t, w.do(w.Admin(), "erasure.create", dryRunOf, sam)["needs_successor"], needed)
	testkit.EqualText(t, w.do(asSam, "erasure.create", dryRunOf, sam)["needs_successor"], needed)
	testkit.EqualText(t, w.Refused(fault.SoleOwner, w.Admin(), "erasure.create", erasureWithHeir, sam, top, "bob")["scope_ids"], needed[1:])
	w.Refused(fault.MembershipNotActive, asSam, "erasure.create", erasureWithHeir, sam, below, "bob")

	var successors []doc
	for _, id := range []any{top, below, ofTeam, env["id"]} {
		successors = append(successors, doc{"org_id": id, "usr_id": "bob"})
	}
	id := w.Call(w.Admin(), "erasure.create", doc{"subject_id": sam, "reason": "r", "successors": successors})["id"].(string)
	w.lead()
	w.expect(id, erasure.Erased)
	w.expectScope(private, "erased", "archived")
	w.expectScope(restorable, "Old", "archived")
	testkit.EqualText(t, w.do(asBob, "scope.freeze", `{"id":%q}`, top)["name"], "Top")
	testkit.EqualText(t, w.do(asBob, "environment.update", `{"id":%q,"keep":true}`, env["id"])["name"], "Try")
	w.verify()

	// The erased owner is no longer a member that keeps the scope from being private.
	w.do(asBob, "scope.remove_member", `{"id":%q,"principal_id":"crew"}`, ofTeam)
	w.erase("bob")
	w.expectScope(ofTeam, "erased", "archived")
}

func TestScopesOfAnOrganizationPassToItsOwners(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	_, asAnn := w.user()
	org := w.id(asAnn, "org.create", `{"name":"Acme"}`)
	w.do(w.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"admin"}`, org, sam)
	env := w.id(inOrg{asSam, urn.ID(org)}, "environment.create", `{"name":"Try"}`)
	draft := w.id(asSam, "object.create", `{"type":"note","data":{"text":"draft"},"environment_id":%q}`, env)
	var last string
	for range 120 { // more than one step passes on
		last = w.id(asSam, "scope.create", `{"name":"Plans","parent_id":%q}`, org)
	}
	w.erase(sam)
	testkit.EqualText(t, w.do(asAnn, "scope.freeze", `{"id":%q}`, last)["name"], "Plans")
	testkit.EqualText(t, w.do(asAnn, "environment.get", `{"id":%q}`, env)["name"], "Try")
	testkit.EqualText(t, w.do(asAnn, "object.get", `{"id":%q}`, draft)["data"], "map[text:draft]")
	w.verify()
}

func TestOfferedScopesNeitherBlockNorWidenAnErasure(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	asDan := w.User("dan")
	w.User("bob")
	id := w.id(asSam, "erasure.create", erasureOf, sam)
	var offered []string
	for _, members := range [][]string{{sam}, {sam, "bob"}} {
		scope := w.id(asDan, "scope.create", `{"name":"Gift"}`)
		for i, member := range members {
			w.do(asDan, "scope.add_member", membershipInside, scope, member, []string{"owner", "viewer"}[i])
		}
		w.do(w.Admin(), "cluster.configure", `{"trust_all_users":true}`) // so that the offer replaces the last owner
		w.do(asDan, "scope.leave", `{"id":%q}`, scope)
		w.do(w.Admin(), "cluster.configure", `{"trust_all_users":false}`)
		offered = append(offered, scope)
	}

	w.Clock.Advance(7 * 24 * time.Hour)
	w.lead()
	w.expect(id, erasure.Erased)
	for _, scope := range offered {
		w.expectScope(scope, "Gift", "archived")
	}
}

func TestHeldScopeKeepsTheErasureRunning(t *testing.T) {
	t.Parallel()
	for _, filter := range []string{`"scope_id":%[1]q`, `"scope_id":%[2]q`, `"target_id":%[2]q`, `"actor_id":%[3]q`} {
		w := newWorld(t)
		sam, asSam := w.user()
		env := w.do(asSam, "environment.create", `{"name":"$"}`)
		w.do(w.Admin(), "hold.place", `{"name":"case",`+filter+`}`, env["scope_id"], env["id"], sam)
		testkit.EqualText(t, w.do(w.Admin(), "erasure.create", dryRunOf, sam)["held_scopes"], 1)
		id := w.id(w.Admin(), "erasure.create", erasureOf, sam)
		w.lead()
		e := w.expect(id, erasure.Running)
		testkit.EqualText(t, []any{e["held_scopes"], e["waiting_for"], e["holds"]}, "[1 [legal hold] [case]]")
		w.expectScope(env["scope_id"].(string), planted, "active")
		w.verifyCompliance()
		w.do(w.Admin(), "hold.release", `{"name":"case"}`)
		w.lead()
		w.expect(id, erasure.Erased)
		w.verify()
	}
}

func TestMembersChangeDuringTheWait(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	ann, asAnn := w.user()
	left, joined := w.id(asSam, "scope.create", `{"name":"$"}`), w.id(asSam, "scope.create", `{"name":"Club"}`)
	w.join(asSam, asAnn, left, ann, "viewer")
	id := w.id(asSam, "erasure.create", erasureWithHeir, sam, left, ann)
	w.do(asAnn, "scope.leave", `{"id":%q}`, left)
	w.join(asSam, asAnn, joined, ann, "viewer")
	w.Clock.Advance(7 * 24 * time.Hour)
	w.lead()
	testkit.EqualText(t, w.expect(id, erasure.Running)["needs_successor"], []string{joined})

	testkit.EqualText(t, w.id(w.Admin(), "erasure.create", erasureWithHeir, sam, joined, ann), id)
	w.lead()
	w.expect(id, erasure.Erased)
	w.expectScope(left, "erased", "archived")
	w.do(asAnn, "scope.freeze", `{"id":%q}`, joined)
	w.verify()
}

func TestAdministratorEndsTheWait(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	sam, asSam := w.user()
	ann, asAnn := w.user()
	w.do(w.Admin(), "principal.permit", `{"id":%q,"permission":"cluster.admin"}`, sam)
	org := w.id(asSam, "org.create", `{"name":"Acme"}`)
	w.do(w.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, org, ann)
	id := w.id(asSam, "erasure.create", `{"subject_id":%q,"reason":"I am $","successors":[{"org_id":%q,"usr_id":%q}]}`, sam, org, ann)
	testkit.EqualText(t, w.do(asSam, "erasure.create", erasureOf, sam)["step"], erasure.StepWait)
	testkit.EqualText(t, w.do(w.Admin(), "erasure.create", dryRunOf, sam)["needs_successor"], nil)
	var leader worker.Eraser // it remembers when the wait ends
	_, _, err := leader.Round(t.Context(), w.Gateway)
	w.check(err)
	testkit.EqualText(t, w.expect(id, erasure.Running)["step"], erasure.StepWait)

	e := w.do(w.Admin(), "erasure.create", `{"subject_id":%q,"reason":"ticket 17"}`, sam)
	testkit.EqualText(t, []any{e["id"], e["step"], e["requested_by"]}, []any{id, erasure.StepArchive, "root"})
	w.Refused(fault.InvalidTransition, asSam, "erasure.cancel", `{"id":%q}`, id)
	_, _, err = leader.Round(t.Context(), w.Gateway)
	w.check(err)
	testkit.EqualText(t, w.expect(id, erasure.Running)["step"], erasure.StepObjects)
	w.lead()
	testkit.EqualText(t, w.expect(id, erasure.Erased)["reason"], "ticket 17")
	w.do(asAnn, "org.update", `{"id":%q,"name":"Ann's"}`, org)
	w.verify()
}

func TestSuccessorsOfScopesNeedTheFeatureLevel(t *testing.T) {
	t.Parallel()
	w := sealed(t, testkit.At(t, 11))
	sam, asSam := w.user()
	ann, asAnn := w.user()
	scope := w.id(asSam, "scope.create", `{"name":"Club"}`)
	w.Refused(fault.SoleOwner, w.Admin(), "erasure.create", dryRunOf, sam)
	w.Refused(fault.InvalidIDType, w.Admin(), "erasure.create", erasureWithHeir, sam, scope, ann)
	archive := fmt.Sprintf(`{"id":%q,"successors":[{"org_id":%q,"usr_id":%q}]}`, sam, scope, ann[len("usr_"):])
	w.Refused(fault.InvalidIDType, w.Admin(), "principal.archive", "%s", archive)
	// A released node rejects these before the log, and in apply before it records a denial.
	org := w.id(asAnn, "org.create", `{"name":"Acme"}`)
	for name, subject := range map[string]string{"principal.archive": `"id":"root",`, "user.disable": "", "erasure.create": `"subject_id":"root","reason":"r",`} {
		for code, successor := range map[fault.Code][]any{fault.InvalidIDType: {scope, ann}, fault.InvalidID: {org, "bob"}} {
			input := fmt.Sprintf(`{`+subject+`"successors":[{"org_id":%q,"usr_id":%q}]}`, successor...)
			before := w.Published()
			w.Refused(code, asSam, name, "%s", input)
			testkit.EqualText(t, w.Published(), before)
			_, f := w.Judge(&entry.Command{Actor: op.System, Items: []entry.Item{{Op: name, Schema: 1, Input: []byte(input)}}})
			if f == nil || f.Code != code {
				t.Errorf("%s %s in apply: %v", name, input, f)
			}
		}
	}
	w.do(w.Admin(), "cluster.raise_level", `{"level":12}`)
	w.do(w.Admin(), "principal.archive", "%s", archive)
	w.do(asAnn, "scope.freeze", `{"id":%q}`, scope)
}
