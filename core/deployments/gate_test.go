package deployments_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestSecondApprovalStarts(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		pipeline, staged := w.pipeline()
		target := w.target(staged, admins(2))
		created := w.Call(w.as("ed"), "deployment.create", deploymentObject{"id": target})
		id := created["id"].(string)
		w.contains(created, deploymentObject{"number": 1, "status": "pending", "blocked_by": list{"staged", "review"}, "objects": list{deploymentObject{"id": w.page, "version": 1}}})
		w.move(pipeline, w.page)
		for range 2 { // the second call replaces the first
			w.contains(w.Call(w.as("ann"), "deployment.approve", deploymentObject{"id": id}), deploymentObject{"status": "pending", "blocked_by": list{"review"}})
		}
		w.contains(w.Refused(fault.DeploymentGateFailed, w.as("ed"), "deployment.start", deploymentObject{"id": id}), deploymentObject{"blocked_by": list{"review"}})
		w.contains(w.Call(w.as("abe"), "deployment.approve", deploymentObject{"id": id}), deploymentObject{"status": "deploying", "blocked_by": nil})
		w.succeed(target)
		w.has(id, deploymentObject{"status": "deployed", "result": deploymentObject{"files": 1}, "gates": list{
			deploymentObject{"name": "staged", "type": "stage", "passed": true}, deploymentObject{"name": "review", "type": "approval", "passed": true, "count": 2, "approvals": 2},
		}})
		w.has(target, deploymentObject{"current_deployment_id": id, "dirty": false, "version": 1})
		w.Refused(fault.InvalidTransition, w.as("alice"), "deployment.approve", deploymentObject{"id": id})

		w.equal(deploymentColumn(w.Call(w.as("vi"), "event.list", deploymentObject{"target_id": id}), "type"), list{
			"deployment.created", "deployment.approved", "deployment.approved", "deployment.approved", "deployment.started", "deployment.deployed",
		})
		start := w.Call(w.as("alice"), "audit.entries", deploymentObject{"action": "deploy_start"})["items"].(list)[0].(deploymentObject)
		w.contains(start["metadata"].(deploymentObject), deploymentObject{"gate_1": "staged", "gate_1_verdict": "passed", "gate_2": "review", "gate_2_verdict": "passed"})
		w.Refused(fault.RollbackFailed, w.as("alice"), "rollback.create", deploymentObject{"entry_id": start["id"]})
		w.Refused(fault.PreconditionFailed, w.as("alice"), "rollback.create", deploymentObject{"target": id, "at": "1"})
	})
}

// Each case happens between the first and the second approval.
func TestBlocked(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		blockedBy string
		change    func(w *deploymentWorld, target, id string)
	}{
		"approver removed": {"review", func(w *deploymentWorld, _, _ string) { w.remove("ann") }},
		"approver demoted": {"review", func(w *deploymentWorld, _, _ string) { w.remove("ann"); w.join("ann", "editor") }},
		"rejection": {"review", func(w *deploymentWorld, _, id string) {
			w.Call(w.as("alice"), "deployment.approve", deploymentObject{"id": id, "reject": true})
		}},
		"deployer lost write": {"deployer-denied", func(w *deploymentWorld, _, _ string) { w.remove("ed"); w.join("ed", "viewer") }},
		"runner removed":      {"runner-denied", func(w *deploymentWorld, _, _ string) { w.remove("runner") }},
		"lock": {"target-locked", func(w *deploymentWorld, target, _ string) {
			w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "locked": true})
		}},
		"unshared": {"object-unavailable", func(w *deploymentWorld, _, _ string) {
			w.Call(w.as("alice"), "scope.unproject", deploymentObject{"id": w.site, "object_id": w.page})
		}},
		"deleted": {"object-unavailable", func(w *deploymentWorld, _, _ string) {
			w.Call(w.as("alice"), "object.delete", deploymentObject{"id": w.page})
		}},
		"rule on deployer": {"rule-denied", func(w *deploymentWorld, _, _ string) { w.deny(deploymentObject{"action": "deploy"}, "principal", "ed") }},
		"rule on scope":    {"rule-denied", func(w *deploymentWorld, _, _ string) { w.deny(deploymentObject{"action": "deploy"}, "scope", w.site) }},
		"rule on object":   {"rule-denied", func(w *deploymentWorld, _, _ string) { w.deny(deploymentObject{"action": "deploy"}, "object", w.page) }},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(w *deploymentWorld) {
				target := w.target(admins(2))
				id := w.deploy(target)
				w.Call(w.as("ann"), "deployment.approve", deploymentObject{"id": id})
				c.change(w, target, id)
				blocked := deploymentObject{"blocked_by": list{c.blockedBy}}
				w.contains(w.Call(w.as("abe"), "deployment.approve", deploymentObject{"id": id}), blocked)
				w.contains(w.Refused(fault.DeploymentGateFailed, w.as("abe"), "deployment.start", deploymentObject{"id": id}), blocked)
				w.has(id, deploymentWith(blocked, "status", "pending"))
				w.equal(w.reserve("alice", target), nil)
			})
		})
	}
}

