package deployments_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/scheduling/job/index"
)

func TestRollback(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		version := func(n int) list { return list{deploymentObject{"id": w.page, "version": n}} }
		rollback := func() string { return w.id("ed", "deployment.rollback", deploymentObject{"id": target}) }
		first := w.deploy(target)
		w.succeed(target)
		w.Refused(fault.PreconditionFailed, w.as("ed"), "deployment.rollback", deploymentObject{"id": target})
		w.edit("two")
		second := w.deploy(target)
		w.succeed(target)

		failed := rollback()
		w.fail(target)
		w.has(failed, deploymentObject{"status": "failed", "rollback_of": second, "objects": version(1), "error": deploymentObject{"code": "exit-100"}})
		w.has(target, deploymentObject{"dirty": true, "current_deployment_id": second})
		w.invalid("/to", "ed", "deployment.rollback", deploymentObject{"id": target, "to": failed})
		w.invalid("/to", "ed", "deployment.rollback", deploymentObject{"id": w.target(), "to": first})

		repair := w.id("ed", "deployment.rollback", deploymentObject{"id": target, "to": second})
		w.succeed(target)
		w.has(repair, deploymentObject{"status": "deployed", "rollback_of": failed, "objects": version(2)})
		w.has(failed, deploymentObject{"status": "rolled_back"})
		w.has(target, deploymentObject{"dirty": false, "current_deployment_id": repair})

		back := w.id("ed", "deployment.rollback", deploymentObject{"id": target, "to": first})
		w.succeed(target)
		w.has(back, deploymentObject{"rollback_of": repair, "objects": version(1)})
		again := rollback()
		w.succeed(target)
		w.has(again, deploymentObject{"status": "deployed", "rollback_of": back, "objects": version(1), "number": 6})
		w.has(back, deploymentObject{"status": "rolled_back"})
	})
}

func TestRollbackSkipsOnlySomeGates(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		first := w.deploy(target)
		w.succeed(target)
		_, staged := w.pipeline()
		w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "gates": list{staged, deploymentObject{"name": "tests", "role": "editor", "skip_on_rollback": true}, admins(1)}})
		id := w.id("ed", "deployment.rollback", deploymentObject{"id": target, "to": first})
		w.has(id, deploymentObject{"blocked_by": list{"review"}})
		w.contains(w.Call(w.as("ann"), "deployment.approve", deploymentObject{"id": id}), deploymentObject{"status": "deploying"})
	})
}

func TestOneRunAtATime(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		running, lower, higher := w.deploy(target), w.deploy(target), w.deploy(target)
		w.has(lower, deploymentObject{"blocked_by": list{"target-busy"}})
		w.Refused(fault.TargetBusy, w.as("ed"), "deployment.start", deploymentObject{"id": lower})
		w.Refused(fault.TargetBusy, w.as("ed"), "deployment.start", deploymentObject{"id": running})
		w.Refused(fault.TargetBusy, w.as("ann"), "target.archive", deploymentObject{"id": target})
		w.Refused(fault.PreconditionFailed, w.as("ann"), "rollback.create", deploymentObject{"target": target, "at": "1"})
		w.succeed(target)
		w.Call(w.as("ed"), "deployment.start", deploymentObject{"id": higher})
		w.Refused(fault.TargetBusy, w.as("ed"), "deployment.start", deploymentObject{"id": lower})
		w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "config": deploymentObject{}})
		w.has(higher, deploymentObject{"status": "deploying", "config": deploymentObject{"host": "internal-name"}})
		w.succeed(target)
		w.Refused(fault.InvalidTransition, w.as("ed"), "deployment.start", deploymentObject{"id": lower})
	})
}

func TestOnlyRunnerGetsJobs(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		own := w.id("dan", "scope.create", deploymentObject{"name": "Dan"})
		w.Call(w.as("dan"), "scope.add_member", deploymentObject{"id": own, "principal_id": "runner", "role": "admin"})
		w.invalid("/runner_id", "dan", "target.create", deploymentObject{"name": "web", "scope_id": own, "runner_id": "runner"})

		target := w.target()
		w.Call(w.as("dan"), "job.enqueue", deploymentObject{"queue": "deploy." + target, "name": "deploy", "scope_id": own})
		w.invalid("/name", "dan", "job.enqueue", deploymentObject{"queue": "deploy." + target, "name": "weir.deploy", "scope_id": own})
		w.equal(w.reserve("runner", target), nil)

		id := w.deploy(target)
		w.equal(w.reserve("ed", target), nil)
		lease := w.reserve("runner", target)
		w.contains(w.Call(w.as("runner"), "job.get", deploymentObject{"id": lease["id"]}), deploymentObject{
			"owner_id": "runner", "scope_id": w.site, "max_attempts": 3, "timeout_seconds": 900, "grant": nil, "payload": deploymentObject{"deployment_id": id},
		})
		w.Refused(fault.LeaseLost, w.as("ed"), "job.ack", lease)
		w.has(id, deploymentObject{"status": "deploying"})
	})
}

