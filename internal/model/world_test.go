package model_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/testkit"
)

const crm = `app: crm
scopes:
  staff: {}
  catalog: {public: anyone}
types:
  company:
    schema: {properties: {name: {type: string}}}
    label: [data.name]
  contact:
    schema:
      properties:
        phone: {type: string}
        email: {type: string}
        plan: {default: free}
        company: {type: string}
    defaults: true
    unique:
      email: {paths: [data.email], per: organization}
    references:
      - {path: data.company, type: company, on_delete: restrict}
    rules:
      hide-phone: {redactions: {data.phone: {}}}
      staff-set-the-plan: {paths: [data.plan], unless_member_of: staff}
roles:
  desk: {permissions: [user.read]}
mail_templates:
  verify: {subject: Welcome, text: "${URL}#{{token}} costs $${x} or ${{title}}"}
cluster: {require_contracts: true}
`

// edited returns a text with replacements, each of which must apply.
func edited(tb testing.TB, text string, pairs ...string) string {
	tb.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if !strings.Contains(text, pairs[i]) {
			tb.Fatalf("the model does not contain %q", pairs[i])
		}

		text = strings.Replace(text, pairs[i], pairs[i+1], 1)
	}

	return text
}

func getenv(name string) (string, bool) { return "https://crm.example", name == "URL" }

func tryLoad(tb testing.TB, text string) (*model.Model, error) {
	tb.Helper()

	return model.Load(tb.Context(), model.Source{Name: "-", Stdin: strings.NewReader(text), Getenv: getenv})
}

func load(tb testing.TB, text string) *model.Model {
	tb.Helper()
	m, err := tryLoad(tb, text)
	if err != nil {
		tb.Fatalf("load the model: %v\n%s", err, text)
	}

	return m
}

func write(tb testing.TB, dir, name, text string) string {
	tb.Helper()
	path := filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		tb.Fatal(err)
	}

	return path
}

// world is a store, and one of its administrators.
type world struct {
	*weirtest.Store
	t     *testing.T
	admin op.Runner
}

func newWorld(t *testing.T) *world {
	t.Helper()
	s := weirtest.Start(t)

	return &world{s, t, s.Root}
}

// as returns the world of a new cluster administrator, who has no permission for data.
func (w *world) as(name string) *world {
	w.t.Helper()
	admin := w.Principal(urn.ID(name))
	w.do("principal.permit", `{"id":%q,"permission":"cluster.admin"}`, name)

	return &world{w.Store, w.t, admin}
}

func (w *world) do(operation, input string, args ...any) map[string]any {
	w.t.Helper()

	return call(w.t, w.admin, operation, input, args...)
}

func call(tb testing.TB, as op.Runner, operation, input string, args ...any) map[string]any {
	tb.Helper()

	return testkit.Call(tb, as, callOf(tb, operation), input, args...)
}

func callOf(tb testing.TB, operation string) op.Call {
	tb.Helper()
	o, ok := catalog().Lookup(operation)
	if !ok {
		tb.Fatalf("there is no operation %s", operation)
	}

	return op.Call{Op: operation, Operation: o}
}

func (w *world) diff(text string, options model.Options) *model.Plan {
	w.t.Helper()
	plan, err := load(w.t, text).Diff(w.t.Context(), w.admin, options)
	if err != nil {
		w.t.Fatalf("diff: %v", err)
	}

	return plan
}

func (w *world) tryApply(text string, options model.Options) error {
	w.t.Helper()

	return w.diff(text, options).Apply(w.t.Context(), model.Run{Runner: w.admin})
}

func (w *world) apply(text string, options model.Options) {
	w.t.Helper()
	if err := w.tryApply(text, options); err != nil {
		w.t.Fatalf("apply: %v\n%s", err, text)
	}
}

// applied is apply, and returns the plan with its findings.
func (w *world) applied(text string, options model.Options) *model.Plan {
	w.t.Helper()
	plan := w.diff(text, options)
	if err := plan.Apply(w.t.Context(), model.Run{Runner: w.admin}); err != nil {
		w.t.Fatalf("apply: %v\n%s", err, text)
	}

	return plan
}

// expectChanges compares the headings of the changes in a diff.
func (w *world) expectChanges(text string, options model.Options, want ...string) *model.Plan {
	w.t.Helper()
	plan := w.diff(text, options)
	got := slicesx.Map(plan.Changes, func(c *model.Change) string {
		heading := strings.TrimSpace(c.Action + " " + c.Kind + " " + c.Name)
		if c.WidensAccess {
			heading += " widens"
		}

		return heading
	})

	differs := slices.ContainsFunc(want, func(heading string) bool { return !strings.HasPrefix(heading, model.Claim) })
	if !slices.Equal(got, want) || plan.Differs != differs {
		w.t.Errorf("the diff has the changes %q and differs %t, want %q", got, plan.Differs, want)
	}

	return plan
}

func (w *world) pull(app string) (string, model.Problems) {
	w.t.Helper()
	pulled, err := model.Pull(w.t.Context(), w.admin, app)
	if err != nil {
		w.t.Fatalf("pull: %v", err)
	}

	text, err := pulled.YAML()
	if err != nil {
		w.t.Fatalf("print the model: %v", err)
	}

	return string(text), pulled.Findings
}

// watched is a runner that calls after when a command has succeeded. An error of after replaces the reply.
type watched struct {
	op.Runner
	after func(call *op.Call) error
}

func (r watched) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	reply, err := r.Runner.Run(ctx, call)
	if err == nil && (call.Items != nil || call.Operation.Kind == op.KindCommand) {
		err = r.after(call)
	}

	return reply, err
}

var catalog = sync.OnceValue(func() *op.Catalog { return core.NewCatalog() })

var errInterrupted = errors.New("interrupted")

var (
	plain = model.Options{}
	prune = model.Options{Prune: true}
)
