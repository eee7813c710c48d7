//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
)

// newWorker returns a principal with the permission job.work.
func newWorker(t *testing.T) person {
	t.Helper()
	worker := newcomer(t, "worker")
	root().must(t, "POST", "/v1/principals/"+worker.id+"/permissions", object{"permission": "job.work"})
	return worker
}

// reserveJob waits at a node for the next job of a queue.
func (p person) reserveJob(t *testing.T, node int, queue string) object {
	t.Helper()
	return p.at(t, node, "POST", "/v1/queues/"+queue+"/reserve", object{"wait_seconds": 20}).good(t)["jobs"].([]any)[0].(object)
}

func TestA4_01JobIsCompleted(t *testing.T) {
	shareCluster(t)
	alice, worker, queue := newcomer(t, "alice"), newWorker(t), "q"+random()
	created := alice.at(t, 0, "POST", "/v1/jobs", object{"queue": queue, "name": "render", "payload": object{"title": "<Größe>"}})
	if created.status != http.StatusCreated {
		t.Fatal(created)
	}
	id := created.good(t)["id"].(string)
	lease := worker.reserveJob(t, 1, queue)
	if lease["id"] != id || lease["payload"].(object)["title"] != "<Größe>" {
		t.Fatalf("reserved %v", lease)
	}
	worker.at(t, 1, "POST", "/v1/jobs/"+id+"/ack", object{"lease_token": lease["lease_token"], "result": "done"}).good(t)
	if got := alice.at(t, 2, "GET", "/v1/jobs/"+id, nil).good(t); got["status"] != "completed" || got["result"] != "done" || got["attempts"] != json.Number("1") {
		t.Errorf("the job is %v", got)
	}
	var actions []string
	for _, e := range alice.ask(t, "GET", "/v1/audit/entries?target_id="+id, nil).items(t) {
		actions = append(actions, e["action"].(string))
	}
	if !slices.Equal(actions, []string{"create", "job_reserve", "job_complete"}) {
		t.Errorf("the audit trail has %v", actions)
	}
	if empty := worker.ask(t, "POST", "/v1/queues/"+queue+"/reserve", object{}, "Idempotency-Key", "sixteen-letters."); empty.status != http.StatusNoContent {
		t.Errorf("reserve in an empty queue: %v", empty)
	}
	alice.ask(t, "POST", "/v1/jobs", object{"queue": queue, "name": "render", "payload": strings.Repeat("x", 2<<20)}).is(t, http.StatusRequestEntityTooLarge, "payload-too-large")
}

func TestA4_02FailedJobIsRetriedUntilDead(t *testing.T) {
	shareCluster(t)
	alice, worker, queue := newcomer(t, "alice"), newWorker(t), "q"+random()
	id := alice.must(t, "POST", "/v1/jobs", object{"queue": queue, "name": "render", "backoff": object{"base_seconds": 1, "cap_seconds": 1}})["id"].(string)
	available := ""
	for attempt := range 5 {
		lease := worker.reserveJob(t, attempt%3, queue)
		if lease["started_at"].(string) < available || lease["attempts"] != json.Number(strconv.Itoa(attempt+1)) {
			t.Fatalf("reserved %v, which is available at %s", lease, available)
		}
		failed := worker.must(t, "POST", "/v1/jobs/"+id+"/fail", object{"lease_token": lease["lease_token"], "error": object{"code": "boom", "text": "no ink"}})
		if available = failed["available_at"].(string); attempt < 4 && available <= lease["started_at"].(string) {
			t.Fatalf("the job has no backoff: %v", failed)
		}
	}
	dead := alice.ask(t, "GET", "/v1/queues/"+queue+"/dlq", nil).items(t)
	if len(dead) != 1 || dead[0]["status"] != "dead" || dead[0]["error"].(object)["text"] != "no ink" {
		t.Fatalf("dead jobs: %v", dead)
	}
	alice.must(t, "POST", "/v1/jobs/"+id+"/redrive", object{})
	lease := worker.at(t, 0, "POST", "/v1/queues/"+queue+"/reserve", object{"visibility_seconds": 1}).good(t)["jobs"].([]any)[0].(object)
	if again := worker.reserveJob(t, 1, queue); again["attempts"] != json.Number("2") || again["expired_leases"] != json.Number("1") {
		t.Errorf("after a redrive and an expired lease: %v", again)
	}
	worker.ask(t, "POST", "/v1/jobs/"+id+"/ack", object{"lease_token": lease["lease_token"]}).is(t, http.StatusConflict, "lease-lost")
	alice.must(t, "POST", "/v1/jobs/"+id+"/cancel", object{})
}

func TestUniqueKeyOnTwoNodes(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	in := object{"queue": "q" + random(), "name": "render", "unique_key": "january"}
	var answers [2]answer
	var calls sync.WaitGroup
	for node := range answers {
		calls.Go(func() {
			var err error
			if answers[node], err = send(t.Context(), node, alice.token, "POST", "/v1/jobs", in, nil); err != nil {
				t.Error(err)
			}
		})
	}
	calls.Wait()
	id := answers[0].good(t)["id"].(string)
	if answers[0].status+answers[1].status != http.StatusOK+http.StatusCreated || answers[1].good(t)["id"] != id {
		t.Fatalf("want one job, with the statuses 200 and 201: %v", answers)
	}
	alice.must(t, "POST", "/v1/jobs/"+id+"/cancel", object{})
	if next := alice.ask(t, "POST", "/v1/jobs", in); next.status != http.StatusCreated || next.good(t)["id"] == id {
		t.Errorf("after the job has ended: %v", next)
	}
}
