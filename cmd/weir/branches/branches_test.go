package branches_test

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/agents"
	"github.com/weir-store/weir/cmd/weir/branches"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/undo"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

const unknownID = "obj_01890a5d0c1e7000a000000000000003"

// reviewer is the command line of alice, who owns the branch cleanup.
type reviewer struct {
	t      *testing.T
	store  *testkit.Solo
	alice  op.Runner
	branch urn.ID
	// merges counts the calls of environment.merge, and beforeMerge, if set, runs before each of them.
	merges      int
	beforeMerge func()
}

func newReviewer(t *testing.T) *reviewer {
	t.Setenv("WEIR_TOKEN", "token")
	t.Setenv("WEIR_SERVER", "http://node")
	r := &reviewer{t: t, store: testkit.New(t)}
	r.alice = r.store.User("alice")
	r.branch = urn.ID(r.expect(0, "environment create --branch --name cleanup -o name"))
	return r
}

// in returns a runner of alice in a branch, or outside for an empty ID.
func (r *reviewer) in(branch urn.ID) op.Runner {
	return remote.Adjusting(r.alice, func(call *op.Call) {
		call.Token, call.Trace.EnvironmentID = "", branch
		if call.Op != "environment.merge" {
			return
		}
		r.merges++
		if r.beforeMerge != nil {
			r.beforeMerge()
		}
	})
}

// expect runs a command line that must end with a status and print some texts. It returns all that was printed.
func (r *reviewer) expect(status int, line string, want ...string) string {
	r.t.Helper()
	target := remote.New(core.Sets(), func(e remote.Endpoint) (op.Runner, error) { return r.in(e.Branch), nil })
	root := &cobra.Command{Use: "weir", SilenceErrors: true, SilenceUsage: true}
	root.AddCommand(undo.Command(target))
	for _, noun := range verbs.Commands(core.Sets(), target) {
		target.Register(noun)
		noun.GroupID = ""
		root.AddCommand(noun)
		if noun.Name() == "environment" {
			verbs.Replace(noun, branches.Commands(target)...)
		}
		if noun.Name() == "agent" {
			verbs.Replace(noun, agents.Commands(target)...)
		}
	}
	var out bytes.Buffer
	root.SetOut(&out)
	root.SetErr(&out)
	root.SetIn(strings.NewReader("y\n"))
	root.SetArgs(strings.Fields(line))
	err := root.ExecuteContext(context.Background())
	if err != nil {
		failure.Print(&out, err)
	}
	text := strings.TrimSpace(out.String())
	ok := failure.Status(err) == status
	for _, part := range want {
		ok = ok && strings.Contains(text, part)
	}
	if !ok {
		r.t.Fatalf("%.200s: got the status %d, want %d with %q:\n%s", line, failure.Status(err), status, want, text[max(0, len(text)-3000):])
	}
	return text
}

func (r *reviewer) create(branch urn.ID, data string) string {
	return r.store.Call(r.in(branch), "object.create", `{"type":"ticket","data":%s}`, data)["id"].(string)
}

func (r *reviewer) patch(branch urn.ID, id, patch string) {
	r.store.Call(r.in(branch), "object.patch", `{"id":%q,"patch":%s}`, id, patch)
}

// live returns the number of live objects that match a filter.
func (r *reviewer) live(filter string) any {
	return r.store.Call(r.alice, "object.count", `{"filter":%q}`, filter)["count"]
}

var undoCommand = regexp.MustCompile(`weir (undo \w+)`)

// undo runs the only command that an output offers for it.
func (r *reviewer) undo(out string) {
	r.t.Helper()
	found := undoCommand.FindAllStringSubmatch(out, -1)
	if len(found) != 1 {
		r.t.Fatalf("got %d commands to undo the merge", len(found))
	}
	r.expect(0, found[0][1])
}

