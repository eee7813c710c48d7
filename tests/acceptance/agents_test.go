//go:build e2e

package acceptance_test

import (
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

var agentObjects = flag.Int("agent-objects", 1000, "objects whose changes weir agent undo rolls back, in steps of 500")

// Even for the first administrator, the default scopes reach only a few commands.
func TestCommandsOfAnAgent(t *testing.T) {
	shareCluster(t)
	made := root().must(t, "POST", "/v1/agents", object{"name": "assistant"})
	bot := person{id: made["id"].(string), token: made["token"].(string)}
	note, passed := root().note(t, object{}), map[string]bool{}
	for _, r := range routes(t) {
		name, _ := r.Extensions["x-operation"].(string)
		if r.Extensions["x-kind"] == "command" && r.private() {
			headers := append(uploadHeaders(note), "Content-Type", r.media)
			passed[name] = passed[name] || bot.ask(t, r.method, r.fill(nil)+r.query(), r.input(), headers...).status != 403
		}
	}
	allowed := strings.Fields("object.create object.create_many object.delete object.import object.modify object.patch object.restore object.update object.upsert rollback.create scope.create")
	for name, ok := range passed {
		if ok != slices.Contains(allowed, name) {
			t.Errorf("%s passes: %t", name, ok)
		}
	}
	if len(passed) < 100 {
		t.Errorf("only %d commands were tried", len(passed))
	}
}

func TestAgentUndoAndEnd(t *testing.T) {
	w := newWorkspace(t)
	admin := w.side.root()
	delegate := func(user account) account {
		made := user.must(t, "POST", "/v1/agents", object{"name": "assistant"})
		return account{side: w.side, id: made["id"].(string), token: made["token"].(string)}
	}

	bot := delegate(admin)
	for range *agentObjects / 500 {
		var changes []object
		items := slices.Repeat([]object{{"type": "note", "data": object{"title": "first"}}}, 500)
		for _, item := range admin.ask(t, "POST", "/v1/objects/bulk", object{"items": items}).items(t) {
			changes = append(changes, object{"op": "object.update", "input": object{"id": item["id"], "data": object{"title": "second"}}})
		}
		for batch := range slices.Chunk(changes, 100) {
			bot.must(t, "POST", "/v1/batch", object{"operations": batch})
		}
	}
	start := time.Now()
	out := w.side.weir(t, "agent", "undo", "assistant", "-o", "table")
	t.Logf("undo: %.0f objects/s", float64(*agentObjects)/time.Since(start).Seconds())
	expect(t, out, fmt.Sprintf("undone: %d objects", *agentObjects))
	if left := admin.must(t, "GET", "/v1/objects/count?type=note&filter=data.title%3D%27second%27", nil); num(left["count"]) != 0 {
		t.Errorf("%v objects keep the agent's change", left["count"])
	}

	// Each end is in force on all nodes when it is acknowledged.
	bot.everywhere(t, "/v1/me", 200)
	admin.must(t, "DELETE", "/v1/agents/"+bot.id, nil)
	bot.everywhere(t, "/v1/me", 401)

	bot = delegate(w.account)
	team := "/v1/scopes/" + admin.must(t, "POST", "/v1/scopes", object{"name": "team"})["id"].(string)
	admin.must(t, "POST", team+"/members", object{"principal_id": w.account.id})
	bot.everywhere(t, team, 200)
	admin.must(t, "DELETE", team+"/members/"+w.account.id, nil)
	bot.everywhere(t, team, 404)
	admin.must(t, "POST", "/v1/principals/"+w.account.id+"/suspend", nil)
	bot.everywhere(t, "/v1/me", 401)
}
