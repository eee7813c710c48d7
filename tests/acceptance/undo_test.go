//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	cost "github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback/weirclient"
	"github.com/weir-store/weir/tests/testkit"
)

var undoTickets = flag.Int("undo-tickets", 1000,
	"tickets in TestUndoAmongColleagues, in steps of 500; its users make a fifth as many changes; the target is 100000")

var undoNodes = flag.Int("undo-nodes", 3, "nodes in TestUndoAmongColleagues")

// helpdesk is an organization with many tickets, on sealed nodes.
type helpdesk struct {
	*migration
	org        urn.ID
	ownerToken string
	owner      *client.Client
	members    []*client.Client
	tickets    []urn.ID
}

func newHelpdesk(t *testing.T) *helpdesk {
	t.Helper()
	options := nemesis.Options{Binary: filepath.Join(dir, "weir"), Nodes: *undoNodes}
	m := &migration{t: t, catalog: core.NewCatalog(), rig: newRig(t, options)}
	m.startSealing(t)

	var err error
	m.admin, err = weirclient.New(m.Nodes(), m.Root, client.Attempts(1000))
	noError(t, err)

	return (&helpdesk{migration: m}).populate()
}

func (h *helpdesk) populate() *helpdesk {
	h.t.Helper()
	user := func() (urn.ID, *client.Client) {
		id := urn.ID(h.call(h.admin, "principal.create", `{"kind":"user"}`)["id"].(string))
		return id, h.admin.WithToken(h.Host).ActingAs(id)
	}

	ownerID, _ := user()
	key := h.call(h.admin, "key.create", `{"id":%q,"name":"owner"}`, ownerID)
	h.owner = h.admin.WithToken(key["token"].(string))
	h.ownerToken = key["token"].(string)
	h.org = urn.ID(h.call(h.owner, "org.create", `{"name":"Helpdesk"}`)["org"].(map[string]any)["id"].(string))
	h.owner = h.owner.InOrg(h.org)
	for range migrationUsers {
		id, member := user()
		h.call(h.admin, "org.add_member", `{"id":%q,"usr_id":%q,"role":"editor"}`, h.org, id)
		h.members = append(h.members, member.InOrg(h.org))
	}

	h.call(h.admin, "contract.set", `{"type":"ticket","schema":{"type":"object","required":["status"]}}`)
	const ticket = `,{"type":"ticket","data":{"status":"open","mail":"a@example.org","votes":0,"urgent":%t}}`
	items := (strings.Repeat(fmt.Sprintf(ticket, true), 50) + strings.Repeat(fmt.Sprintf(ticket, false), 450))[1:]
	for len(h.tickets) < *undoTickets {
		out := h.call(h.owner, "object.import", `{"items":[%s],"scope_id":%q,"level":"write"}`, items, h.org)
		for _, item := range out["items"].([]any) {
			h.tickets = append(h.tickets, urn.ID(item.(map[string]any)["id"].(string)))
		}
	}

	return h
}

// weir runs a command as the owner, and returns its output in JSON.
func (h *helpdesk) weir(args ...string) (out map[string]any) {
	h.t.Helper()
	c := h.Command(h.t.Context(), append(args, "--org", string(h.org), "--timeout", "2m", "-o", "json")...)
	c.Env = append(c.Env, "WEIR_TOKEN="+h.ownerToken)
	var stderr strings.Builder
	c.Stderr = &stderr
	stdout, err := c.Output()
	if err != nil || json.Unmarshal(stdout, &out) != nil {
		h.t.Fatalf("weir %s: %v\n%.1000s\n%.2000s", strings.Join(args, " "), err, stdout, &stderr)
	}

	return out
}

// undo is weir for a command that undoes a number of changes. It logs the cost.
func (h *helpdesk) undo(what string, changes int, args ...string) {
	h.t.Helper()
	before, _ := cost.CPUTime(h.PIDs()...) // 0 on systems without /proc
	begin := time.Now()
	out := h.weir(append(args, "--mode", "fields")...)
	elapsed := time.Since(begin)
	after, _ := cost.CPUTime(h.PIDs()...)

	distinct := map[any]bool{}
	for _, r := range out["ranges"].([]any) {
		distinct[r.(map[string]any)["target_id"]] = true
	}

	h.t.Logf("%s: %d changes of %d objects in %v, %.0f objects a second; CPU time of the nodes %v", what, changes,
		len(distinct), elapsed.Round(time.Millisecond), float64(len(distinct))/elapsed.Seconds(), after-before)
}

