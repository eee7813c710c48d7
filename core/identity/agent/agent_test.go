package agent_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// The stories in tests/catalog/testdata/agents.txt cover rights, rules and environments.

type object = map[string]any

// delegate creates an agent, and returns its runner and its ID.
func delegate(t *testing.T, s *testkit.Solo, user op.Runner, scopes ...string) (op.Runner, any) {
	t.Helper()
	in := object{"name": "assistant"}
	if scopes != nil {
		in["scopes"] = scopes
	}
	made := testkit.Call(t, user, op.Call{Op: "agent.create"}, in)
	return s.As(made["token"].(string)), made["id"]
}

// TestRollbackTakesEachCommandBack in tests/catalog rolls back each reversible command.
func TestDelegableCommandsAreReversible(t *testing.T) {
	t.Parallel()
	var names []string
	for _, o := range core.NewCatalog().Operations() {
		if o.Kind != op.KindCommand || !op.Delegable(o) {
			continue
		}
		names = append(names, o.Name)
		if !o.Undo.Reversible() {
			t.Errorf("%s is delegable, but a rollback cannot undo it", o.Name)
		}
	}
	slices.Sort(names)
	testkit.EqualText(t, names, "[environment.create environment.discard environment.promote environment.restore environment.snapshot environment.update "+
		"file.delete file.put file.update object.create object.create_many object.delete object.import object.modify object.patch object.restore object.update object.upsert pipeline.move rollback.create "+
		"scope.add_member scope.create scope.project upload.append upload.create]")
}

func TestDefaultScopesShareNothing(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	bot, _ := delegate(t, s, s.Admin())
	var passed []string
	for _, o := range s.Catalog.Operations() {
		if o.Kind != op.KindCommand || o.Internal || o.Open || o.Signed {
			continue
		}
		input, err := op.Marshal(o.Example)
		if err != nil {
			t.Fatal(err)
		}
		_, err = bot.Run(t.Context(), &op.Call{Op: o.Name, Input: input})
		if !fault.Is(err, fault.PermissionDenied) && !fault.Is(err, fault.InsufficientScope) {
			passed = append(passed, o.Name)
		}
	}
	slices.Sort(passed)
	testkit.EqualText(t, passed, "[object.create object.create_many object.delete object.import object.modify object.patch object.restore object.update object.upsert rollback.create scope.create]")
}

func TestLimitAndExpiry(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	alice := s.User("alice")
	first, _ := delegate(t, s, alice)
	s.Clock.Advance(time.Hour)
	var last any
	for range 49 {
		_, last = delegate(t, s, alice)
	}
	testkit.Refused(t, fault.LimitExceeded, alice, "agent.create", object{"name": "one more"})
	delegate(t, s, s.User("bob"))
	testkit.Call(t, alice, op.Call{Op: "key.issue"}, object{"name": "agents are not among her keys", "scopes": []string{"*.read"}})
	testkit.Call(t, alice, op.Call{Op: "agent.revoke"}, object{"id": last})
	delegate(t, s, alice)

	s.Clock.Advance(7*24*time.Hour - time.Hour - time.Second)
	testkit.Call(t, first, op.Call{Op: "object.list"}, object{})
	s.Clock.Advance(2 * time.Second)
	testkit.Refused(t, fault.APIKeyInvalid, first, "object.list", object{})
	delegate(t, s, alice)
	expired := testkit.Call(t, alice, op.Call{Op: "agent.list"}, object{"status": "expired"})["items"].([]any)
	testkit.EqualText(t, len(expired), 1)
	testkit.EqualText(t, expired[0].(object)["last_used_at"].(string)[:19], "2026-01-07T23:59:59")
}

func TestResetOfCredentialsEndsAgents(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	bot, _ := delegate(t, s, s.User("alice"))
	testkit.Call(t, s.Gateway.System(), op.Call{Op: "auth.begin_anew"}, object{"key_id": "pat_01890a5d0c1e7000a000000000000099", "digest": fmt.Sprintf("%064d", 1)})
	testkit.Refused(t, fault.APIKeyInvalid, bot, "object.list", object{})
}

