package deployments_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

type (
	deploymentObject = map[string]any
	list             = []any
)

// deploymentWorld is the scope site of alice with the shared object page. ann and abe are its administrators, ed and runner its editors, and vi
// a viewer. dan is a stranger.
type deploymentWorld struct {
	*testkit.Solo
	t          testing.TB
	tokens     map[string]string
	site, page string
}

func newDeploymentWorld(tb testing.TB) *deploymentWorld {
	tb.Helper()
	w := &deploymentWorld{Solo: testkit.New(tb), t: tb}
	w.tokens = map[string]string{"root": w.Root}
	for _, name := range strings.Fields("alice ann abe ed runner vi dan") {
		w.tokens[name] = w.Token(urn.ID(name))
	}
	w.site = w.id("alice", "scope.create", deploymentObject{"name": "Site"})
	for _, member := range [][2]string{{"ann", "admin"}, {"abe", "admin"}, {"ed", "editor"}, {"runner", "editor"}, {"vi", "viewer"}} {
		w.join(member[0], member[1])
	}
	w.page = w.share("one")
	return w
}

// scenario runs a test in a new world, and then the compliance check of the layer.
func scenario(t *testing.T, test func(w *deploymentWorld)) {
	t.Helper()
	t.Parallel()
	w := newDeploymentWorld(t)
	test(w)
	w.Verify()
	w.consistent()
}

func (w *deploymentWorld) consistent() {
	w.t.Helper()
	out := text(w.Call(w.as("root"), "compliance.run", deploymentObject{"checks": "deployment_gate_consistency"}))
	if !strings.Contains(out, `"violations":[]`) || strings.Contains(out, "not present") {
		w.t.Fatal(out)
	}
}

func (w *deploymentWorld) join(principal, role string) {
	w.t.Helper()
	w.Call(w.as(principal), "offer.accept", deploymentObject{"id": w.id("alice", "scope.add_member", deploymentObject{"id": w.site, "principal_id": principal, "role": role})})
}

func (w *deploymentWorld) remove(principal string) {
	w.t.Helper()
	w.Call(w.as("alice"), "scope.remove_member", deploymentObject{"id": w.site, "principal_id": principal})
}

func (w *deploymentWorld) share(html string) string {
	w.t.Helper()
	id := w.id("alice", "object.create", deploymentObject{"type": "page", "data": deploymentObject{"html": html}})
	w.Call(w.as("alice"), "scope.project", deploymentObject{"id": w.site, "object_id": id})
	return id
}

func (w *deploymentWorld) edit(html string) {
	w.t.Helper()
	w.Call(w.as("alice"), "object.update", deploymentObject{"id": w.page, "data": deploymentObject{"html": html}})
}

func (w *deploymentWorld) target(gates ...any) string {
	w.t.Helper()
	return w.id("alice", "target.create", deploymentObject{"name": "web", "scope_id": w.site, "runner_id": "runner", "config": deploymentObject{"host": "internal-name"}, "gates": append(list{}, gates...)})
}

// pipeline returns a pipeline with the stage approved, and its gate.
func (w *deploymentWorld) pipeline() (id string, gate deploymentObject) {
	w.t.Helper()
	id = w.id("alice", "pipeline.create", deploymentObject{"name": "review", "scope_id": w.site, "stages": list{deploymentObject{"name": "approved"}}})
	return id, deploymentObject{"name": "staged", "pipeline_id": id, "stage": "approved"}
}

func (w *deploymentWorld) move(pipeline, id string) {
	w.t.Helper()
	w.Call(w.as("alice"), "pipeline.move", deploymentObject{"id": pipeline, "object_id": id, "to": "approved"})
}

func admins(count int) deploymentObject {
	return deploymentObject{"name": "review", "count": count, "role": "admin"}
}

// deny binds a rule with conditions.
func (w *deploymentWorld) deny(conditions deploymentObject, targetType, target string) {
	w.t.Helper()
	rule := w.id("root", "rule.create", deploymentObject{"name": fmt.Sprint("rule", w.Published()), "rule_type": "access", "effect": "deny", "conditions": conditions})
	w.Call(w.as("root"), "rule.bind", deploymentObject{"id": rule, "target_type": targetType, "target_id": target})
}

func (w *deploymentWorld) deploy(target string) string {
	w.t.Helper()
	return w.id("ed", "deployment.create", deploymentObject{"id": target})
}

// reserve returns the lease of the job of a target, as the input of job.ack; nil if there is none.
func (w *deploymentWorld) reserve(as, target string) deploymentObject {
	w.t.Helper()
	jobs, _ := w.Call(w.as(as), "queue.reserve", deploymentObject{"queue": "deploy." + target, "names": list{"weir.deploy"}})["jobs"].(list)
	if len(jobs) == 0 {
		return nil
	}
	return deploymentObject{"id": jobs[0].(deploymentObject)["id"], "lease_token": jobs[0].(deploymentObject)["lease_token"]}
}

func (w *deploymentWorld) succeed(target string) {
	w.t.Helper()
	w.Call(w.as("runner"), "job.ack", deploymentWith(w.reserve("runner", target), "result", deploymentObject{"files": 1}))
}

func (w *deploymentWorld) fail(target string) {
	w.t.Helper()
	w.Call(w.as("runner"), "job.fail", deploymentWith(deploymentWith(w.reserve("runner", target), "retryable", false), "error", deploymentObject{"code": "exit-100"}))
}

func deploymentWith(o deploymentObject, name string, value any) deploymentObject {
	o[name] = value
	return o
}

// has checks members of a deployment or a target.
func (w *deploymentWorld) has(id string, want deploymentObject) {
	w.t.Helper()
	noun := map[string]string{"dep": "deployment", "tgt": "target"}[id[:3]]
	w.contains(w.Call(w.as("alice"), noun+".get", deploymentObject{"id": id}), want)
}

func (w *deploymentWorld) contains(got, want deploymentObject) {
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

func (w *deploymentWorld) equal(got, want any) {
	w.t.Helper()
	if text(got) != text(want) {
		w.t.Fatalf("got %s, want %s", text(got), text(want))
	}
}

// as returns a runner with the token that is stored under a name.
func (w *deploymentWorld) as(name string) op.Runner {
	return w.As(w.tokens[name])
}

func (w *deploymentWorld) id(as, name string, in deploymentObject) string {
	w.t.Helper()
	return w.Call(w.as(as), name, in)["id"].(string)
}

func (w *deploymentWorld) invalid(pointer, as, name string, in deploymentObject) {
	w.t.Helper()
	w.equal(w.Refused(fault.ValidationFailed, w.as(as), name, in)["pointer"], pointer)
}

// deploymentColumn returns one member of each item of a page.
func deploymentColumn(page deploymentObject, name string) list {
	values := list{}
	for _, item := range page["items"].(list) {
		values = append(values, item.(deploymentObject)[name])
	}
	return values
}
