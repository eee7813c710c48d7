package branches_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// digest returns the value of --state that the diff prints.
func (r *reviewer) digest() string {
	r.t.Helper()
	words := strings.Fields(r.expect(0, "environment diff cleanup", "--state"))

	return words[len(words)-1]
}

// createMany creates equal objects in the branch with one command.
func (r *reviewer) createMany(n int) (first string) {
	items := strings.Repeat(`,{"type":"note","data":{"n":1}}`, n)[1:]
	named := remote.Adjusting(r.in(r.branch), func(call *op.Call) { call.RequestID = "many" })
	created := r.store.Call(named, "object.create_many", `{"items":[%s]}`, items)

	return created["items"].([]any)[0].(map[string]any)["id"].(string)
}

func TestDiffGroupsAndFoldsChanges(t *testing.T) {
	r := newReviewer(t)
	var ids []string
	for i, reason := range []string{"stale", "stale", "spam"} {
		ids = append(ids, r.create("", fmt.Sprintf(`{"title":"T%d","open":true}`, i)))
		r.store.Call(r.in(r.branch), "object.patch", `{"id":%q,"patch":{"open":false},"reason":%q}`, ids[i], reason)
	}
	r.createMany(12)

	out := r.expect(0, "environment diff cleanup",
		"== request many: 12 changes\ncreated note: 12 objects\n  by alice\n  + n: 1\n  * obj_", "* and 2 more",
		fmt.Sprintf(`== other requests: 3 changes
changed ticket: 2 objects
  by alice
  reason: "stale"
  - open: true
  + open: false
  * %s`, ids[0]), "changed ticket "+ids[2], `reason: "spam"`)
	testkit.EqualText(t, strings.Count(out, "obj_"), 13)
	testkit.EqualText(t, strings.Count(r.expect(0, "environment diff cleanup --expand"), "obj_"), 15)
}

func TestMergeWithTheDigestOfADiff(t *testing.T) {
	r := newReviewer(t)
	id := r.create("", `{"n":1}`)
	r.patch(r.branch, id, `{"n":2}`)
	merge := "environment merge cleanup --state "
	r.expect(2, "environment merge cleanup --yes --state=", "is not a digest")

	first := r.digest()
	testkit.EqualText(t, r.expect(0, "environment merge cleanup --dry-run -o jsonpath=.state"), first)
	r.patch(r.branch, id, `{"n":3}`)
	r.expect(5, merge+first, "the diff has changed")

	second := r.digest()
	added := r.create(r.branch, `{"n":3}`)
	r.expect(5, merge+second, "the diff has changed")
	testkit.EqualText(t, r.live("data.n = 3"), 0)

	third := r.digest()
	r.expect(0, merge+third+" --except "+added, "done: 1 changed")
	r.expect(5, merge+third, "the diff has changed")
	testkit.EqualText(t, r.live("data.n = 3"), 1)
}

func TestADigestOutlastsLiveChangesOfOtherFields(t *testing.T) {
	r := newReviewer(t)
	id := r.create("", `{"n":1}`)
	r.patch(r.branch, id, `{"n":2}`)
	r.patch("", id, `{"owner":"Ann"}`)
	r.patch(r.branch, id, `{"n":3}`) // it takes over the owner
	digest := r.digest()

	r.patch("", id, `{"n":9}`)
	r.expect(5, "environment merge cleanup --resolve draft --state "+digest, "the diff has changed")

	r.patch("", id, `{"n":1,"owner":"Bob"}`)
	r.beforeMerge = func() { r.patch("", id, `{"owner":"Eve"}`) }
	r.expect(0, "environment merge cleanup --state "+digest, "done: 1 changed")
	testkit.EqualText(t, r.live("data.n = 3 AND data.owner = 'Eve'"), 1)
	testkit.EqualText(t, r.expect(0, "object get-version "+id+" 6 -o jsonpath=.change_reason"), "merged")
}

