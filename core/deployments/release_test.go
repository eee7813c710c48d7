package deployments_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/testkit"
)

func TestVersionThatPassedStaysDeployable(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		pipeline := w.id("alice", "pipeline.create", deploymentObject{"name": "p", "scope_id": w.site, "stages": list{deploymentObject{"name": "review"}, deploymentObject{"name": "live"}}})
		target := w.target(deploymentObject{"name": "staged", "pipeline_id": pipeline, "stage": "live"}, admins(1))
		move := func(to string) {
			w.Call(w.as("alice"), "pipeline.move", deploymentObject{"id": pipeline, "object_id": w.page, "to": to})
		}
		undoMove := func() {
			entries := w.Call(w.as("root"), "audit.entries", deploymentObject{"operation": "pipeline.move", "order": "-sequence"})
			w.Call(w.as("alice"), "rollback.create", deploymentObject{"entry_id": deploymentColumn(entries, "id")[0]})
		}
		passing := func(want ...int) {
			t.Helper()
			var got []int
			for n := 1; n <= int(w.Call(w.as("ed"), "object.get", deploymentObject{"id": w.page})["version"].(float64)); n++ {
				d := w.Call(w.as("ed"), "deployment.create", deploymentObject{"id": target, "objects": list{deploymentObject{"id": w.page, "version": n}}})
				if len(d["blocked_by"].(list)) == 1 {
					got = append(got, n)
				}
				w.Call(w.as("ed"), "deployment.cancel", deploymentObject{"id": d["id"]})
			}
			testkit.EqualText(t, got, want)
		}
		move("live")
		w.edit("two")
		move("review")
		passing(1)
		move("live")
		passing(1, 2)
		undoMove()
		passing(1)
		move("live")
		w.edit("two") // equal data
		passing(1, 2, 3)
		move("review")
		passing(1)
		w.edit("four")
		w.edit("five")
		move("live")
		passing(1, 5)
		w.Call(w.as("alice"), "scope.unproject", deploymentObject{"id": w.site, "object_id": w.page})
		w.Refused(fault.ValidationFailed, w.as("ed"), "deployment.create", deploymentObject{"id": target, "objects": list{deploymentObject{"id": w.page, "version": 1}}})
	})
}

// The caller that moves a version decides whether it equals the one before. So a key that may not compare them can neither
// ignore a withdrawal, nor test a guess with the pending deployment of another member.
func TestWithdrawalDoesNotDependOnTheDeployer(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		stages := list{deploymentObject{"name": "review"}, deploymentObject{"name": "live"}}
		pipeline := w.id("alice", "pipeline.create", deploymentObject{"name": "p", "scope_id": w.site, "stages": stages})
		target := w.target(deploymentObject{"name": "staged", "pipeline_id": pipeline, "stage": "live"}, admins(1))
		key := deploymentObject{"id": "alice", "name": "blind", "scopes": list{"object.update", "pipeline.*", "deployment.*"}}
		w.tokens["blind"] = w.Call(w.as("alice"), "key.create", key)["token"].(string)
		move := func(as, to string) {
			w.Call(w.as(as), "pipeline.move", deploymentObject{"id": pipeline, "object_id": w.page, "to": to})
		}
		deploy := func(as string, version int) deploymentObject {
			return w.Call(w.as(as), "deployment.create", deploymentObject{"id": target, "objects": list{deploymentObject{"id": w.page, "version": version}}})
		}
		move("ann", "live")
		w.edit("one")
		move("ann", "live")
		w.equal(deploy("blind", 1)["blocked_by"], list{"review"})
		move("ann", "review")
		w.equal(deploy("blind", 1)["blocked_by"], list{"staged", "review"})

		move("ann", "live")
		pending := deploymentObject{"id": deploy("ed", 2)["id"]}
		for _, guess := range []string{"one", "two"} {
			w.Call(w.as("blind"), "object.update", deploymentObject{"id": w.page, "data": deploymentObject{"html": guess}})
			move("blind", "review")
			w.equal(w.Call(w.as("blind"), "deployment.get", pending)["blocked_by"], list{"review"})
		}
	})
}

