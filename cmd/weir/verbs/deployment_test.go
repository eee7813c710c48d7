package verbs_test

import (
	"context"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// deployingUser is an editor whose target has one page. Other principals take one step before each of its calls of deployment.get.
type deployingUser struct {
	*verbsUser
	alice        op.Runner
	page, target string
	steps        []func(u *deployingUser)
}

func newDeployingUser(t *testing.T, settings string) *deployingUser {
	s := testkit.New(t)
	u := &deployingUser{verbsUser: newUser(t, s, "ed"), alice: s.User("alice")}
	site := s.Call(u.alice, "scope.create", `{"name":"Site"}`)["id"]
	s.Call(u.alice, "scope.add_member", `{"id":%q,"principal_id":"ed","role":"editor"}`, site)
	u.page = s.Call(u.alice, "object.create", `{"type":"page","data":{"html":"one\u001b"},"scope_id":%q}`, site)["id"].(string)
	u.target = s.Call(u.alice, "target.create", `{"name":"web","scope_id":%q%s}`, site, settings)["id"].(string)
	return u
}

func (u *deployingUser) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if call.Op == "deployment.get" && len(u.steps) > 0 {
		u.steps[0](u)
		u.steps = u.steps[1:]
	}
	return u.verbsUser.Run(ctx, call)
}

func (u *deployingUser) newest() any {
	return u.store.Call(u.alice, "deployment.list", `{"id":%q}`, u.target)["items"].([]any)[0].(map[string]any)["id"]
}

func (u *deployingUser) endRun(operation, more string) {
	job := u.store.Call(u.alice, "queue.reserve", `{"queue":"deploy.%s"}`, u.target)["jobs"].([]any)[0].(map[string]any)
	u.store.Call(u.alice, operation, `{"id":%q,"lease_token":%q%s}`, job["id"], job["lease_token"], more)
}

func TestDeploymentWait(t *testing.T) {
	size.Long(t)
	const approval, locked = `,"gates":[{"name":"review","role":"admin"}]`, `,"locked":true`
	type steps = []func(u *deployingUser)
	idle := func(*deployingUser) {}
	succeed := func(u *deployingUser) { u.endRun("job.ack", "") }
	fail := func(u *deployingUser) { u.endRun("job.fail", `,"retryable":false,"error":{"code":"broken"}`) }
	approve := func(u *deployingUser) { u.store.Call(u.alice, "deployment.approve", `{"id":%q}`, u.newest()) }
	reject := func(u *deployingUser) {
		u.store.Call(u.alice, "deployment.approve", `{"id":%q,"reject":true}`, u.newest())
	}
	for name, c := range map[string]struct {
		settings, flags string
		busy            bool
		steps           steps
		status          int
		want            string
	}{
		"blocked without the flag": {settings: locked, want: "warning: deployment 1 is pending, blocked by target-locked"},
		"success":                  {flags: "--wait", steps: steps{idle, succeed}, want: `"status":"deployed"`},
		"failure":                  {flags: "--wait", steps: steps{fail}, status: 1, want: "it is failed (job_dead)"},
		"blocked":                  {settings: locked, flags: "--wait", status: 1, want: "blocked by target-locked"},
		"approval":                 {settings: approval, flags: "--wait", steps: steps{idle, approve, succeed}, want: "waiting: deployment 1 is pending"},
		"rejection":                {settings: approval, flags: "--wait", steps: steps{idle, reject}, status: 1, want: "blocked by review"},
		"busy":                     {busy: true, flags: "--wait", steps: steps{idle, succeed, succeed}, want: `"status":"deployed"`},
		"timeout":                  {settings: approval, flags: "--wait --timeout 300ms", status: 1, want: "it was not cancelled"},
	} {
		t.Run(name, func(t *testing.T) {
			u := newDeployingUser(t, c.settings)
			if c.busy {
				u.store.Call(u.alice, "deployment.create", `{"id":%q}`, u.target)
			}
			u.steps = c.steps
			out, err := runOn(t, u, "", strings.Fields("deployment create -o json "+u.target+" "+c.flags)...)
			if err != nil {
				out += err.Error()
			}
			if failure.Status(err) != c.status || !strings.Contains(out, c.want) {
				t.Errorf("got the status %d and %s", failure.Status(err), out)
			}
		})
	}
}

func TestDeploymentDiffAsText(t *testing.T) {
	u := newDeployingUser(t, "")
	u.store.Call(u.alice, "deployment.create", `{"id":%q}`, u.target)
	u.endRun("job.ack", "")
	u.store.Call(u.alice, "object.patch", `{"id":%q,"patch":{"html":"two","a\u001b":1}}`, u.page)
	id := u.store.Call(u.alice, "deployment.create", `{"id":%q}`, u.target)["id"].(string)
	out, err := runOn(t, u, "", "deployment", "diff", id)
	testkit.EqualText(t, err, nil)
	testkit.EqualText(t, out, "changed page "+u.page+", version 1 to 2\n  + a\uFFFD: 1\n  - html: \"one\\u001b\"\n  + html: \"two\"\n")
}
