package temporal_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

// importMany creates objects with the same data that the members of a scope can edit.
func (c *colleagues) importMany(as op.Runner, scope any, typ, data string, n int) (ids []any) {
	c.t.Helper()
	item := fmt.Sprintf(`,{"type":%q,"data":%s}`, typ, data)
	for len(ids) < n {
		items := strings.Repeat(item, min(n-len(ids), 500))[1:]
		out := c.Call(as, "object.import", `{"items":[%s],"scope_id":%q,"level":"write"}`, items, scope)
		for _, result := range out["items"].([]any) {
			ids = append(ids, result.(map[string]any)["id"])
		}
	}

	return ids
}

// contents returns the data of all objects that a caller lists, by their IDs.
func (c *colleagues) contents(as op.Runner) map[any]string {
	c.t.Helper()
	all := map[any]string{}
	for in := (map[string]any{"limit": 100}); ; {
		page := c.Call(as, "object.list", in)
		for _, item := range page["items"].([]any) {
			data, _ := json.Marshal(item.(map[string]any)["data"])
			all[item.(map[string]any)["id"]] = string(data)
		}

		if page["has_more"] != true {
			return all
		}

		in["cursor"] = page["next_cursor"]
	}
}

func (c *colleagues) expectContents(as op.Runner, want map[any]string) {
	c.t.Helper()
	got := c.contents(as)
	for id, data := range want {
		if got[id] != data {
			c.t.Fatalf("object.list: got %q for %s, want %s", got[id], id, data)
		}
	}

	if len(got) != len(want) {
		c.t.Fatalf("object.list: got %d objects, want %d", len(got), len(want))
	}
}

// moment returns a time that separates the earlier changes from the later ones.
func (c *colleagues) moment() state.Time {
	c.Clock.Advance(time.Second)
	defer c.Clock.Advance(time.Second)

	return state.Time(c.Clock.Now().UnixMicro())
}

func TestAgentWithHiddenFieldsIsUndoneAmongColleagues(t *testing.T) {
	inBothStores(t, func(t *testing.T, c *colleagues) {
		const data = `{"mail":"a@example.org","status":"open"}`
		all := c.importMany(c.ann, c.team, "ticket", data, size.Of(300, 3000))
		tickets := all[:300]
		testkit.Hide(t, c.Admin(), urn.ID(c.botID.(string)), `{"mail":{}}`)
		want := c.contents(c.ann)
		colleaguesWork := func(round int) {
			for _, id := range tickets[:30] {
				c.modify(c.bob, "", id, fmt.Sprintf(`"set":{"mail":"b@example.org","to":%d}`, round))
				want[id] = fmt.Sprintf(`{"mail":"b@example.org","status":"open","to":%d}`, round)
			}
		}

		since := c.moment()
		for _, id := range tickets {
			c.modify(c.bot, "", id, `"set":{"status":"closed"}`)
		}

		colleaguesWork(1)
		c.expectCounts(c.revert(c.bot, temporal.CreateInput{ActorID: urn.ID(c.botID.(string)), Since: since}), 300, 0)
		c.expectContents(c.ann, want)

		agent := c.Call(c.ann, "agent.create", `{"name":"proposer","branch":true}`)
		testkit.Hide(t, c.Admin(), urn.ID(agent["id"].(string)), `{"mail":{}}`)
		for _, id := range tickets {
			c.modify(c.As(agent["token"].(string)), "", id, `"set":{"status":"closed"}`)
		}

		colleaguesWork(2)
		c.mergeAll("merge", agent["environment_id"])
		c.has(tickets[299], `{"mail":"a@example.org","status":"closed"}`)
		colleaguesWork(3)
		c.revert(c.ann, ofRequest("merge"))
		c.expectContents(c.ann, want)
		c.revert(c.ann, ofRequest("undo-merge"))
		c.has(tickets[0], `{"mail":"b@example.org","status":"closed","to":3}`)
	})
}

// mergeAll merges all changes of a branch in one command of ann.
func (c *colleagues) mergeAll(request string, branch any) {
	c.t.Helper()
	var items []map[string]any
	for in, more := (map[string]any{"id": branch, "limit": 100}), true; more; {
		page := c.Call(c.ann, "environment.diff", in)
		for _, item := range page["items"].([]any) {
			items = append(items, map[string]any{"id": item.(map[string]any)["id"], "state": item.(map[string]any)["state"]})
		}

		more = page["has_more"] == true
		in["cursor"] = page["next_cursor"]
	}

	c.Call(within{c.ann, request}, "environment.merge", map[string]any{"id": branch, "items": items})
}