func TestEditAfterStageBlocks(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		pipeline, staged := w.pipeline()
		target := w.target(staged)
		w.move(pipeline, w.page)
		w.edit("two")
		first := w.deploy(target)
		w.has(first, deploymentObject{"blocked_by": list{"staged"}})
		w.contains(w.Call(w.as("ed"), "deployment.create", deploymentObject{"id": target, "objects": list{deploymentObject{"id": w.page, "version": 1}}}), deploymentObject{"status": "deploying"})
		w.has(first, deploymentObject{"status": "cancelled", "end_reason": "superseded"})
	})
}

func TestRuleOnScopeBindsOwnerOfObject(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		w.deny(deploymentObject{"action": "deploy", "object_type": "page"}, "scope", w.site)
		w.contains(w.Call(w.as("alice"), "deployment.create", deploymentObject{"id": target}), deploymentObject{"status": "pending", "blocked_by": list{"rule-denied"}})
	})
}

func TestWhoApproves(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		w.tokens["bot"] = w.Call(w.as("root"), "key.create", deploymentObject{"id": w.id("root", "principal.create", deploymentObject{"id": "bot", "kind": "agent", "display_name": "Bot"}), "name": "k"})["token"].(string)
		w.tokens["host"] = w.Host("host")
		w.join("bot", "admin")
		w.join("host", "editor")
		target := w.target(admins(1), deploymentObject{"name": "tests", "principal_ids": list{"vi", "ann", "dan"}})
		id := w.id("abe", "deployment.create", deploymentObject{"id": target})
		w.Refused(fault.SecondPersonRequired, w.as("abe"), "deployment.approve", deploymentObject{"id": id})
		w.Refused(fault.SecondPersonRequired, w.as("bot"), "deployment.approve", deploymentObject{"id": id})
		w.Refused(fault.PermissionDenied, w.as("ed"), "deployment.approve", deploymentObject{"id": id})
		w.Refused(fault.PermissionDenied, w.as("vi"), "deployment.approve", deploymentObject{"id": id, "gate": "review"})
		w.Refused(fault.NotFound, w.as("dan"), "deployment.approve", deploymentObject{"id": id})
		w.invalid("/gate", "ann", "deployment.approve", deploymentObject{"id": id})
		w.invalid("/gate", "ann", "deployment.approve", deploymentObject{"id": id, "gate": "other"})
		w.Call(w.as("vi"), "deployment.approve", deploymentObject{"id": id, "reject": true})
		w.equal(deploymentColumn(w.Call(w.as("vi"), "event.list", deploymentObject{"target_id": id}), "type"), list{"deployment.created", "deployment.rejected"})
		w.contains(w.Call(w.as("ann"), "deployment.approve", deploymentObject{"id": id, "gate": "review"}), deploymentObject{"blocked_by": list{"tests"}})
		w.contains(w.Call(w.as("vi"), "deployment.approve", deploymentObject{"id": id}), deploymentObject{"status": "deploying"})

		id = w.id("host", "deployment.create", deploymentObject{"id": target})
		if _, err := testkit.Try(w.t, w.For(w.tokens["host"], "abe"), op.Call{Op: "deployment.approve"}, deploymentObject{"id": id}); !fault.Is(err, fault.SecondPersonRequired) {
			t.Fatalf("the deployer approves as a host: %v", err)
		}

		imp := w.id("root", "impersonation.start", deploymentObject{"user_id": "ann", "reason": "she is on holiday", "ticket": "SUP-1", "mode": "write"})
		if _, err := testkit.Try(w.t, w.Admin(), op.Call{Op: "deployment.approve", Impersonation: urn.ID(imp)}, deploymentObject{"id": id, "gate": "review"}); fault.InternalOf(err).Status() != 403 {
			t.Fatalf("an impersonation approves: %v", err)
		}

		w.Call(w.as("alice"), "job.enqueue", deploymentObject{"queue": "chores", "name": "chore", "scope_id": w.site, "grant": list{"deployment.approve"}})
		w.tokens["job"] = w.Call(w.as("abe"), "queue.reserve", deploymentObject{"queue": "chores"})["jobs"].(list)[0].(deploymentObject)["token"].(string)
		w.Refused(fault.SecondPersonRequired, w.as("job"), "deployment.approve", deploymentObject{"id": w.id("abe", "deployment.create", deploymentObject{"id": target})})
	})
}

