package unique_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	task "github.com/weir-store/weir/worker/unique"
)

// world is a store whose builds advance only when a test asks for it.
type world struct {
	*testkit.Solo
	t              *testing.T
	turns          unique.Turns
	root, ann, bob actor
}

func newWorld(t *testing.T) *world {
	t.Helper()
	t.Parallel()
	w := &world{Solo: testkit.New(t), t: t}
	w.root, w.ann, w.bob = actor{w: w, token: w.Root}, w.user(1), w.user(2)
	return w
}

func (w *world) user(n int) actor {
	id := urn.ID(fmt.Sprintf("usr_01890a5d0c1e7000a0000000000000a%d", n))
	return actor{w: w, id: id, token: w.Token(id)}
}

// company creates an organization, and returns its owner and an editor with calls that name it.
func (w *world) company(owner, member actor) (actor, actor) {
	var out struct{ Org struct{ ID urn.ID } }
	owner.decode(&out, "org.create", `{"name":"Acme","slug":"acme-%d"}`, w.Length())
	owner.org, member.org = out.Org.ID, out.Org.ID
	w.Call(w.root, "org.add_member", `{"id":%q,"usr_id":%q,"role":"editor"}`, out.Org.ID, member.id)
	return owner, member
}

// step commits one step of a build or removal, and reports whether there was one.
func (w *world) step() bool {
	w.t.Helper()
	more, err := task.Step(w.t.Context(), w.Gateway, &w.turns)
	if err != nil {
		w.t.Fatal(err)
	}
	return more
}

// finish commits all steps, and returns their number.
func (w *world) finish() (steps int) {
	w.t.Helper()
	for w.step() {
		steps++
	}
	return steps
}

// violations returns the results of the compliance checks that fail.
func (w *world) violations(checks ...string) (found []string) {
	w.t.Helper()
	for _, r := range testkit.Checks(w.t, w.Admin(), checks...) {
		if r.Outcome == compliance.Failed {
			found = append(found, fmt.Sprintf("%+v", r))
		}
	}
	return found
}

func (w *world) verify() {
	w.t.Helper()
	if found := w.violations("unique_integrity", "row_integrity"); found != nil {
		w.t.Fatal(found)
	}
}

// actor makes calls with one token.
type actor struct {
	w              *world
	id, org        urn.ID
	token, request string
}

// Run implements op.Runner.
func (a actor) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	sent := *call
	sent.Token, sent.Trace.OrgID, sent.RequestID = a.token, a.org, a.request
	return a.w.Run(ctx, &sent)
}

// output returns the undecoded output of an operation that must succeed.
func (a actor) output(name, format string, args ...any) op.JSON {
	a.w.t.Helper()
	reply, err := a.Run(a.w.t.Context(), &op.Call{Op: name, Input: fmt.Appendf(nil, format, args...)})
	if err != nil {
		a.w.t.Fatalf("%s %.200s: %v", name, fmt.Sprintf(format, args...), err)
	}
	return reply.Output
}

func (a actor) decode(out any, name, format string, args ...any) {
	a.w.t.Helper()
	if err := json.Unmarshal(a.output(name, format, args...), out); err != nil {
		a.w.t.Fatal(err)
	}
}

const createUser = `{"type":"user","data":{"email":%q}}`

// create creates an object with an address.
func (a actor) create(email string) urn.ID {
	a.w.t.Helper()
	return urn.ID(a.w.Call(a, "object.create", createUser, email)["id"].(string))
}

func (a actor) taken(email string) {
	a.w.t.Helper()
	a.w.Refused(fault.AlreadyExists, a, "object.create", createUser, email)
}

func (a actor) set(id urn.ID, email string) {
	a.w.t.Helper()
	a.w.Call(a, "object.update", `{"id":%q,"data":{"email":%q}}`, id, email)
}

// fill creates objects with the addresses prefix0, prefix1 and so on.
func (a actor) fill(prefix string, n int) {
	a.w.t.Helper()
	var items []string
	for i := range n {
		items = append(items, fmt.Sprintf(createUser, fmt.Sprint(prefix, i)))
		if len(items) == 500 || i == n-1 {
			a.w.Call(a, "object.create_many", `{"items":[%s]}`, strings.Join(items, ","))
			items = nil
		}
	}
}

// constrain creates the constraint email.
func (a actor) constrain(per string) {
	a.w.t.Helper()
	a.w.Call(a, "unique.create", `{"type":"user","name":"email","paths":["data.email"],"per":%q}`, per)
}

func (a actor) unconstrain() {
	a.w.t.Helper()
	a.w.Call(a, "unique.delete", `{"type":"user","name":"email"}`)
}

// constraint returns the first constraint that the actor lists.
func (a actor) constraint() unique.Info {
	a.w.t.Helper()
	var page unique.Listed
	a.decode(&page, "unique.list", `{"type":"user"}`)
	return page.Items[0]
}

// expect fails the test unless the status and the cause of the first constraint are want.
func (a actor) expect(want string) {
	a.w.t.Helper()
	if c := a.constraint(); strings.TrimSpace(c.Status+" "+c.Cause) != want {
		a.w.t.Fatalf("the constraint is %s %s, want %s", c.Status, c.Cause, want)
	}
}

// share shares an object into the organization of the actor.
func (a actor) share(id urn.ID) {
	a.w.t.Helper()
	a.w.Call(a, "scope.project", `{"id":%q,"object_id":%q,"level":"write"}`, a.org, id)
}
