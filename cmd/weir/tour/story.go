package tour

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// state contains the principals and objects of the story.
type state struct {
	alice, bob, assistant user
	// rent is the invoice that Bob can read for a time; laptop is never shared.
	rent, laptop, scope urn.ID
	// shared is a revision at which Bob could read the invoice for the rent.
	shared uint64
}

// open is the filter of all queries in the story.
const open = "data.status = 'open'"

var story = []step{
	{"Start a cluster", "Weir stores JSON objects, with access control and an audit trail. Raft replicates them to every node.", form},
	{"Share", "Alice keeps invoices. They are private until they are shared into a scope, in which Bob is a viewer.", share},
	{"Query", "Both list the invoices with " + open + ". Weir returns only what the caller can read.", query},
	{"Revoke on another node", "Once one node acknowledges a revocation, all nodes enforce it. No cache has to expire.", revoke},
	{"Undo an agent's mistake", "Alice lets an AI agent tidy up, with its own key and a part of Alice's rights. One call undoes its work.", undo},
	{"Review an agent's proposal", "In a branch, an agent works on the same objects, but nothing is live until Alice has read and merged it.", review},
	{"Kill the leader", "The other two nodes elect a new leader. No acknowledged change is lost.", killLeader},
	{"Prove what happened", "Every change and every rejected request is an entry of a signed hash chain.", prove},
}

func form(ctx context.Context, t *tour) error {
	if err := start(ctx, t.nodes...); err != nil {
		return err
	}
	leader, err := t.leader(ctx)
	if err != nil {
		return err
	}
	t.report("%d processes are ready, and %s is the leader", len(t.nodes), leader.Name)
	if t.alice, err = t.createUser(ctx, "Alice"); err != nil {
		return err
	}
	if t.bob, err = t.createUser(ctx, "Bob"); err != nil {
		return err
	}
	t.report("Alice and Bob are users, each with an API key")
	return nil
}

func share(ctx context.Context, t *tour) error {
	alice := t.as(t.alice.token)
	var ids []urn.ID
	for _, data := range []string{`{"for":"rent","status":"open"}`, `{"for":"laptop","status":"open"}`, `{"for":"coffee","status":"paid"}`} {
		o, err := objects.Create.Call(ctx, alice, objects.CreateInput{Type: "invoice", Data: op.JSON(data)})
		if err != nil {
			return err
		}
		ids = append(ids, o.ID)
		t.report("Alice creates %s", o.Data)
	}
	t.rent, t.laptop = ids[0], ids[1]
	if err := t.bobGets404(ctx, t.nodes[0], ""); err != nil {
		return err
	}
	t.report("Bob requests the invoice for rent: 404, as if it did not exist")
	scope, err := tenancy.Create.Call(ctx, alice, tenancy.CreateInput{Name: "accounting"})
	if err != nil {
		return err
	}
	t.scope = scope.ID
	if _, err := tenancy.Add.Call(ctx, alice, tenancy.AddInput{ID: t.scope, PrincipalID: t.bob.id, Role: tenancy.Viewer}); err != nil {
		return err
	}
	for _, id := range []urn.ID{ids[0], ids[2]} {
		if _, err := tenancy.Project.Call(ctx, alice, tenancy.ProjectInput{ID: t.scope, ObjectID: id, Level: op.Read.String()}); err != nil {
			return err
		}
	}
	for _, n := range t.nodes {
		reply, err := t.getRent(ctx, n, t.bob.token, "")
		if err != nil {
			return fmt.Errorf("bob reads on %s: %w", n.Name, err)
		}
		t.shared = reply.Revision
	}
	t.report("Alice shares rent and coffee, and Bob reads rent on every node")
	_, err = objects.Patch.Call(ctx, t.as(t.bob.token), objects.PatchInput{ID: t.rent, Patch: paid})
	if err := expectStatus(err, 403); err != nil {
		return fmt.Errorf("bob writes: %w", err)
	}
	t.report("Bob tries to mark it as paid: 403")
	return nil
}

// paid is the patch that marks an invoice as paid.
var paid = op.JSON(`{"status":"paid"}`)

