//go:build e2e

package acceptance_test

import (
	"flag"
	"fmt"
	"net/url"
	"slices"
	"sync"
	"testing"
)

var branchTickets = flag.Int("branch-tickets", 5000, "tickets of which an agent changes 300 in a branch")

// An agent closes tickets with its ordinary tools, while a colleague changes others and three of the same.
func TestAnAgentProposesAndAPersonMerges(t *testing.T) {
	w := newWorkspace(t)
	owner, colleague := w.side.root(), w.account
	owner.must(t, "PATCH", "/v1/cluster/limits", object{"trust_all_users": true})
	team := owner.must(t, "POST", "/v1/scopes", object{"name": "support"})["id"].(string)
	owner.must(t, "POST", "/v1/scopes/"+team+"/members", object{"principal_id": colleague.id, "role": "editor"})
	var ids []string
	for range *branchTickets / 500 {
		items := slices.Repeat([]object{{"type": "ticket", "data": object{"status": "open", "title": "printer"}}}, 500)
		for _, item := range owner.ask(t, "POST", "/v1/objects/bulk", object{"items": items, "scope_id": team, "level": "write"}).items(t) {
			ids = append(ids, item["id"].(string))
		}
	}
	counts := func(as account, filter string, want int) {
		t.Helper()
		if got := num(as.must(t, "GET", "/v1/objects/count?type=ticket&filter="+url.QueryEscape(filter), nil)["count"]); int(got) != want {
			t.Errorf("%v tickets match %s, want %d", got, filter, want)
		}
	}
	const closed, renamed = "data.status = 'closed'", "data.title = 'scanner'"

	// The colleague is the agent's user and the reviewer, and has only the level write.
	made := colleague.must(t, "POST", "/v1/agents", object{"name": "tidy", "branch": true})
	bot, branch := account{side: w.side, token: made["token"].(string)}, "/v1/environments/"+made["environment_id"].(string)
	tools, stride := officialClient(t, w.side.Nodes()[1]+"/mcp", bot.token), len(ids)/300
	var people sync.WaitGroup
	people.Go(func() {
		for i := range 100 {
			owner.must(t, "PATCH", "/v1/objects/"+ids[i*stride+1], object{"title": "scanner"})
		}
	})
	for i := range 300 {
		_, err := tools.persist(t.Context(), "update_object", fmt.Sprintf(`{"id":%q,"patch":{"status":"closed"}}`, ids[i*stride]))
		succeeds(t, err)
	}
	people.Wait()
	owner.must(t, "PATCH", "/v1/objects/"+ids[0], object{"title": "scanner"})
	owner.must(t, "PATCH", "/v1/objects/"+ids[stride], object{"status": "closed"})
	owner.must(t, "PATCH", "/v1/objects/"+ids[2*stride], object{"status": "waiting", "title": "scanner"})
	counts(bot, closed, 300)
	counts(colleague, closed, 1)
	if events := owner.all(t, "/v1/events?type=object.updated"); len(events) != 103 {
		t.Errorf("the owner has %d events of updates, but people made 103", len(events))
	}

	var items []object
	for _, change := range colleague.all(t, branch+"/diff?") {
		item, conflicts := object{"id": change["id"], "state": change["state"]}, change["conflicts"].([]any)
		if (len(conflicts) > 0) != (change["id"] == ids[2*stride]) {
			t.Errorf("%s has the conflicts %v", change["id"], conflicts)
		}
		if len(conflicts) > 0 {
			item["resolve"] = "original"
		}
		items = append(items, item)
	}
	if len(items) != 300 {
		t.Fatalf("the diff has %d items", len(items))
	}
	merged := colleague.ask(t, "POST", branch+"/merge", object{"items": items})
	merged.good(t)
	counts(owner, closed, 299)
	counts(owner, renamed, 102)
	counts(owner, closed+" AND "+renamed, 1)

	colleague.must(t, "POST", "/v1/rollbacks", object{"request_id": merged.header.Get("X-Request-Id")})
	counts(owner, closed, 1)
	counts(owner, renamed, 102)
	w.side.weir(t, "compliance", "run")
}