// Each case ends a run in another way than by its worker.
func TestTargetDoesNotStayBusy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		reason string
		end    func(w *deploymentWorld, target, id string, job any)
	}{
		"cancel": {"cancelled", func(w *deploymentWorld, _, id string, _ any) {
			w.Call(w.as("ed"), "deployment.cancel", deploymentObject{"id": id})
		}},
		"job.cancel": {"job_cancelled", func(w *deploymentWorld, _, _ string, job any) {
			w.Call(w.as("ann"), "job.cancel", deploymentObject{"id": job})
		}},
		"runner archived": {"job_dead", func(w *deploymentWorld, _, _ string, _ any) {
			w.Call(w.as("root"), "principal.archive", deploymentObject{"id": "runner"})
		}},
		"runner removed": {"job_dead", func(w *deploymentWorld, target, _ string, _ any) {
			w.remove("runner")
			w.equal(w.reserve("ann", target), nil)
		}},
		"no worker": {"expired", func(w *deploymentWorld, _, _ string, _ any) {
			w.Clock.Advance(104 * time.Minute)
			w.equal(w.RunDeadlines("deployment"), 0)
			w.Clock.Advance(2 * time.Minute)
			w.RunDeadlines("deployment")
		}},
		"lost leases": {"job_dead", func(w *deploymentWorld, target, _ string, _ any) {
			for range 3 {
				w.reserve("runner", target)
				w.Clock.Advance(time.Minute)
				w.RunDeadlines("job_lease")
			}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(w *deploymentWorld) {
				target := w.target()
				d := w.Call(w.as("ed"), "deployment.create", deploymentObject{"id": target})
				id, job := d["id"].(string), d["job_id"]
				c.end(w, target, id, job)
				w.has(id, deploymentObject{"status": "failed", "end_reason": c.reason})
				w.has(target, deploymentObject{"dirty": true, "running_deployment_id": nil, "current_deployment_id": nil})
				w.Refused(fault.InvalidTransition, w.as("ann"), "job.redrive", deploymentObject{"id": job})
				w.Refused(fault.InvalidTransition, w.as("ann"), "job.retry", deploymentObject{"id": job})
				w.Call(w.as("ann"), "queue.redrive", deploymentObject{"queue": "deploy." + target})
				w.equal(w.reserve("ann", target), nil)
				w.Call(w.as("ann"), "target.archive", deploymentObject{"id": target})
			})
		})
	}
}

func TestLateSuccessOfCancelledRunIsIgnored(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		old := w.deploy(target)
		lease := w.reserve("runner", target)
		w.contains(w.Call(w.as("ann"), "deployment.cancel", deploymentObject{"id": old}), deploymentObject{"status": "failed"})
		w.contains(w.Call(w.as("runner"), "job.extend", lease), deploymentObject{"cancel_requested": true})
		next := w.deploy(target)
		w.Call(w.as("runner"), "job.ack", lease)
		w.has(old, deploymentObject{"status": "failed"})
		w.has(target, deploymentObject{"dirty": true, "running_deployment_id": next, "current_deployment_id": nil})
	})
}

func TestRunnerWithOfferNamesItself(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		offer := deploymentObject{"id": w.site, "principal_id": "dan", "role": "admin"}
		w.Call(w.as("alice"), "scope.add_member", offer)
		target := w.id("dan", "target.create", deploymentObject{"name": "web", "scope_id": w.site})
		before, id := fmt.Sprint(w.Published()), w.deploy(target)
		w.Call(w.as("dan"), "job.ack", w.reserve("dan", target))
		w.has(id, deploymentObject{"status": "deployed"})

		w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "runner_id": "runner"})
		w.invalid("/runner_id", "ann", "target.update", deploymentObject{"id": target, "runner_id": "dan"})
		w.Refused(fault.PreconditionFailed, w.as("ann"), "rollback.create", deploymentObject{"target": target, "at": before})
		w.Call(w.as("dan"), "rollback.create", deploymentObject{"target": target, "at": before})
		w.deploy(target)
		w.Call(w.as("dan"), "job.ack", w.reserve("dan", target))

		w.Call(w.as("dan"), "scope.leave", deploymentObject{"id": w.site})
		w.Call(w.as("alice"), "scope.add_member", offer)
		w.has(w.deploy(target), deploymentObject{"blocked_by": list{"runner-denied"}})
	})
}

