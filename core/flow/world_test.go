package flow_test

import (
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

type object = map[string]any

// world is the scope Docs of alice with the pipeline review. bob is an editor there, and has shared the invoice doc into it. dan is a stranger.
type world struct {
	*testkit.Solo
	t                 testing.TB
	alice, bob, dan   op.Runner
	docs, review, doc string
}

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := worldIn(t, testkit.New(t))
	t.Cleanup(func() {
		w.equal(w.column(w.Admin(), "compliance.run", object{"checks": "pipeline_integrity,row_integrity,trace_coverage"}, "outcome"), "[passed passed passed]")
		w.Verify()
	})
	return w
}

func worldIn(tb testing.TB, s *testkit.Solo) *world {
	tb.Helper()
	w := &world{Solo: s, t: tb, alice: s.User("alice"), bob: s.User("bob"), dan: s.User("dan")}
	w.docs = w.scope(w.alice)
	w.join(w.docs, "bob", "editor")
	w.review = w.pipeline(w.alice, w.docs, `[{"name":"draft"},{"name":"approved","role":"admin"}]`)
	w.doc = w.shared("invoice")
	return w
}

func (w *world) callAt(as op.Runner, at, name string, in object) object {
	w.t.Helper()
	return testkit.Call(w.t, as, op.Call{Op: name, At: at}, in)
}

func (w *world) equal(got, want any) {
	w.t.Helper()
	testkit.EqualText(w.t, got, want)
}

func (w *world) column(as op.Runner, name string, in object, member string) []any {
	w.t.Helper()
	return column(w.Call(as, name, in), member)
}

func column(page object, member string) (values []any) {
	for _, item := range page["items"].([]any) {
		values = append(values, item.(object)[member])
	}
	return values
}

func (w *world) now() string { return strconv.FormatUint(w.Published(), 10) }

func (w *world) scope(as op.Runner) string {
	return w.Call(as, "scope.create", object{"name": "scope"})["id"].(string)
}

func (w *world) join(scope string, principal urn.ID, role string) op.Runner {
	as := map[urn.ID]op.Runner{"bob": w.bob, "dan": w.dan}[principal]
	if as == nil {
		as = w.User(principal)
	}
	w.Call(w.alice, "scope.add_member", object{"id": scope, "principal_id": principal, "role": role})
	return as
}

func (w *world) pipeline(as op.Runner, scope, stages string) string {
	return w.Call(as, "pipeline.create", object{"name": "review", "scope_id": scope, "stages": op.JSON(stages)})["id"].(string)
}

// shared returns a new object of bob that is shared into Docs.
func (w *world) shared(typ string) string {
	id := w.Call(w.bob, "object.create", object{"type": typ, "data": object{}})["id"].(string)
	w.Call(w.bob, "scope.project", object{"id": w.docs, "object_id": id})
	return id
}

func (w *world) edit(id string) {
	w.Call(w.bob, "object.update", object{"id": id, "data": object{"at": w.now()}})
}

// to returns the input of a move in review, with further members as names and values.
func (w *world) to(id, stage string, more ...any) object {
	in := object{"id": w.review, "object_id": id, "to": stage}
	for i := 0; i < len(more); i += 2 {
		in[more[i].(string)] = more[i+1]
	}
	return in
}

// listed returns one member of the objects in review.
func (w *world) listed(member string) []any {
	w.t.Helper()
	return w.column(w.alice, "pipeline.objects", object{"id": w.review}, member)
}

// undo returns the input of the rollback of the newest entry of an operation.
func (w *world) undo(operation string) object {
	w.t.Helper()
	return object{"entry_id": w.column(w.Admin(), "audit.entries", object{"operation": operation, "outcome": "ok", "order": "-sequence"}, "id")[0]}
}