func TestCallsCountForTheRateLimitOfTheUser(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	alice := s.User("alice")
	first, _ := delegate(t, s, alice)
	second, _ := delegate(t, s, alice)
	rule := testkit.Call(t, s.Admin(), op.Call{Op: "rule.create"}, object{
		"name": "two", "rule_type": "rate_limit", "effect": "deny", "conditions": object{"action": "create", "rate_limit": object{"max_count": 2, "window_seconds": 60}},
	})
	testkit.Call(t, s.Admin(), op.Call{Op: "rule.bind"}, object{"id": rule["id"], "target_type": "object_type", "target_id": "note"})
	note := object{"type": "note", "data": object{}}
	testkit.Call(t, first, op.Call{Op: "object.create"}, note)
	testkit.Call(t, alice, op.Call{Op: "object.create"}, note)
	testkit.Refused(t, fault.RateLimited, second, "object.create", note)
}

// visible returns the content of each object that a principal can list.
func visible(t *testing.T, as op.Runner) map[any]string {
	t.Helper()
	all := map[any]string{}
	for in := (object{"limit": 100}); ; {
		page := testkit.Call(t, as, op.Call{Op: "object.list"}, in)
		for _, item := range page["items"].([]any) {
			id := item.(object)["id"]
			all[id] = fmt.Sprint(testkit.Call(t, as, op.Call{Op: "object.get"}, object{"id": id})["data"])
		}
		in["cursor"] = page["next_cursor"]
		if page["has_more"] != true {
			return all
		}
	}
}

func TestUndoOf300Objects(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	alice, bob, viewer := s.User("alice"), s.User("bob"), s.User("viewer")
	team, editors := testkit.Call(t, alice, op.Call{Op: "scope.create"}, object{"name": "team"})["id"], testkit.Call(t, bob, op.Call{Op: "scope.create"}, object{"name": "editors"})["id"]
	testkit.Call(t, alice, op.Call{Op: "scope.add_member"}, object{"id": team, "principal_id": "viewer"})
	s.Call(alice, "offer.accept", `{"id":%q}`, s.Call(bob, "scope.add_member", `{"id":%q,"principal_id":"alice","role":"editor"}`, editors)["id"])
	note := func(as op.Runner, n int) any {
		return testkit.Call(t, as, op.Call{Op: "object.create"}, object{"type": "note", "data": object{"n": n}})["id"]
	}
	var alices, shared, bobs []any
	for n := range 75 {
		alices, shared, bobs = append(alices, note(alice, n)), append(shared, note(alice, n)), append(bobs, note(bob, n))
		testkit.Call(t, alice, op.Call{Op: "scope.project"}, object{"id": team, "object_id": shared[n]})
		testkit.Call(t, bob, op.Call{Op: "scope.project"}, object{"id": editors, "object_id": bobs[n], "level": "write"})
	}
	want := []map[any]string{visible(t, alice), visible(t, bob), visible(t, viewer)}

	bot, id := delegate(t, s, alice, "*.read", "object.*", "scope.*")
	for n := range 75 {
		testkit.Call(t, bot, op.Call{Op: "scope.project"}, object{"id": team, "object_id": note(bot, n)})
		testkit.Call(t, bot, op.Call{Op: "object.patch"}, object{"id": alices[n], "patch": object{"by": "agent"}})
		testkit.Call(t, bot, op.Call{Op: "scope.project"}, object{"id": team, "object_id": alices[n]})
		testkit.Call(t, bot, op.Call{Op: "object.delete"}, object{"id": shared[n]})
		testkit.Call(t, bot, op.Call{Op: "object.update"}, object{"id": bobs[n], "data": object{}})
	}
	testkit.Call(t, alice, op.Call{Op: "object.patch"}, object{"id": alices[7], "patch": object{"by": "alice"}})
	want[0][alices[7]] = "map[by:alice n:7]"
	testkit.Call(t, alice, op.Call{Op: "agent.revoke"}, object{"id": id})

	restored, kept := map[any]bool{}, []any{}
	for in := (object{"actor_id": id, "since": "2026-01-01T00:00:00Z", "partial": true}); ; {
		out := testkit.Call(t, alice, op.Call{Op: "rollback.create"}, in)
		for _, r := range out["ranges"].([]any) {
			if r := r.(object); r["entity"] == op.EntityObject {
				restored[r["target_id"]] = true
			}
		}
		reasons, _ := out["reasons"].([]any)
		for _, r := range reasons {
			if target := r.(object)["target_id"]; target != nil {
				kept = append(kept, target)
			}
		}
		in["cursor"] = out["next_cursor"]
		if out["has_more"] != true {
			break
		}
	}
	testkit.EqualText(t, len(restored), 299)
	testkit.EqualText(t, kept, alices[7:8])
	for i, as := range []op.Runner{alice, bob, viewer} {
		testkit.EqualText(t, visible(t, as), want[i])
	}
	s.Verify()
}