func TestNextJobWaitsForCancelledLease(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(w *deploymentWorld, lease deploymentObject){
		"released": func(w *deploymentWorld, lease deploymentObject) { w.Call(w.as("runner"), "job.release", lease) },
		"expired": func(w *deploymentWorld, _ deploymentObject) {
			w.Clock.Advance(time.Minute)
			w.RunDeadlines("job_lease")
		},
	} {
		t.Run(name, func(t *testing.T) {
			scenario(t, func(w *deploymentWorld) {
				target := w.target()
				// A job of a caller with the same key delays no deployment.
				queue := "deploy." + target
				w.Call(w.as("ed"), "job.enqueue", deploymentObject{"queue": queue, "name": "other", "scope_id": w.site, "concurrency_key": target})
				w.equal(len(w.Call(w.as("ed"), "queue.reserve", deploymentObject{"queue": queue, "visibility_seconds": 600})["jobs"].(list)), 1)
				w.invalid("/concurrency_key", "ed", "job.enqueue", deploymentObject{"queue": queue, "name": "other", "concurrency_key": index.ExclusiveKey})

				old := w.deploy(target)
				lease := w.reserve("runner", target)
				w.Call(w.as("ed"), "deployment.cancel", deploymentObject{"id": old})
				next := w.deploy(target)
				w.equal(w.reserve("runner", target), nil)
				end(w, lease)
				w.succeed(target)
				w.has(next, deploymentObject{"status": "deployed"})
			})
		})
	}
}

func TestDeadlineWaitsForPauseAndWorker(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		id, queue := w.deploy(target), "deploy."+target
		for _, in := range []deploymentObject{{"queue": queue}, {"queue": queue, "scope_id": w.site}} {
			w.Call(w.as("root"), "queue.pause", in)
			w.Clock.Advance(2 * time.Hour)
			w.equal(w.RunDeadlines("deployment"), 1)
			w.Call(w.as("root"), "queue.resume", in)
		}
		w.Clock.Advance(2 * time.Hour)
		lease := w.reserve("runner", target)
		w.equal(w.RunDeadlines("deployment"), 1)
		w.has(id, deploymentObject{"status": "deploying"})

		w.Call(w.as("runner"), "job.release", lease)
		w.Clock.Advance(2 * time.Hour)
		w.RunDeadlines("deployment")
		w.has(id, deploymentObject{"status": "failed", "end_reason": "expired"})
	})
}

func TestNoRunBeforeResume(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		id := w.deploy(target)
		w.System(audit.Begin.Operation, audit.BeginInput{Backup: "daily", Digest: wire.Digest(""), Revision: w.Published(), Incarnation: 2})
		w.Refused(fault.Maintenance, w.as("runner"), "queue.reserve", deploymentObject{"queue": "deploy." + target})
		w.Clock.Advance(2 * time.Hour)
		w.RunDeadlines("deployment")
		w.Call(w.as("root"), "cluster.resume", deploymentObject{})
		w.succeed(target)
		w.has(id, deploymentObject{"status": "deployed"})
	})
}

func TestTargetIsOffInCopy(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		old, original := w.deploy(target), fmt.Sprint(w.Published())
		w.Restore(true)
		w.equal(w.reserve("runner", target), nil)
		w.has(old, deploymentObject{"status": "failed"})
		w.has(w.deploy(target), deploymentObject{"blocked_by": list{"target-inherited"}})
		w.equal(slices.Contains(w.Inherited(), "target"), true)

		w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "config": deploymentObject{"host": "staging"}})
		w.equal(slices.Contains(w.Inherited(), "target"), false)
		w.deploy(target)
		w.succeed(target)
		w.Call(w.as("ann"), "rollback.create", deploymentObject{"target": target, "at": original})
		w.has(w.deploy(target), deploymentObject{"blocked_by": list{"target-inherited"}})
	})
}