func TestChangesOfTargetCancel(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target(admins(1))
		for _, change := range []deploymentObject{{"config": deploymentObject{"host": "other"}}, {"gates": list{admins(2)}}, {"runner_id": "ann"}} {
			id, before := w.deploy(target), fmt.Sprint(w.Published())
			w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "timeout_seconds": 5, "name": "www", "gates": list{admins(1)}})
			w.has(id, deploymentObject{"status": "pending"})
			w.Call(w.as("ann"), "target.update", deploymentWith(change, "id", target))
			w.has(id, deploymentObject{"status": "cancelled", "end_reason": "target_changed"})

			id = w.deploy(target)
			w.Call(w.as("ann"), "rollback.create", deploymentObject{"target": target, "at": before, "dry_run": true})
			w.has(id, deploymentObject{"status": "pending"})
			w.Call(w.as("ann"), "rollback.create", deploymentObject{"target": target, "at": before})
			w.has(id, deploymentObject{"status": "cancelled"})
		}
		before := fmt.Sprint(w.Published())
		w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "runner_id": "ann"})
		w.remove("runner")
		w.Refused(fault.PreconditionFailed, w.as("ann"), "rollback.create", deploymentObject{"target": target, "at": before})
		w.Refused(fault.RollbackDenied, w.as("ed"), "rollback.create", deploymentObject{"target": target, "at": before})

		id := w.deploy(target)
		w.Call(w.as("ann"), "target.archive", deploymentObject{"id": target})
		w.has(id, deploymentObject{"status": "cancelled"})
		w.Refused(fault.InvalidTransition, w.as("ed"), "deployment.create", deploymentObject{"id": target})
	})
}

func TestDeploymentInvalidInput(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		pipeline, _ := w.pipeline()
		foreign := w.id("alice", "pipeline.create", deploymentObject{"name": "p", "scope_id": w.id("alice", "scope.create", deploymentObject{"name": "Other"}), "stages": list{deploymentObject{"name": "approved"}}})
		target := w.target()
		for pointer, gates := range map[string]list{
			"/gates/0/count":         {admins(0)},
			"/gates/1/count":         {admins(1), deploymentObject{"name": "g", "count": 2, "principal_ids": list{"vi", "vi"}}},
			"/gates/1/name":          {admins(1), admins(2)},
			"/gates/0/name":          {deploymentObject{"name": "target-busy", "role": "admin"}},
			"/gates/0/role":          {deploymentObject{"name": "g", "count": 1}},
			"/gates/0/principal_ids": {deploymentWith(admins(1), "principal_ids", list{"vi"})},
			"/gates/0/pipeline_id":   {deploymentObject{"name": "g", "pipeline_id": foreign, "stage": "approved"}},
			"/gates/0/stage":         {deploymentObject{"name": "g", "pipeline_id": pipeline, "stage": "other"}},
			"/gates":                 slices.Repeat(list{admins(1)}, 21),
		} {
			w.invalid(pointer, "alice", "target.create", deploymentObject{"name": "bad", "scope_id": w.site, "gates": gates})
			w.invalid(pointer, "alice", "target.update", deploymentObject{"id": target, "gates": gates})
		}
		w.invalid("/runner_id", "alice", "target.update", deploymentObject{"id": target, "runner_id": "vi"})
		w.equal(deploymentColumn(w.Call(w.as("vi"), "target.list", deploymentObject{}), "version"), list{1})

		private := w.id("ed", "object.create", deploymentObject{"type": "page", "data": deploymentObject{}})
		for pointer, objects := range map[string]list{
			"/objects":           slices.Repeat(list{deploymentObject{"id": w.page}}, 501),
			"/objects/0/id":      {deploymentObject{"id": private}},
			"/objects/1/id":      {deploymentObject{"id": w.page}, deploymentObject{"id": w.page}},
			"/objects/0/version": {deploymentObject{"id": w.page, "version": 2}},
		} {
			w.invalid(pointer, "ed", "deployment.create", deploymentObject{"id": target, "objects": objects})
		}
		w.invalid("/objects", "ed", "deployment.create", deploymentObject{"id": target, "objects": list{}})
		w.equal(deploymentColumn(w.Call(w.as("vi"), "deployment.list", deploymentObject{"id": target}), "id"), list{})
	})
}

