package backup_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// The older backup has a private scope that was shared since, and a shared one that became private.
func TestRepeatedErasureFollowsTheLaterMembersOfScopes(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	sam, ann := n.User("sam"), n.User("ann")
	create := func(name string) any { return n.Call(sam, "scope.create", in{"name": name})["id"] }
	private, withdrawn, succeeded, given := create("private"), create("withdrawn"), create("succeeded"), create("given")
	n.Call(sam, "scope.add_member", in{"id": withdrawn, "principal_id": "ann", "role": "viewer"})
	bobsKey := n.Token("bob")
	older := n.pass(0)
	n.Call(sam, "scope.remove_member", in{"id": withdrawn, "principal_id": "ann"})
	n.Call(sam, "scope.add_member", in{"id": succeeded, "principal_id": "bob", "role": "viewer"})
	n.Call(ann, "offer.accept", in{"id": n.Call(sam, "scope.add_member", in{"id": given, "principal_id": "ann", "role": "owner"})["id"]})
	n.Call(n.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r", "successors": []in{{"org_id": succeeded, "usr_id": "bob"}}})
	n.erase("status:erased")
	n.Call(ann, "scope.update", in{"id": given, "description": "mine"})
	n.pass(day)

	first, _ := n.mustRestore(older, nil)
	first.erase("status:erased")
	first.resume()
	second, _ := first.mustRestore(older, nil) // takes its erasures from the first one
	second.erase("status:erased")
	for id, name := range map[any]string{private: "erased", withdrawn: "erased", succeeded: "succeeded", given: "given"} {
		second.shows("name:"+name, "scope.get", in{"id": id})
	}
	second.Call(second.Admin(), "cluster.resume", in{})
	second.Call(second.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r", "successors": []in{{"org_id": given, "usr_id": "bob"}, {"org_id": withdrawn, "usr_id": "bob"}}})
	for _, id := range []any{succeeded, given, withdrawn} {
		second.Call(second.As(bobsKey), "scope.freeze", in{"id": id})
	}
}

func TestRestoreKeepsTheEnvironmentOfAFormerOwner(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	sam, annsKey := n.User("sam"), n.Token("ann")
	ann := n.As(annsKey)
	env := n.Call(sam, "environment.create", in{"name": "of Sam"})
	n.Call(ann, "offer.accept", in{"id": n.Call(sam, "scope.add_member", in{"id": env["scope_id"], "principal_id": "ann", "role": "owner"})["id"]})
	note := n.Call(ann, "object.create", in{"type": "note", "data": in{"text": "mine"}, "environment_id": env["id"]})["id"]
	older := n.pass(0)
	n.Call(ann, "scope.leave", in{"id": env["scope_id"]})
	n.Call(n.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r"})
	n.erase("status:erased")
	n.pass(day)

	restored, out := n.mustRestore(older, nil)
	if !strings.Contains(fmt.Sprint(out.Warnings), env["scope_id"].(string)) {
		t.Errorf("no warning names the scope: %q", out.Warnings)
	}
	restored.erase("status:erased")
	restored.resume()
	ann = restored.As(annsKey)
	kept := restored.Call(ann, "environment.get", in{"id": env["id"]})
	testkit.EqualText(t, []any{kept["name"], kept["status"]}, "[erased active]")
	testkit.EqualText(t, restored.Call(ann, "object.get", in{"id": note})["data"], "map[text:mine]")
	restored.Call(ann, "environment.update", in{"id": env["id"], "name": "of Ann"})
	restored.shows("name:of Ann", "scope.get", in{"id": env["scope_id"]})
}

func TestRepeatedErasureWaitsForItsFeatureLevel(t *testing.T) {
	t.Parallel()
	n := nodeOf(t, testkit.At(t, 11), recipient)
	n.Call(n.Admin(), "cluster.configure", in{"seal_content": true, "keyring_copied": true})
	scope := n.Call(n.User("sam"), "scope.create", in{"name": "of Sam"})["id"]
	older := n.pass(0)
	n.Call(n.Admin(), "cluster.raise_level", in{"level": 12})
	n.Call(n.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r"})
	n.erase("status:erased")
	n.pass(day)

	for range 2 { // the second restore takes its erasures from the first one
		restored, out := n.mustRestore(older, nil)
		if !strings.Contains(fmt.Sprint(out.Warnings), "1 erasures wait for feature level 12") {
			t.Errorf("the warnings are %q", out.Warnings)
		}
		restored.erase("waiting_for:[feature level 12]")
		restored.resume()
		n = restored
	}
	n.Call(n.Admin(), "cluster.raise_level", in{"level": 12})
	n.erase("status:erased")
	n.shows("name:erased", "scope.get", in{"id": scope})
}

// The rotation that confirms an erasure waits for a verified backup.
func TestErasureOfAnOrganizationWithACopyIsConfirmed(t *testing.T) {
	t.Parallel()
	for _, level := range []uint64{12, system.Level} {
		n := nodeOf(t, testkit.At(t, level), recipient)
		n.Seal()
		here, there := testkit.NewSides(n.Solo, n.Token(testkit.OrgOwner))
		here.Connect(connector.TermsInput{Receive: []string{"order"}})
		there.Send(there.Share("order", `{"n":1}`))

		n = start(t, n.Solo, n.stored, recipient, n.scheduler.Place) // NewSides has replaced the gateway
		n.pass(0)
		n.Call(here.Owner, "org.revoke", in{"id": here.OrgID})
		id := n.Call(n.Admin(), "erasure.create", in{"subject_id": here.OrgID, "reason": "r"})["id"].(string)
		n.erase("status:erased")
		n.rotate(func() {})

		n.confirmed(urn.ID(id))
		n.health()
		n.Verify()
	}
}
