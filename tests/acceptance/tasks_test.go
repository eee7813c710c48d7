//go:build e2e

package acceptance_test

import (
	"context"
	"slices"
	"testing"
	"time"
)

// The tasks move with the leadership, every node shows them, and the new leader records an expiry.
func TestTasksFollowTheLeader(t *testing.T) {
	if ranInChild(t) {
		return
	}
	alice, bob := user(t, "alice"), user(t, "bob")
	scope := text(alice.must(t, "POST", "/v1/scopes", object{"name": random()})["id"])
	alice.must(t, "POST", "/v1/scopes/"+scope+"/members", object{"principal_id": bob.id, "role": "viewer", "expires_at": in(3 * time.Second)})
	root().must(t, "POST", "/v1/cluster/transfer", object{})
	until(t, "the expiry is recorded", func(context.Context) bool {
		return len(root().must(t, "GET", "/v1/audit/entries?operation=membership.expire&scope_id="+scope, nil)["items"].([]any)) == 1
	})
	for node := range 3 {
		until(t, "only the leader runs tasks", func(ctx context.Context) bool {
			signers := slices.DeleteFunc(root().at(t, node, "GET", "/v1/admin/tasks", nil).good(t)["tasks"].([]any), func(task any) bool {
				return task.(object)["name"] != "signer" || task.(object)["lag"] == nil
			})
			leading, ok := leader(ctx)
			return ok && len(signers) == 1 && (scrape(t, node)[`weir_task_failures_total{task="signer"}`] != "") == (node == leading)
		})
	}
	alice.ask(t, "GET", "/v1/admin/tasks", nil).is(t, 403, "permission-denied")
	alice.ask(t, "GET", "/v1/admin/nodes/series", nil).lacks(t, "ops.read")
	checkSeries(t)
}

// checkSeries checks that the series has points of all nodes, writes, and the leader changes.
func checkSeries(t *testing.T) {
	t.Helper()
	var series object
	until(t, "all nodes have points, and one has writes", func(context.Context) bool {
		series = root().must(t, "GET", "/v1/admin/nodes/series", nil)
		sampled, written := 0, false
		for _, node := range series["nodes"].([]any) {
			points := node.(object)["points"].([]any)
			if node.(object)["answered"] == true && len(points) > 0 {
				sampled++
			}
			written = written || slices.ContainsFunc(points, func(p any) bool { return p.(object)["write_p99_ms"] != nil })
		}
		return sampled == 3 && written
	})
	if elections := series["elections"].([]any); len(elections) < 2 {
		t.Errorf("the elections after a transfer are %v", elections)
	}
	since := text(series["until"])
	for _, node := range root().must(t, "GET", "/v1/admin/nodes/series?since="+since, nil)["nodes"].([]any) {
		if points := node.(object)["points"].([]any); len(points) > 0 && text(points[0].(object)["timestamp"]) <= since {
			t.Errorf("the points after %s start with %v", since, points[0])
		}
	}
}
