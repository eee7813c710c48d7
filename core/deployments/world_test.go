package deployments_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/testkit"
)

type (
	object = map[string]any
	list   = []any
)

// world is the scope site of alice with the shared object page. ann and abe are its administrators, ed and runner its editors, and vi
// a viewer. dan is a stranger.
type world struct {
	*testkit.Solo
	t          testing.TB
	tokens     map[string]string
	site, page string
}

func newWorld(tb testing.TB) *world {
	tb.Helper()
	w := &world{Solo: testkit.New(tb), t: tb}
	w.tokens = map[string]string{"root": w.Root}
	for _, name := range strings.Fields("alice ann abe ed runner vi dan") {
		w.tokens[name] = w.Token(urn.ID(name))
	}
	w.site = w.id("alice", "scope.create", object{"name": "Site"})
	for _, member := range [][2]string{{"ann", "admin"}, {"abe", "admin"}, {"ed", "editor"}, {"runner", "editor"}, {"vi", "viewer"}} {
		w.join(member[0], member[1])
	}
	w.page = w.share("one")
	return w
}

// scenario runs a test in a new world, and then the compliance check of the layer.
func scenario(t *testing.T, test func(w *world)) {
	t.Helper()
	t.Parallel()
	w := newWorld(t)
	test(w)
	w.Verify()
	w.consistent()
}

func (w *world) consistent() {
	w.t.Helper()
	out := text(w.call("root", "compliance.run", object{"checks": "deployment_gate_consistency"}))
	if !strings.Contains(out, `"violations":[]`) || strings.Contains(out, "not present") {
		w.t.Fatal(out)
	}
}

func (w *world) join(principal, role string) {
	w.t.Helper()
	w.call(principal, "offer.accept", object{"id": w.id("alice", "scope.add_member", object{"id": w.site, "principal_id": principal, "role": role})})
}

func (w *world) remove(principal string) {
	w.t.Helper()
	w.call("alice", "scope.remove_member", object{"id": w.site, "principal_id": principal})
}

func (w *world) share(html string) string {
	w.t.Helper()
	id := w.id("alice", "object.create", object{"type": "page", "data": object{"html": html}})
	w.call("alice", "scope.project", object{"id": w.site, "object_id": id})
	return id
}

func (w *world) edit(html string) {
	w.t.Helper()
	w.call("alice", "object.update", object{"id": w.page, "data": object{"html": html}})
}

func (w *world) target(gates ...any) string {
	w.t.Helper()
	return w.id("alice", "target.create", object{"name": "web", "scope_id": w.site, "runner_id": "runner", "config": object{"host": "internal-name"}, "gates": append(list{}, gates...)})
}

// pipeline returns a pipeline with the stage approved, and its gate.
func (w *world) pipeline() (id string, gate object) {
	w.t.Helper()
	id = w.id("alice", "pipeline.create", object{"name": "review", "scope_id": w.site, "stages": list{object{"name": "approved"}}})
	return id, object{"name": "staged", "pipeline_id": id, "stage": "approved"}
}

func (w *world) move(pipeline, id string) {
	w.t.Helper()
	w.call("alice", "pipeline.move", object{"id": pipeline, "object_id": id, "to": "approved"})
}

func admins(count int) object { return object{"name": "review", "count": count, "role": "admin"} }

// deny binds a rule with conditions.
func (w *world) deny(conditions object, targetType, target string) {
	w.t.Helper()
	rule := w.id("root", "rule.create", object{"name": fmt.Sprint("rule", w.Published()), "rule_type": "access", "effect": "deny", "conditions": conditions})
	w.call("root", "rule.bind", object{"id": rule, "target_type": targetType, "target_id": target})
}

func (w *world) deploy(target string) string {
	w.t.Helper()
	return w.id("ed", "deployment.create", object{"id": target})
}

// reserve returns the lease of the job of a target, as the input of job.ack; nil if there is none.
func (w *world) reserve(as, target string) object {
	w.t.Helper()
	jobs, _ := w.call(as, "queue.reserve", object{"queue": "deploy." + target, "names": list{"weir.deploy"}})["jobs"].(list)
	if len(jobs) == 0 {
		return nil
	}
	return object{"id": jobs[0].(object)["id"], "lease_token": jobs[0].(object)["lease_token"]}
}

func (w *world) succeed(target string) {
	w.t.Helper()
	w.call("runner", "job.ack", with(w.reserve("runner", target), "result", object{"files": 1}))
}

func (w *world) fail(target string) {
	w.t.Helper()
	w.call("runner", "job.fail", with(with(w.reserve("runner", target), "retryable", false), "error", object{"code": "exit-100"}))
}

func with(o object, name string, value any) object {
	o[name] = value
	return o
}

// has checks members of a deployment or a target.
func (w *world) has(id string, want object) {
	w.t.Helper()
	noun := map[string]string{"dep": "deployment", "tgt": "target"}[id[:3]]
	w.contains(w.call("alice", noun+".get", object{"id": id}), want)
}

func (w *world) contains(got, want object) {
	w.t.Helper()
	for name, value := range want {
		if text(got[name]) != text(value) {
			w.t.Fatalf("%s is %s, want %s, in %s", name, text(got[name]), text(value), text(got))
		}
	}
}

func text(v any) string {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(b)
}

func (w *world) equal(got, want any) {
	w.t.Helper()
	if text(got) != text(want) {
		w.t.Fatalf("got %s, want %s", text(got), text(want))
	}
}

func (w *world) try(r op.Runner, call op.Call, in object) (out object, _ error) {
	call.Input = op.JSON(text(in))
	reply, err := r.Run(w.t.Context(), &call)
	if err == nil && len(reply.Output) > 0 {
		err = json.Unmarshal(reply.Output, &out)
	}
	return out, err
}

func (w *world) call(as, name string, in object) object {
	w.t.Helper()
	out, err := w.try(w.As(w.tokens[as]), op.Call{Op: name}, in)
	if err != nil {
		w.t.Fatalf("%s: %s %v: %v", as, name, in, err)
	}
	return out
}

func (w *world) id(as, name string, in object) string {
	w.t.Helper()
	return w.call(as, name, in)["id"].(string)
}

// refused checks the code of a call, and returns the members of its fault, and its first pointer.
func (w *world) refused(code fault.Code, as, name string, in object) object {
	w.t.Helper()
	_, err := w.try(w.As(w.tokens[as]), op.Call{Op: name}, in)
	f, ok := fault.Of(err)
	if !ok || f.Code != code {
		w.t.Fatalf("%s: %s: got %v, want %s", as, name, err, code)
	}
	members := object{}
	for _, m := range f.Members {
		members[m.Name] = m.Value
	}
	if len(f.Items) > 0 {
		members["pointer"] = f.Items[0].Pointer
	}
	return members
}

func (w *world) invalid(pointer, as, name string, in object) {
	w.t.Helper()
	w.equal(w.refused(fault.ValidationFailed, as, name, in)["pointer"], pointer)
}

// column returns one member of each item of a page.
func column(page object, name string) list {
	values := list{}
	for _, item := range page["items"].(list) {
		values = append(values, item.(object)[name])
	}
	return values
}
