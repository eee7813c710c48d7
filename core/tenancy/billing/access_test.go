package billing_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// billingCalls are the operations in groups with the same access: reads of an organization, writes to it, plan.list and plan.set.
var billingCalls = [4]map[string]string{
	{"usage.get": `{"id":$org}`, "subscription.list": `{"id":$org}`, "invoice.list": `{"id":$org}`, "invoice.get": `{"id":$org,"month":"current"}`},
	{"usage.record": `{"id":$org,"events":[{"metric":"emails","amount":-1,"key":"k"}]}`, "subscription.set": `{"id":$org,"plan":"pro"}`},
	{"plan.list": `{}`},
	{"plan.set": `{"name":"other","currency":"EUR"}`},
}

// newBilledWorld returns an organization that owes 1000.
func newBilledWorld(t *testing.T) *billingWorld {
	t.Helper()
	w := newBillingWorld(t)
	w.plan("pro", `"prices":[{"amount":900},{"metric":"emails","amount":2}]`)
	w.subscribe("pro")
	w.use("emails", 50)
	return w
}

type impersonator struct {
	op.Runner
	id urn.ID
}

func (i impersonator) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Impersonation = i.id
	return i.Runner.Run(ctx, call)
}

// Owners and admins read the billing of their organization, but cannot change it without a cluster permission.
// For callers outside the organization and without a permission, it does not exist.
func TestAccessToBilling(t *testing.T) {
	t.Parallel()
	w := newBilledWorld(t)
	stranger, writer := w.User(sam), w.holder("writer", op.WriteBilling)
	w.newOrg(stranger)
	token := func(as op.Runner, name, format string, args ...any) op.Runner {
		return w.As(w.field("token", as, name, format, args...))
	}
	service := w.field("id", w.owner, "principal.create", `{"kind":"service","org_id":$org}`)
	const joined = "usr_01890a5d0c1e7000a0000000000000e1"
	joinedWriter := w.member(joined, "viewer")
	w.must(w.Admin(), "principal.permit", `{"id":%q,"permission":"billing.write"}`, joined)
	impersonation := urn.ID(w.field("id", w.Admin(), "impersonation.start", `{"user_id":%q,"reason":"a question about a bill","mode":"write"}`, ann))
	const agent, orgKey = `{"name":"assistant","scopes":["usage.*","subscription.*","invoice.*","plan.*"]}`, `{"id":%q,"name":"k","org_id":$org}`
	const ok, no, confined, hidden = fault.Code(""), fault.PermissionDenied, fault.InsufficientScope, fault.NotFound
	for _, row := range []struct {
		name string
		as   op.Runner
		want [4]fault.Code
	}{
		{"owner", w.owner, [4]fault.Code{ok, no, no, no}},
		{"admin", w.member(bea, "admin"), [4]fault.Code{ok, no, no, no}},
		{"member", w.member(cyd, "member"), [4]fault.Code{no, no, no, no}},
		{"owner's key for the organization", token(w.owner, "key.create", orgKey, ann), [4]fault.Code{ok, confined, confined, confined}},
		{"service account of the organization", token(w.owner, "key.create", `{"id":%q,"name":"k"}`, service), [4]fault.Code{no, confined, confined, confined}},
		{"writer's key for the organization", token(joinedWriter, "key.create", orgKey, joined), [4]fault.Code{no, confined, confined, confined}},
		{"owner's agent", token(w.owner, "agent.create", agent), [4]fault.Code{ok, no, no, no}},
		{"writer's agent", token(writer, "agent.create", agent), [4]fault.Code{hidden, no, no, no}},
		{"impersonated owner", impersonator{w.Admin(), impersonation}, [4]fault.Code{ok, no, no, no}},
		{"host for the owner", w.For(w.hostToken, ann), [4]fault.Code{ok, no, no, no}},
		{"host for a stranger", w.For(w.hostToken, sam), [4]fault.Code{hidden, hidden, no, no}},
		{"owner of another organization", stranger, [4]fault.Code{hidden, hidden, no, no}},
		{"host", w.host, [4]fault.Code{ok, ok, ok, ok}},
		{"cluster.admin", w.Admin(), [4]fault.Code{ok, ok, ok, ok}},
		{"billing.read", w.holder("reader", op.ReadBilling), [4]fault.Code{ok, no, ok, no}},
		{"billing.write", writer, [4]fault.Code{no, ok, no, ok}},
	} {
		for group, calls := range billingCalls {
			for name, input := range calls {
				_, err := w.run(row.as, op.Call{Op: name}, input)
				if want := row.want[group]; (err == nil) != (want == ok) || err != nil && !fault.Is(err, want) {
					t.Errorf("%s as %s: got %v, want %q", name, row.name, err, want)
				}
				if group < 2 && row.want[group] == hidden {
					const unknown = "org_01890a5d0c1e7000a0000000000000ff"
					_, other := w.run(row.as, op.Call{Op: name}, strings.ReplaceAll(input, "$org", `"`+unknown+`"`))
					f, _ := fault.Of(err)
					g, _ := fault.Of(other)
					w.equal(fmt.Sprintf("%#v", f), strings.ReplaceAll(fmt.Sprintf("%#v", g), unknown, string(w.org)))
				}
			}
		}
	}
	w.org = "org_01890a5d0c1e7000a0000000000000ff"
	for _, calls := range billingCalls[:2] {
		for name, input := range calls {
			w.refused(fault.NotFound, w.host, name, "%s", input)
		}
	}
}