func TestTypeOfGate(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		_, staged := w.pipeline()
		target := w.target(staged, admins(1))
		stored := list{deploymentWith(maps.Clone(staged), "type", "stage"), deploymentWith(admins(1), "type", "approval")}
		w.has(target, deploymentObject{"gates": stored})
		id := w.deploy(target)
		w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "gates": stored})
		w.has(id, deploymentObject{"status": "pending"})
		for _, gate := range []deploymentObject{deploymentWith(staged, "type", "approval"), deploymentWith(admins(1), "type", "stage"), deploymentWith(admins(1), "type", "other")} {
			w.invalid("/gates/0/type", "ann", "target.update", deploymentObject{"id": target, "gates": list{gate}})
		}
		w.invalid("/gates/0/pipeline_id", "ann", "target.update", deploymentObject{"id": target, "gates": list{deploymentObject{"name": "g", "type": "stage"}}})
	})
}

func TestGateNamesNoTeam(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		w.Call(w.as("root"), "principal.create", deploymentObject{"id": "crew", "kind": "team"})
		gate := deploymentObject{"name": "team", "principal_ids": list{"vi", "crew"}}
		w.target(admins(1), gate) // alice cannot see the team yet
		target := w.target()
		w.Call(w.as("root"), "principal.permit", deploymentObject{"id": "alice", "permission": op.ReadUsers})
		w.invalid("/gates/1/principal_ids/1", "alice", "target.create", deploymentObject{"name": "web", "scope_id": w.site, "gates": list{admins(1), gate}})
		w.invalid("/gates/0/principal_ids/1", "alice", "target.update", deploymentObject{"id": target, "gates": list{gate}})
	})
}

func TestRejectionAtTheLimit(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		var gates list
		for i := range 20 {
			gates = append(gates, deploymentObject{"name": fmt.Sprint(i), "count": 10, "role": "viewer"})
		}
		w.join("dan", "viewer")
		id := w.deploy(w.target(gates...))
		for _, as := range strings.Fields("alice ann abe runner vi") {
			for i := range gates {
				w.Call(w.as(as), "deployment.approve", deploymentObject{"id": id, "gate": fmt.Sprint(i), "reject": as == "alice" && i == 0})
			}
		}
		w.Refused(fault.LimitExceeded, w.as("dan"), "deployment.approve", deploymentObject{"id": id, "gate": "5"})
		all := w.Call(w.as("dan"), "deployment.approve", deploymentObject{"id": id, "gate": "5", "reject": true})["approvals"].(list)
		w.equal(len(all), 100)
		w.contains(all[0].(deploymentObject), deploymentObject{"by": "alice", "gate": "0", "rejected": true})
		w.contains(all[1].(deploymentObject), deploymentObject{"by": "alice", "gate": "2"})
		w.contains(all[99].(deploymentObject), deploymentObject{"by": "dan", "rejected": true})
	})
}

func TestObjectWithHomeIsNotDeployed(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		env := w.Call(w.as("alice"), "environment.create", deploymentObject{"name": "draft"})
		draft := w.id("alice", "object.create", deploymentObject{"type": "page", "data": deploymentObject{}, "environment_id": env["id"]})
		target := w.id("alice", "target.create", deploymentObject{"name": "web", "scope_id": env["scope_id"]})
		w.invalid("/objects/0/id", "alice", "deployment.create", deploymentObject{"id": target, "objects": list{deploymentObject{"id": draft}}})
		w.invalid("/objects", "alice", "deployment.create", deploymentObject{"id": target})
		w.Call(w.as("alice"), "scope.project", deploymentObject{"id": env["scope_id"], "object_id": w.page})
		w.has(w.id("alice", "deployment.create", deploymentObject{"id": target}), deploymentObject{"status": "deploying", "objects": list{deploymentObject{"id": w.page, "version": 1}}})
	})
}

// shareMany shares further objects into the scope, and returns them.
func (w *deploymentWorld) shareMany(n int) (ids []string) {
	w.t.Helper()
	for items := range slices.Chunk(slices.Repeat(list{deploymentObject{"type": "page", "data": deploymentObject{}}}, n), 100) {
		var shares []op.Item
		for _, id := range deploymentColumn(w.Call(w.as("alice"), "object.create_many", deploymentObject{"items": items}), "id") {
			ids, shares = append(ids, id.(string)), append(shares, op.Item{Op: "scope.project", Input: op.JSON(text(deploymentObject{"id": w.site, "object_id": id}))})
		}
		if _, err := w.as("alice").Run(w.t.Context(), &op.Call{Op: op.Batch, Items: shares}); err != nil {
			w.t.Fatal(err)
		}
	}
	return ids
}