// A story has the steps: d deploys a new version, r rolls back, + and - end the run with a success or a failure, and x cancels it. The last
// rollback must have the version want, and start by itself.
func TestRollbackGoesToTheLastGoodDeployment(t *testing.T) {
	t.Parallel()
	for story, want := range map[string]int{
		"d+ d+ d+ r":          2,
		"d+ d+ d r +":         2,
		"d+ d+ d r -":         2,
		"d+ d+ d r x":         2,
		"d+ d+ d r r +":       2,
		"d+ d+ d- d r +":      2,
		"d+ d+ d+ r+ r":       1,
		"d+ d+ r+ r":          1,
		"d+ d+ r+ r+ r":       1,
		"d+ d+ d+ r r +":      2,
		"d+ d+ d+ r- r":       2,
		"d+ d+ d+ rx r":       2,
		"d+ d+ d- r+ r":       1,
		"d+ d+ d r + + r":     1,
		"d+ d+ r+ d+ r":       1,
		"d+ d+ r- d+ r":       1,
		"d+ d+ d+ r+ d+ r+ r": 1,
	} {
		t.Run(story, func(t *testing.T) {
			scenario(t, func(w *deploymentWorld) {
				target, last, deployed := w.target(), "", 0
				for _, step := range strings.ReplaceAll(story, " ", "") {
					switch step {
					case 'd':
						if deployed > 0 {
							w.edit(fmt.Sprint(deployed))
						}
						deployed++
						w.deploy(target)
					case 'r':
						last = w.id("ed", "deployment.rollback", deploymentObject{"id": target})
					case '+':
						w.succeed(target)
					case '-':
						w.fail(target)
					case 'x':
						w.Call(w.as("ed"), "deployment.cancel", deploymentObject{"id": w.Call(w.as("ed"), "target.get", deploymentObject{"id": target})["running_deployment_id"]})
					}
					w.RunDeadlines("deployment_rollback")
				}
				w.has(last, deploymentObject{"status": "deploying", "objects": list{deploymentObject{"id": w.page, "version": want}}})
			})
		})
	}
}

func TestOnlyRollbacksThatFoundTheTargetBusyStart(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		target := w.target()
		lock := func(locked bool) {
			w.Call(w.as("ann"), "target.update", deploymentObject{"id": target, "locked": locked})
		}
		end := func() {
			w.succeed(target)
			w.RunDeadlines("deployment_rollback")
		}
		w.deploy(target)
		end()
		w.deploy(target)
		ordinary := w.deploy(target)
		rollback := w.id("ed", "deployment.rollback", deploymentObject{"id": target})
		lock(true)
		end()
		w.has(rollback, deploymentObject{"blocked_by": list{"target-locked"}})
		lock(false)
		w.Call(w.as("ed"), "deployment.start", deploymentObject{"id": ordinary})
		later := w.deploy(target)
		end()
		w.has(rollback, deploymentObject{"status": "pending"})
		w.has(later, deploymentObject{"status": "pending"})
	})
}

