package worker_test

import (
	"testing"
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
	n.Call(sam, "scope.add_member", in{"id": given, "principal_id": "ann", "role": "owner"})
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
	second.Call(second.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r", "successors": []in{{"org_id": given, "usr_id": "bob"}}})
	for _, id := range []any{succeeded, given} {
		second.Call(second.As(bobsKey), "scope.freeze", in{"id": id})
	}
}