// expectCount ends the test unless a number of tickets match a filter.
func (h *helpdesk) expectCount(filter string, want int) {
	h.t.Helper()
	got := h.call(h.owner, "object.count", `{"type":"ticket","filter":%q}`, filter)["count"]
	if fmt.Sprint(got) != strconv.Itoa(want) {
		h.t.Fatalf("object.count with %s: got %v, want %d", filter, got, want)
	}
}

// change makes some calls of object.modify at once.
func (h *helpdesk) change(n int, next func(i int) (op.Runner, objects.ModifyInput)) {
	h.t.Helper()
	var group errgroup.Group
	group.SetLimit(16)
	for i := range n {
		as, in := next(i)
		group.Go(func() error {
			_, err := objects.Modify.Call(h.t.Context(), as, in)
			return err
		})
	}

	noError(h.t, group.Wait())
}

// agentCloses lets a new agent close 300 tickets, while members change other fields of them.
func (h *helpdesk) agentCloses(name string, inBranch bool) (agent map[string]any) {
	h.t.Helper()
	agent = h.call(h.owner, "agent.create", `{"name":%q,"branch":%t}`, name, inBranch)
	testkit.Hide(h.t, h.admin, urn.ID(agent["id"].(string)), `{"mail":{}}`)
	bot := h.owner.WithToken(agent["token"].(string))
	h.change(600, func(i int) (op.Runner, objects.ModifyInput) {
		id := h.tickets[i/2]
		if i%2 == 0 {
			return bot, objects.ModifyInput{ID: id, Set: op.JSON(`{"status":"closed"}`)}
		}

		set := fmt.Appendf(nil, `{"mail":"%s@example.org"}`, name)

		return h.members[i%len(h.members)], objects.ModifyInput{ID: id, Set: set, Add: op.JSON(`{"data.votes":1}`)}
	})

	return agent
}

func TestUndoAmongColleagues(t *testing.T) {
	startsNodes(t)
	h := newHelpdesk(t)
	all := len(h.tickets)

	h.agentCloses("direct", false)
	h.expectCount("data.status = 'closed'", 300)
	h.undo("an agent", 300, "agent", "undo", "direct")
	h.expectCount("data.status = 'open' and data.mail = 'direct@example.org' and data.votes = 1", 300)

	branch := h.agentCloses("proposer", true)["environment_id"].(string)
	h.weir("environment", "merge", branch, "--yes")
	h.expectCount("data.status = 'closed'", 300)
	h.change(300, func(i int) (op.Runner, objects.ModifyInput) {
		return h.members[i%len(h.members)], objects.ModifyInput{ID: h.tickets[i], Add: op.JSON(`{"data.votes":1}`)}
	})
	h.undo("a merge", 300, "undo", "--yes")
	h.expectCount("data.status = 'open' and data.mail = 'proposer@example.org' and data.votes = 3", 300)

	h.undoRewrite(all, `.status = "archived"`)
	h.undoRewrite(all/10, `if .urgent then .status = "archived" else . end`)
	h.putBack(all / 5)
	h.putBack(all / 50)
}

// undoRewrite archives some tickets with a jq program, and undoes that.
func (h *helpdesk) undoRewrite(changes int, program string) {
	h.t.Helper()
	rewrite := h.weir("object", "rewrite", "ticket", "--jq", program)
	h.expectCount("data.status = 'archived'", changes)
	h.undo("a rewrite", changes, "undo", rewrite["request_id"].(string), "--yes")
	h.expectCount("data.status = 'open'", len(h.tickets))
}

// putBack lets the members change random tickets, and returns the organization to the moment before.
func (h *helpdesk) putBack(changes int) {
	h.t.Helper()
	moment := h.call(h.owner, "object.create", `{"type":"marker","data":{}}`)["created_at"].(string)
	random := rand.New(rand.NewPCG(1, uint64(changes)))
	h.change(changes, func(i int) (op.Runner, objects.ModifyInput) {
		in := objects.ModifyInput{ID: h.tickets[random.IntN(len(h.tickets))], Add: op.JSON(`{"data.votes":10}`)}
		in.Set = fmt.Appendf(nil, `{"status":"s%d"}`, i)

		return h.members[i%len(h.members)], in
	})

	h.undo("an organization", changes, "rollback", "create", "--scope-id", string(h.org), "--since", moment)
	h.expectCount("data.status = 'open' and data.votes < 10", len(h.tickets))
}