func TestLimits(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target(admins(1))
		ids := w.shareMany(500)
		w.invalid("/objects", "ed", "deployment.create", deploymentObject{"id": target})
		w.Call(w.as("alice"), "object.delete", deploymentObject{"id": ids[0]})
		w.has(w.deploy(target), deploymentObject{"object_count": 500})
		one := deploymentObject{"id": target, "objects": list{deploymentObject{"id": w.page}}}
		for range 19 {
			w.Call(w.as("ed"), "deployment.create", one)
		}
		w.Refused(fault.LimitExceeded, w.as("ed"), "deployment.create", one)
		page := w.Call(w.as("vi"), "deployment.list", deploymentObject{"id": target, "limit": 2})
		w.equal(deploymentColumn(page, "number"), list{20, 19})
		w.equal(deploymentColumn(w.Call(w.as("vi"), "deployment.list", deploymentObject{"id": target, "limit": 2, "cursor": page["next_cursor"]}), "number"), list{18, 17})

		for range 20 {
			w.Call(w.as("alice"), "target.create", deploymentObject{"name": "large", "scope_id": w.site, "config": deploymentObject{"text": strings.Repeat("a ", 32000)}})
		}
		page = w.Call(w.as("vi"), "target.list", deploymentObject{})
		rest := w.Call(w.as("vi"), "target.list", deploymentObject{"cursor": page["next_cursor"]})
		w.equal(list{len(deploymentColumn(page, "id")), len(deploymentColumn(rest, "id"))}, list{18, 3})
	})
}

func TestVisibility(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target(admins(1))
		id := w.deploy(target)
		w.join("dan", "guest")
		w.tokens["auditor"] = w.Token("auditor")
		w.Call(w.as("root"), "principal.permit", deploymentObject{"id": "auditor", "permission": "audit.read"})
		for _, as := range []string{"dan", "root"} {
			w.Refused(fault.NotFound, w.as(as), "target.get", deploymentObject{"id": target})
			w.Refused(fault.NotFound, w.as(as), "deployment.get", deploymentObject{"id": id})
			w.Refused(fault.NotFound, w.as(as), "deployment.list", deploymentObject{"id": target})
		}
		w.equal(deploymentColumn(w.Call(w.as("dan"), "event.list", deploymentObject{"target_id": id}), "id"), list{})
		w.Refused(fault.PermissionDenied, w.as("vi"), "deployment.create", deploymentObject{"id": target})
		w.Refused(fault.PermissionDenied, w.as("runner"), "deployment.cancel", deploymentObject{"id": id})
		w.Refused(fault.PermissionDenied, w.as("runner"), "deployment.start", deploymentObject{"id": id})

		w.deny(deploymentObject{"action": "read", "object_type": "page"}, "principal", "vi")
		w.contains(w.Call(w.as("vi"), "deployment.get", deploymentObject{"id": id}), deploymentObject{"objects": list{}, "object_count": 1, "redacted": true})

		for _, out := range []deploymentObject{
			w.Call(w.as("root"), "target.list", deploymentObject{"all": true}),
			w.Call(w.as("auditor"), "temporal.reconstruct", deploymentObject{"entity": "target", "id": target}),
			w.Call(w.as("auditor"), "temporal.history", deploymentObject{"entity": "target", "id": target}),
			w.Call(w.as("auditor"), "temporal.reconstruct", deploymentObject{"entity": "deployment", "id": id}),
			w.Call(w.as("root"), "target.archive", deploymentObject{"id": target}),
		} {
			if shown := text(out); !strings.Contains(shown, target) || strings.Contains(shown, "internal-name") {
				t.Errorf("want the target without its config: %s", shown)
			}
		}
	})
}

func BenchmarkCreate(b *testing.B) {
	w := newDeploymentWorld(b)
	pipeline, staged := w.pipeline()
	for _, id := range append(w.shareMany(499), w.page) {
		w.move(pipeline, id)
	}
	target := w.target(staged)
	for b.Loop() {
		w.contains(w.Call(w.as("ed"), "deployment.create", deploymentObject{"id": target}), deploymentObject{"status": "deploying", "object_count": 500})
		b.StopTimer()
		w.succeed(target)
		b.StartTimer()
	}
}