func TestDiffShowsScopesAndReferrers(t *testing.T) {
	r := newReviewer(t)
	r.store.Call(r.store.Admin(), "contract.set",
		`{"type":"ticket","schema":{},"references":[{"path":"data.on","type":"ticket","on_delete":"cascade"}]}`)
	parent := r.create("", `{}`)
	child := r.create("", fmt.Sprintf(`{"title":"Child","on":%q}`, parent))
	scope := r.expect(0, "scope create --name Team -o name")
	r.expect(0, "object delete "+parent+" --branch cleanup")
	r.expect(0, `object create --type note --data {} --branch cleanup --scope-id Team`)

	r.expect(0, "environment diff cleanup", child+` "Child"`, "shared into "+scope+` "Team" at the level read`)
	out := r.expect(0, "environment merge cleanup --keep-authors --state "+r.digest(), "done: 1 created, 1 deleted")
	if strings.Contains(out, "private") {
		t.Errorf("merge: got a warning of a private object, want none:\n%s", out)
	}
	r.undo(out)
}

func TestMergeConfirmsTheScopesThatItHasShown(t *testing.T) {
	r := newReviewer(t)
	scope := r.expect(0, "scope create --name Team -o name")
	id := r.expect(0, `object create --type note --data {} --branch cleanup --scope-id Team -o name`)

	r.expect(0, "environment merge cleanup --yes", "shared into "+scope, "done: 1 created")
	r.expect(0, "scope projections Team -o json", id)
}

func TestMergeWarnsOnceOfASplitCommand(t *testing.T) {
	r := newReviewer(t)
	first := r.createMany(3)

	out := r.expect(0, "environment merge cleanup --yes --except "+first, "together with "+first)
	testkit.EqualText(t, strings.Count(out, "command-split"), 1)
}

func TestMergeWarnsOfACommandThatLosesSomeFields(t *testing.T) {
	r := newReviewer(t)
	first := r.createMany(2)
	id := r.create("", `{"checking":100,"savings":0}`)
	r.patch(r.branch, id, `{"checking":70,"savings":30}`)
	r.patch("", id, `{"checking":50}`)

	r.expect(2, "environment merge cleanup --resolve original", "several fields of "+id, "requires a terminal")

	out := r.expect(0, "environment merge cleanup --yes --resolve original --except "+first, "several fields of "+id)
	testkit.EqualText(t, strings.Count(out, "command-split"), 2)
}

func TestMergeWarnsOnceOfUnexaminedCommands(t *testing.T) {
	r := newReviewer(t)
	first := r.createMany(1)
	id := r.create("", `{}`)
	for n := range 21 {
		r.patch(r.branch, id, fmt.Sprintf(`{"n":%d}`, n))
	}

	out := r.expect(0, "environment merge cleanup --yes --except "+first, "were not examined")
	testkit.EqualText(t, strings.Count(out, "command-split"), 1)
}

func TestStepsDoNotCountAsASplitCommand(t *testing.T) {
	size.Long(t)
	r := newReviewer(t)
	r.createMany(300)
	r.createMany(300)

	out := r.expect(0, "environment merge cleanup --yes -o json")
	testkit.EqualText(t, strings.Count(out, "command-split"), 0)
}

func TestUndoSuggestsTheModeFieldsToAReviewerWithHiddenFields(t *testing.T) {
	r := newReviewer(t)
	bob := r.store.User("bob")
	scope := r.store.Call(bob, "scope.create", `{"name":"Team"}`)["id"]
	r.store.Call(bob, "scope.add_member", `{"id":%q,"principal_id":"alice","role":"admin"}`, scope)
	const ticket = `{"type":"ticket","data":{"n":1,"who":"x"},"scope_id":%q,"level":%q}`
	const hide = `{"name":"h","rule_type":"redaction","effect":"deny","scope_id":%q,` +
		`"conditions":{"redactions":{"who":{"strategy":"omit"}}}}`
	rule := r.store.Call(bob, "rule.create", hide, scope)["id"]
	r.store.Call(bob, "rule.bind", `{"id":%q,"target_type":"scope","target_id":%q}`, rule, scope)

	for _, level := range []string{"admin", "write"} {
		id := r.store.Call(bob, "object.create", ticket, scope, level)["id"].(string)
		r.patch(r.branch, id, `{"n":2}`)
		request := r.expect(0, "environment merge cleanup --yes -o jsonpath=.request_id")

		r.expect(4, "undo "+request, "--mode fields")
		r.expect(4, "rollback create --request-id "+request, "--mode fields")
		r.expect(0, "undo --mode fields "+request)
	}
}