func TestTheFlagBranchNeverReachesLiveData(t *testing.T) {
	r := newReviewer(t)
	id := r.create("", `{"n":1}`)
	plain := r.expect(0, "environment create --name plain -o name")
	patch := "object patch " + id + ` --patch {"n":2} `
	r.expect(2, patch+"--branch plain", "not a branch")
	r.expect(2, patch+"--branch "+plain, "not a branch")
	r.expect(2, patch+"--branch "+id, "--branch")
	r.expect(2, patch+"--branch=", "is empty")
	r.expect(2, patch+"--branch missing", "no environment")
	draft := r.expect(0, patch+"--branch cleanup -o jsonpath=.draft.id")
	r.expect(0, "object list --branch "+string(r.branch), "DRAFT", draft)
	r.expect(0, "object list --filter data.n=2 --branch cleanup", "DRAFT", draft)
	if out := r.expect(0, "object list --filter data.n=1", id); strings.Contains(out, "DRAFT") {
		t.Errorf("a table without drafts has their column:\n%s", out)
	}
	r.expect(0, "environment merge cleanup --yes")
	r.expect(0, "object versions "+id, "MERGED_FROM", string(r.branch))
}

func TestDiffAsText(t *testing.T) {
	r := newReviewer(t)
	r.expect(0, "environment diff cleanup", "no changes")
	long := strings.Repeat("x", 5000)
	one, two := r.create("", `{"title":"one","who":{"a":1,"b":2},"text":"`+long+`a"}`), r.create("", `{"n":1}`)
	r.patch(r.branch, one, `{"title":"draft","who":{"b":3},"text":"`+long+`b","a.b\n":"\u001b[2J\u009b\u202e\u200b"}`)
	r.patch("", one, `{"title":null}`)
	r.store.Call(r.in(r.branch), "object.delete", `{"id":%q}`, two)
	three := r.create(r.branch, `{"empty":{}}`)
	want := fmt.Sprintf(`changed ticket %s
  by alice
  + "a.b\n": "\u001b[2J\u009b\u202e\u200b"
  - text: "%[2]sa"
  + text: "%[2]sb"
  ~ text at character 5001: xxxxxxxxxxxxxxxxxxxxxxxx[-a-]{+b+}"
  - title: "one"
  + title: "draft"
  - who.b: 2
  + who.b: 3
  ! conflict in title
      base:     "one"
      draft:    "draft"
      original: (absent)

deleted ticket %s
  by alice
  - n: 1

created ticket %s
  by alice
  + empty: {}

3 changes: 1 changed, 1 created, 1 deleted; 1 with conflicts`, one, long, two, three)
	got, _, _ := strings.Cut(r.expect(0, "environment diff cleanup --limit 1"), "\nto merge exactly this diff")
	testkit.EqualText(t, got, want)
	r.expect(0, "environment diff cleanup -o jsonpath=.items[1].change", "deleted")
}

func TestMergeNeedsAConfirmationAndAResolution(t *testing.T) {
	r := newReviewer(t)
	one, two, three := r.create("", `{"n":1}`), r.create("", `{"n":1}`), r.create("", `{"n":1}`)
	for _, id := range []string{one, two, three} {
		r.patch(r.branch, id, `{"n":2}`)
	}
	r.patch("", one, `{"n":5}`)
	r.create(r.branch, `{"n":9}`)
	r.expect(5, "environment merge cleanup --yes", "conflict in n", "--except "+one)
	r.expect(2, "environment merge cleanup --resolve draft", "+ n: 2", "requires a terminal", "1 new object will be private")
	r.expect(2, "environment merge cleanup --yes --object-ids=", "is empty")
	r.expect(2, "environment merge cleanup --yes --resolve mine", "--resolve")
	r.expect(3, "environment merge cleanup --yes --except "+unknownID, "has no change")
	testkit.EqualText(t, r.merges, 0)
	r.expect(0, "environment merge cleanup --dry-run", "merge-conflict", "nothing was changed: 2 changed, 1 created, 1 refused")

	r.beforeMerge = func() { r.patch(r.branch, two, `{"n":3}`) }
	r.expect(5, "environment merge cleanup --yes --except "+one, "stopped after 0 of 3 changes", "since the review")
	r.beforeMerge = nil
	testkit.EqualText(t, r.live("data.n = 1"), 2)

	r.expect(0, "environment merge cleanup --yes --resolve reject --object-ids "+two, "done: 1 rejected")
	state := r.expect(0, "environment diff cleanup -o jsonpath=.items[1].state")
	r.expect(0, fmt.Sprintf(`environment merge cleanup --items {"id":%q,"state":%q} -o json`, three, state), `"result":"changed"`, `"request_id"`)
	r.undo(r.expect(0, "environment merge cleanup --yes --resolve draft", "done: 1 changed, 1 created"))
	testkit.EqualText(t, []any{r.live("data.n = 5"), r.live("data.n = 2"), r.live("data.n = 9")}, []any{1, 1, 0})
}