func TestOrganizationCannotObstructBilling(t *testing.T) {
	t.Parallel()
	rule := func(members string) func(*billingWorld) {
		return func(w *billingWorld) {
			id := w.field("id", w.owner, "rule.create", `{"name":"r","effect":"deny","scope_id":$org,%s}`, members)
			for _, target := range [][2]any{{"principal", host}, {"principal", bea}, {"object_type", "usage"}, {"object_type", "subscription"}} { // may be refused
				_, _ = w.run(w.owner, op.Call{Op: "rule.bind"}, fmt.Sprintf(`{"id":%q,"target_type":%q,"target_id":%q}`, id, target[0], target[1]))
			}
			w.must(w.owner, "rule.bind", `{"id":%q,"target_type":"scope","target_id":$org}`, id)
		}
	}
	for name, obstruct := range map[string]func(*billingWorld){
		"deny rule":  rule(`"rule_type":"access"`),
		"rate limit": rule(`"rule_type":"rate_limit","conditions":{"rate_limit":{"max_count":1,"window_seconds":3600}}`),
		"freeze":     func(w *billingWorld) { w.must(w.owner, "org.freeze", `{"id":$org}`) },
		"suspension": func(w *billingWorld) { w.must(w.host, "org.suspend", `{"id":$org}`) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newBilledWorld(t)
			w.plan("max", `"prices":[{"amount":5000},{"metric":"emails","amount":3}]`)
			member := w.member(bea, "member")
			for _, p := range []op.Permission{op.ReadBilling, op.WriteBilling} {
				w.must(w.Admin(), "principal.permit", `{"id":%q,"permission":%q}`, bea, p)
			}
			obstruct(w)
			for _, w.host = range []op.Runner{member, w.host} {
				for _, plan := range []string{"pro", "max"} {
					w.subscribe(plan)
					w.use("emails", 10)
				}
				for name, input := range billingCalls[0] {
					w.must(w.host, name, "%s", input)
				}
			}
			w.advance("2026-02-04")
			w.equal(w.invoices()[1], fmt.Sprint("2026-01 final max ", 5000+(50+4*10)*3))
			w.equal(w.events(w.host, "invoice.*"), "[invoice.finalized]")
		})
	}
}

func TestOwnerCannotRollBackBilling(t *testing.T) {
	t.Parallel()
	w := newBilledWorld(t)
	w.advance("2026-02-04")
	w.plan("max", `"prices":[{"amount":5000},{"metric":"emails","amount":3}],"limits":[{"metric":"emails","window":"day","limit":10}]`)
	w.subscribe("max")
	// The subscription and the usage follow an entry that the owner may roll back.
	w.must(w.owner, "org.update", `{"id":$org,"name":"Acme"}`)
	parent := w.lastEntry("scope")
	for name, input := range map[string]string{"usage.record": fmt.Sprintf(enforced, usageEvent("emails", 10, "k")), "subscription.set": `{"id":$org,"plan":"pro","effective_at":"2026-03-01T00:00:00Z"}`} {
		if _, err := w.run(w.host, op.Call{Op: name, RequestID: "request-1", Trace: op.Trace{ParentID: parent}}, input); err != nil {
			t.Fatal(err)
		}
	}
	bill := func() string { return fmt.Sprint(w.invoices(), w.subscriptions(), w.usage("event")) }
	before := bill()
	w.equal(w.invoices(), "[2026-02 draft max 5030 2026-01 final pro 1000]")

	selections := []string{
		`"entity":"subscription","target":$org,"at":"1"`, `"entity":"plan","target":"max","at":"1"`, `"request_id":"request-1"`,
		fmt.Sprintf(`"actor_id":%q,"since":"2026-01-01T00:00:00Z","scope_id":$org`, host),
	}
	for _, entity := range []string{"usage", "invoice", "plan", "subscription", "quota"} {
		for _, e := range w.entries(entity) {
			selections = append(selections, fmt.Sprintf(`"entry_id":%q,"mode":"overwrite"`, e.ID))
		}
	}
	for _, selection := range append(selections, fmt.Sprintf(`"entry_id":%q,"cascade":true`, parent)) {
		for _, as := range []op.Runner{w.owner, w.For(w.hostToken, ann)} {
			for _, partial := range []string{"", `,"partial":true`} {
				_, err := w.run(as, op.Call{Op: "rollback.create"}, "{"+selection+partial+"}")
				if f, ok := fault.Of(err); ok && !slices.Contains([]fault.Code{fault.NotFound, fault.RollbackDenied, fault.RollbackFailed}, f.Code) {
					t.Errorf("%s: %v", selection, err)
				}
			}
		}
		if got := bill(); got != before {
			t.Fatalf("after a rollback of %s the bill is %s, want %s", selection, got, before)
		}
	}
	w.Verify()
}