// busyOrg makes random changes of all kinds in an organization.
func busyOrg(c *colleagues, w *orgstore.Store, ids []any, changes int) {
	random := rand.New(rand.NewPCG(1, 2))
	for i := range changes {
		as := []op.Runner{w.Ann, w.Bob}[i%2]
		at := random.IntN(len(ids))
		id := ids[at]

		switch kind := random.IntN(20); {
		case kind == 0:
			const input = `{"type":"item","data":{"n":1},"scope_id":%q,"level":"write"}`
			ids = append(ids, w.NewID(as, "object.create", input, c.team))
		case kind == 1:
			c.Call(w.Ann, "object.delete", `{"id":%q}`, id)
			ids = append(ids[:at], ids[at+1:]...)
		case kind == 2:
			c.batch(as, "", id, `"add":{"data.n":-1}`, ids[random.IntN(len(ids))], `"add":{"data.n":1}`)
		case kind < 10:
			c.modify(as, "", id, `"add":{"data.n":2}`)
		default:
			c.modify(as, "", id, fmt.Sprintf(`"set":{"n":%d,"f%d":true}`, i, kind))
		}
	}
}

func TestOrganizationGoesBackToAMoment(t *testing.T) {
	t.Parallel()
	w := orgstore.New(t, testkit.NewSealed(t))
	c := &colleagues{Solo: w.Solo, t: t, ann: w.Ann}
	c.team = w.NewID(w.Ann, "scope.create", `{"name":"team","parent_id":%q}`, w.Org)
	c.Call(w.Ann, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, c.team, orgstore.BobID)
	ids := c.importMany(w.Ann, c.team, "item", `{"n":0}`, 700)
	private := w.NewID(w.Private, "object.create", `{"type":"item","data":{"n":0}}`)
	before := c.contents(w.Ann)
	back := temporal.CreateInput{ScopeID: urn.ID(w.Org), Since: c.moment(), ContentOnly: true}

	changes := size.Of(1500, 15_000)
	busyOrg(c, w, ids, changes)
	c.modify(w.Private, "", private, `"set":{"n":1}`)
	after := c.contents(w.Ann)

	preview := back
	preview.DryRun = true
	planned := c.revert(w.Ann, preview)
	done := c.revert(w.Ann, back)
	c.expectCounts(planned, len(done.RolledBack), 0)
	c.expectContents(w.Ann, before)
	testkit.EqualText(t, w.Call(w.Private, "object.get", `{"id":%q}`, private)["version"], 2)
	if len(done.Ranges) > len(done.RolledBack)*3/4 {
		t.Errorf("the rollback of %d changes has written objects %d times, want at most three quarters of that",
			len(done.RolledBack), len(done.Ranges))
	}

	c.expectCounts(c.revert(w.Ann, back), 0, 0)
	c.revert(w.Ann, ofRequest("undo-"))
	c.expectContents(w.Ann, after)
	c.Verify()
}

func TestOwnerOfOrganizationUndoesWithoutReading(t *testing.T) {
	t.Parallel()
	w := orgstore.New(t, testkit.NewSealed(t))
	c := &colleagues{Solo: w.Solo, t: t, ann: w.Bob}
	c.Call(c.Admin(), "contract.set", `{"type":"diary","schema":{"properties":{"count":{"minimum":0}}}}`)
	id := w.NewID(w.Bob, "object.create", `{"type":"diary","data":{"secret":0,"count":0}}`)
	c.modify(w.Bob, "a", id, `"set":{"secret":1}`)
	c.modify(w.Bob, "b", id, `"set":{"secret":2}`)
	c.modify(w.Bob, "c", id, `"add":{"data.count":2}`)
	c.modify(w.Bob, "d", id, `"add":{"data.count":-1}`)

	for _, in := range []string{`"a"`, `"a","dry_run":true`, `"c"`, `"c","dry_run":true`} {
		out, err := testkit.Try(t, w.Ann, op.Call{Op: "rollback.create"},
			`{"request_id":%s,"mode":"fields","content_only":true}`, in)
		text := fmt.Sprint(out) + string(problemOf(err))
		if strings.Contains(text, "secret") || strings.Contains(text, "/count") || (err == nil && out["success"] != false) {
			t.Errorf("rollback.create with %s: got %s, want a refusal without paths", in, text)
		}
	}

	c.revert(w.Ann, temporal.CreateInput{RequestID: "b", ContentOnly: true})
	c.has(id, `{"count":1,"secret":1}`)

	// Only the undo of that rollback needs no content_only.
	c.refuses(fault.NotFound, w.Ann, "d")
	c.expectCounts(c.revert(w.Ann, ofRequest("undo-b")), 1, 0)
	c.has(id, `{"count":1,"secret":2}`)
	c.Verify()
}

func problemOf(err error) []byte {
	text, _ := json.Marshal(err)
	return text
}

// Each step of this undo finds that the counter was not set since, although the others have added to it in between.
func TestHotCounterIsUndoneInSteps(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	id := c.shared("counter", `{"n":0}`)
	since := c.moment()
	n := size.Of(2100, 10_000)
	for range n {
		c.modify(c.bob, "", id, `"add":{"data.n":1}`)
		c.modify(c.ann, "", id, `"add":{"data.n":3}`)
	}

	c.expectCounts(c.revert(c.bob, temporal.CreateInput{ActorID: bobID, Since: since}), n, 0)
	c.has(id, fmt.Sprintf(`{"n":%d}`, 3*n))
}
