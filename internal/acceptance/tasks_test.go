package acceptance_test

import (
	"context"
	"slices"
	"testing"
	"time"
)

// The tasks move with the leadership, every node shows them, and the new leader records an expiry.
func TestTasksFollowTheLeader(t *testing.T) {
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
}