func TestMergeInSteps(t *testing.T) {
	size.Long(t)
	r := newReviewer(t)
	var ids []string
	for range 520 {
		ids = append(ids, r.create("", `{"n":1}`))
		r.patch(r.branch, ids[len(ids)-1], `{"n":2}`)
	}
	r.beforeMerge = func() {
		if r.merges == 3 { // after the dry run and the first step
			r.patch("", ids[519], `{"other":true}`)
		}
	}
	r.undo(r.expect(5, "environment merge cleanup --yes", "done: 500 changed", "stopped after 500 of 520 changes", "--except "+ids[519]))
	testkit.EqualText(t, r.live("data.n = 2"), 0)
	out := r.expect(0, "environment merge cleanup --yes", "done: 520 changed")
	testkit.EqualText(t, []any{r.merges, r.live("data.n = 2")}, []any{6, 520})
	r.undo(out)
	testkit.EqualText(t, r.live("data.n = 1"), 520)
}

func TestMergeHalvesAStepWhoseOriginalsHaveGrown(t *testing.T) {
	size.Long(t)
	r := newReviewer(t)
	for range 12 {
		id := r.create("", `{"n":1}`)
		r.patch(r.branch, id, `{"n":2}`)
		r.patch("", id, `{"text":"`+strings.Repeat("x", 200_000)+`"}`)
	}
	r.expect(0, "environment merge cleanup --dry-run", "nothing was changed: 12 changed")
	r.expect(0, "environment merge cleanup --yes", "done: 12 changed")
	testkit.EqualText(t, r.live("data.n = 2"), 12)
}

func TestMergeOrdersChangesByTheirReferences(t *testing.T) {
	r := newReviewer(t)
	parent := r.create("", `{}`)
	child, changed := r.create("", fmt.Sprintf(`{"to":%q}`, parent)), r.create("", `{}`)
	referrer, target := r.create(r.branch, `{}`), r.create(r.branch, `{}`)
	r.patch(r.branch, referrer, fmt.Sprintf(`{"to":%q}`, target))
	r.patch(r.branch, changed, fmt.Sprintf(`{"to":%q}`, referrer))
	dropped := r.create("", `{}`)
	last := r.create("", fmt.Sprintf(`{"to":%q}`, dropped))
	dropping := r.create("", fmt.Sprintf(`{"to":%q}`, last))
	r.patch(r.branch, dropping, `{"to":null}`)
	for _, id := range []string{parent, child, dropped, last} {
		r.store.Call(r.in(r.branch), "object.delete", `{"id":%q}`, id)
	}
	out := r.expect(0, "environment merge cleanup --yes -o name")
	testkit.EqualText(t, strings.Fields(out[max(strings.Index(out, "obj_"), 0):]), []string{child, parent, target, referrer, changed, dropping, last, dropped})
}

func TestPromoteAllFollowsTheSteps(t *testing.T) {
	r := newReviewer(t)
	for range 210 {
		r.create(r.branch, `{"n":1}`)
	}
	testkit.EqualText(t, len(strings.Fields(r.expect(0, "environment promote cleanup --all --dry-run -o name"))), 210)
	testkit.EqualText(t, r.live("data.n = 1"), 0)
	r.expect(0, "environment promote cleanup --all")
	testkit.EqualText(t, r.live("data.n = 1"), 210)
}

func TestDiffShowsLabels(t *testing.T) {
	r := newReviewer(t)
	r.store.Call(r.store.Admin(), "contract.set", `{"type":"ticket","schema":{},"label":["data.number","data.topic"]}`)
	changed := r.create("", `{"number":1,"topic":"Fire","n":1}`)
	r.patch(r.branch, changed, `{"n":2}`)
	created := r.create(r.branch, `{"number":2,"topic":"Flood"}`)

	r.expect(0, "environment diff cleanup", changed+` "1 Fire"`, created+` "2 Flood"`)
}