// expectOpen queries the open invoices, and reports them if they are the expected ones.
func (t *tour) expectOpen(ctx context.Context, label string, caller op.Runner, want ...string) error {
	page, err := objects.List.Call(ctx, caller, objects.ListInput{Type: "invoice", Where: objects.Where{Filter: open}})
	if err != nil {
		return fmt.Errorf("%s: %w", label, err)
	}
	var got []string
	for _, o := range page.Items {
		var invoice struct{ For string }
		if err := json.Unmarshal(o.Data, &invoice); err != nil {
			return err
		}
		got = append(got, invoice.For)
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("%s: the open invoices are %v, expected %v", label, got, want)
	}
	t.report("%s: [%s]", label, strings.Join(got, ", "))
	return nil
}

func query(ctx context.Context, t *tour) error {
	if err := t.expectOpen(ctx, "Alice's query", t.as(t.alice.token), "rent", "laptop"); err != nil {
		return err
	}
	return t.expectOpen(ctx, "Bob's query", t.as(t.bob.token), "rent")
}

func revoke(ctx context.Context, t *tour) error {
	here := t.nodes[0]
	if _, err := tenancy.Unproject.Call(ctx, t.as(t.alice.token, here), tenancy.UnprojectInput{ID: t.scope, ObjectID: t.rent}); err != nil {
		return err
	}
	t.report("Alice unshares rent on %s", here.Name)
	for _, n := range t.others(here) {
		if err := t.bobGets404(ctx, n, ""); err != nil {
			return err
		}
		t.report("Bob's next request for it on %s: 404", n.Name)
	}
	return t.expectOpen(ctx, "Bob's query on "+t.nodes[1].Name, t.as(t.bob.token, t.nodes[1]))
}

func undo(ctx context.Context, t *tour) error {
	alice := t.as(t.alice.token)
	created, err := agent.Create.Call(ctx, alice, agent.CreateInput{Name: "assistant"})
	if err != nil {
		return err
	}
	t.assistant = user{created.ID, created.Token}
	assistant := t.as(created.Token)
	if _, err := objects.Patch.Call(ctx, assistant, objects.PatchInput{ID: t.rent, Patch: paid}); err != nil {
		return fmt.Errorf("the agent writes: %w", err)
	}
	if _, err := objects.Delete.Call(ctx, assistant, objects.DeleteInput{ID: t.laptop}); err != nil {
		return fmt.Errorf("the agent deletes: %w", err)
	}
	t.report("the agent marks rent as paid, and deletes laptop")
	if err := t.expectOpen(ctx, "Alice's query", alice); err != nil {
		return err
	}
	if err := t.addNote(ctx); err != nil {
		return err
	}

	byField := temporal.CreateInput{ActorID: created.ID, Since: created.CreatedAt, Mode: temporal.Fields}
	outcome, err := temporal.Create.Call(ctx, alice, byField)
	if err != nil {
		return fmt.Errorf("alice rolls back: %w", err)
	}
	t.report("Alice rolls back the agent's %d changes", len(outcome.RolledBack))
	if err := t.expectNote(ctx); err != nil {
		return err
	}

	return t.expectOpen(ctx, "Alice's query", alice, "rent", "laptop")
}

func killLeader(ctx context.Context, t *tour) error {
	leader, err := t.leader(ctx)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := leader.Kill(); err != nil {
		return err
	}
	t.report("%s was killed with SIGKILL", leader.Name)
	if _, err := objects.Patch.Call(ctx, t.as(t.alice.token, t.others(leader)...), objects.PatchInput{ID: t.laptop, Patch: paid}); err != nil {
		return fmt.Errorf("alice writes: %w", err)
	}
	took := time.Since(began)
	next, err := t.leader(ctx, t.others(leader)...)
	if err != nil {
		return err
	}
	t.report("%s is the new leader; Alice marks laptop as paid, %s after the kill", next.Name, seconds(took))
	if err := start(ctx, leader); err != nil {
		return err
	}
	return t.expectOpen(ctx, leader.Name+" restarts and catches up; Alice's query there", t.as(t.alice.token, leader), "rent")
}