func TestBlockingObjectsAreNamedToTheirReaders(t *testing.T) {
	scenario(t, func(w *deploymentWorld) {
		other := w.share("other")
		pipeline, staged := w.pipeline()
		target := w.target(staged)
		w.move(pipeline, other)
		created := w.Call(w.as("ed"), "deployment.create", deploymentObject{"id": target})
		first := created["id"].(string)
		w.contains(created, deploymentObject{"blocked_by_objects": list{deploymentObject{"id": w.page, "cause": "staged"}}})
		w.has(first, deploymentObject{"gates": list{deploymentObject{"name": "staged", "type": "stage", "passed": false, "not_at_stage": 1, "object_ids": list{w.page}}}})
		w.contains(w.Refused(fault.DeploymentGateFailed, w.as("ed"), "deployment.start", deploymentObject{"id": first}), deploymentObject{"object_ids": list{w.page}})
		w.deny(deploymentObject{"action": "read", "object_type": "page"}, "principal", "vi")
		if shown := text(w.Call(w.as("vi"), "deployment.get", deploymentObject{"id": first})); strings.Contains(shown, w.page) {
			t.Errorf("a hidden object is named: %s", shown)
		}
		w.move(pipeline, w.page)
		w.Call(w.as("ed"), "deployment.start", deploymentObject{"id": first})
		w.succeed(target)

		w.Call(w.as("alice"), "scope.unproject", deploymentObject{"id": w.site, "object_id": other})
		w.Call(w.as("alice"), "object.delete", deploymentObject{"id": w.page})
		rollback := w.Call(w.as("alice"), "deployment.rollback", deploymentObject{"id": target, "to": first})
		unavailable := func(id string) deploymentObject { return deploymentObject{"id": id, "cause": "object-unavailable"} }
		w.contains(rollback, deploymentObject{"blocked_by": list{"object-unavailable"}, "blocked_by_objects": list{unavailable(w.page), unavailable(other)}})
		w.contains(w.Call(w.as("ed"), "deployment.get", deploymentObject{"id": rollback["id"]}), deploymentObject{"blocked_by_objects": nil})
	})
}

func TestDiffToTheCurrentDeployment(t *testing.T) {
	t.Parallel()
	for _, sealed := range []bool{false, true} {
		t.Run(fmt.Sprint("sealed ", sealed), func(t *testing.T) {
			scenario(t, func(w *deploymentWorld) {
				if sealed {
					w.Seal()
				}
				target, removed, same := w.target(admins(1)), w.share("removed"), w.share("same")
				w.Call(w.as("ann"), "deployment.approve", deploymentObject{"id": w.deploy(target)})
				w.succeed(target)
				w.edit("two")
				added := w.share("added")
				in := deploymentObject{"id": w.id("ed", "deployment.create", deploymentObject{"id": target, "objects": list{
					deploymentObject{"id": added}, deploymentObject{"id": same}, deploymentObject{"id": w.page},
				}})}
				diff := func(as string) deploymentObject { return w.Call(w.as(as), "deployment.diff", in) }
				none := deploymentObject{}
				w.equal(deploymentColumn(diff("ann"), "fields"), list{
					deploymentObject{"added": none, "removed": none, "changed": deploymentObject{"html": deploymentObject{"old": "one", "new": "two"}}},
					deploymentObject{"added": none, "removed": deploymentObject{"html": "removed"}, "changed": none},
					deploymentObject{"added": deploymentObject{"html": "added"}, "removed": none, "changed": none},
				})
				w.has(in["id"].(string), deploymentObject{"changes": list{
					deploymentObject{"id": w.page, "change": "changed", "from_version": 1, "to_version": 2},
					deploymentObject{"id": removed, "change": "removed", "from_version": 1},
					deploymentObject{"id": added, "change": "added", "to_version": 1},
				}})
				page := w.Call(w.as("ann"), "deployment.diff", deploymentObject{"id": in["id"], "limit": 2})
				w.equal(deploymentColumn(w.Call(w.as("ann"), "deployment.diff", deploymentObject{"id": in["id"], "limit": 2, "cursor": page["next_cursor"]}), "id"), list{added})

				w.Refused(fault.NotFound, w.as("dan"), "deployment.diff", in)
				w.tokens["key"] = w.Call(w.as("ann"), "key.create", deploymentObject{"id": "ann", "name": "k", "scopes": list{"deployment.*"}})["token"].(string)
				w.equal(deploymentColumn(diff("key"), "fields"), list{nil, nil, nil})
				testkit.Hide(t, w.as("root"), "vi", `{"html":{}}`)
				if shown := text(diff("vi")); strings.Contains(shown, `"two"`) || !strings.Contains(shown, `"redacted":["html"]`) {
					t.Errorf("want a hidden field: %s", shown)
				}
				w.Call(w.as("alice"), "scope.unproject", deploymentObject{"id": w.site, "object_id": removed})
				w.equal(list{deploymentColumn(diff("ann"), "id"), diff("ann")["warning"] != nil}, list{list{w.page, added}, true})
			})
		})
	}
}
