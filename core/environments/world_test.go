package environments_test

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

type environmentObject = map[string]any

// The principals have generated IDs, because organizations accept no others.
const (
	alice   = "usr_01890a5d0c1e7000a0000000000000a1"
	bob     = "usr_01890a5d0c1e7000a0000000000000a2"
	carol   = "usr_01890a5d0c1e7000a0000000000000a3"
	dan     = "usr_01890a5d0c1e7000a0000000000000a4"
	unknown = "_01890a5d0c1e7000a0000000000000ff"
)

// environmentWorld is the environment env of alice, with its scope home. bob is an editor there, and has created the note doc in it.
// alice also owns the scope team, in which dan is a viewer. carol is a stranger.
type environmentWorld struct {
	*testkit.Solo
	t                      testing.TB
	alice, bob, carol, dan op.Runner
	env, home, team, doc   string
}

func newEnvironmentWorld(t *testing.T) *environmentWorld {
	t.Parallel()
	w := environmentWorldIn(t, testkit.New(t))
	t.Cleanup(func() {
		checks := environmentObject{"checks": "environment_integrity,row_integrity,trace_coverage"}
		w.equal(w.column(w.Admin(), "compliance.run", checks, "outcome"), "[passed passed passed]")
		w.Verify()
	})
	return w
}

func environmentWorldIn(tb testing.TB, s *testkit.Solo) *environmentWorld {
	tb.Helper()
	w := &environmentWorld{Solo: s, t: tb, alice: s.User(alice), bob: s.User(bob), carol: s.User(carol), dan: s.User(dan)}
	w.team = w.id(w.alice, "scope.create", environmentObject{"name": "Team"})
	w.join(w.team, dan, "viewer")
	env := w.Call(w.alice, "environment.create", environmentObject{"name": "try", "members": []environmentObject{{"principal_id": bob, "role": "editor"}}})
	w.env, w.home = env["id"].(string), env["scope_id"].(string)
	w.doc = w.inside(w.bob, "doc")
	return w
}

// traced sends the headers Weir-Org and Weir-Environment.
type traced struct {
	op.Runner
	trace op.Trace
}

func (r traced) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Trace = r.trace
	return r.Runner.Run(ctx, call)
}

// past reads an earlier revision.
type past struct {
	op.Runner
	at string
}

func (r past) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.At = r.at
	return r.Runner.Run(ctx, call)
}

func (w *environmentWorld) run(as op.Runner, name string, in environmentObject) (environmentObject, error) {
	return testkit.Try(w.t, as, op.Call{Op: name}, in)
}

func (w *environmentWorld) id(as op.Runner, name string, in environmentObject) string {
	w.t.Helper()
	return w.Call(as, name, in)["id"].(string)
}

func (w *environmentWorld) equal(got, want any) {
	w.t.Helper()
	testkit.EqualText(w.t, got, want)
}

// column returns one member of each item of a page.
func (w *environmentWorld) column(as op.Runner, name string, in environmentObject, member string) (values []string) {
	w.t.Helper()
	for _, item := range w.Call(as, name, in)["items"].([]any) {
		values = append(values, fmt.Sprint(item.(environmentObject)[member]))
	}
	return values
}

// lists checks the IDs on a page, in any order.
func (w *environmentWorld) lists(as op.Runner, name string, in environmentObject, ids ...string) {
	w.t.Helper()
	w.equal(slices.Sorted(slices.Values(w.column(as, name, in, "id"))), slices.Sorted(slices.Values(ids)))
}

func (w *environmentWorld) now() string { return strconv.FormatUint(w.Published(), 10) }

func (w *environmentWorld) join(scope, principal, role string) {
	w.t.Helper()
	w.Call(w.alice, "scope.add_member", environmentObject{"id": scope, "principal_id": principal, "role": role})
}

// with adds names and values to an input.
func with(in environmentObject, more ...any) environmentObject {
	for i := 0; i+1 < len(more); i += 2 {
		in[more[i].(string)] = more[i+1]
	}
	return in
}

func note(title string, more ...any) environmentObject {
	return with(environmentObject{"type": "note", "data": environmentObject{"title": title}}, more...)
}

// it returns an input with the ID of the environment.
func (w *environmentWorld) it(more ...any) environmentObject {
	return with(environmentObject{"id": w.env}, more...)
}

func (w *environmentWorld) inside(as op.Runner, title string) string {
	w.t.Helper()
	return w.id(as, "object.create", note(title, "environment_id", w.env))
}

// sharedIn returns a new object of alice that is shared into the environment.
func (w *environmentWorld) sharedIn(title string) string {
	w.t.Helper()
	id := w.id(w.alice, "object.create", note(title))
	w.Call(w.alice, "scope.project", environmentObject{"id": w.home, "object_id": id})
	return id
}

func edit(id, title string) environmentObject {
	return environmentObject{"id": id, "data": environmentObject{"title": title}}
}

func (w *environmentWorld) get(as op.Runner, id string) environmentObject {
	w.t.Helper()
	return w.Call(as, "object.get", environmentObject{"id": id})
}

func (w *environmentWorld) hidden(as op.Runner, id string) {
	w.t.Helper()
	w.equal(w.Refused(fault.NotFound, as, "object.get", environmentObject{"id": id}), w.Refused(fault.NotFound, as, "object.get", environmentObject{"id": "obj" + unknown}))
}

func (w *environmentWorld) status() any {
	w.t.Helper()
	return w.Call(w.alice, "environment.get", w.it())["status"]
}

// entries returns one member of the audit entries with an action, newest first.
func (w *environmentWorld) entries(action, member string) []string {
	w.t.Helper()
	return w.column(w.Admin(), "audit.entries", environmentObject{"action": action, "outcome": "ok", "order": "-sequence"}, member)
}

// undo returns the input of the rollback of the newest entry with an action.
func (w *environmentWorld) undo(action string) environmentObject {
	w.t.Helper()
	return environmentObject{"entry_id": w.entries(action, "id")[0]}
}

// organization returns a new organization of alice in which bob is a member, and the trace of calls in it.
func (w *environmentWorld) organization() (string, op.Trace) {
	w.t.Helper()
	id := w.Call(w.alice, "org.create", environmentObject{"name": "Acme"})["org"].(environmentObject)["id"].(string)
	w.Call(w.bob, "offer.accept", environmentObject{"id": w.id(w.alice, "org.add_member", environmentObject{"id": id, "usr_id": bob, "role": "member"})})
	return id, op.Trace{OrgID: urn.ID(id)}
}

// deny returns a new rule of the cluster that denies an action.
func (w *environmentWorld) deny(action string) string {
	w.t.Helper()
	return w.id(w.Admin(), "rule.create", environmentObject{"name": action, "rule_type": "access", "effect": "deny", "conditions": environmentObject{"action": action}})
}
