//go:build e2e

package acceptance_test

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/bench/sample"
)

var (
	environmentObjects  = flag.Int("environment-objects", 1000, "objects in the environment that is discarded, in steps of 500; the target is 200000")
	environmentChanges  = flag.Int("environment-changes", 2000, "changed objects that a restore covers, in steps of 500 from 2000; the target is 5000")
	environmentExpiries = flag.Int("environment-expiries", 10, "environments that expire together; the target is 1000")
)

// workspace is an environment of a user on three nodes.
type workspace struct {
	account
	rig       *rig
	id, route string
}

func newWorkspace(t *testing.T) workspace {
	t.Helper()
	startsNodes(t)
	return launchWorkspace(t)
}

func launchWorkspace(tb testing.TB) workspace {
	tb.Helper()
	r := newRig(tb, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	s := &side{Processes: r.Processes, dir: r.dir}
	s.unstable.Store(true)
	ann := s.user(tb)
	id := ann.must(tb, "POST", "/v1/environments", object{"name": "try"})["id"].(string)
	return workspace{ann, r, id, "/v1/environments/" + id}
}

const concurrentClients, callsPerClient = 32, 20

// sendConcurrently makes the calls of all clients, which must succeed.
func sendConcurrently(tb testing.TB, send func(client, n int) (answer, error)) {
	tb.Helper()
	var group sync.WaitGroup
	for client := range concurrentClients {
		group.Go(func() {
			for n := range callsPerClient {
				if a, err := send(client, n); err != nil || a.status >= 300 {
					tb.Errorf("%v: %v", a, err)
					return
				}
			}
		})
	}
	group.Wait()
}

func TestConcurrentCreatesInAnEnvironment(t *testing.T) {
	w := newWorkspace(t)
	sendConcurrently(t, func(int, int) (answer, error) {
		return w.try(t.Context(), "POST", "/v1/objects", object{"type": "note", "data": object{}, "environment_id": w.id})
	})
	matches(t, w.must(t, "GET", "/v1/objects/count?type=note&environment_id="+w.id, nil), object{"count": float64(concurrentClients * callsPerClient)})
}

// fill creates objects, and returns their IDs in groups of 500.
func (w workspace) fill(t *testing.T, n int) (groups [][]string) {
	t.Helper()
	items := slices.Repeat([]object{{"type": "note", "data": object{"title": "first"}}}, 500)
	for range n / len(items) {
		var ids []string
		for _, item := range w.ask(t, "POST", "/v1/objects/bulk", object{"items": items, "environment_id": w.id}).items(t) {
			ids = append(ids, item["id"].(string))
		}
		groups = append(groups, ids)
	}
	return groups
}

// timed sends a command with each body, and logs the median time.
func (w workspace) timed(t *testing.T, verb string, bodies ...object) {
	t.Helper()
	var times sample.Sample
	for _, body := range bodies {
		start := time.Now()
		w.must(t, "POST", w.route+"/"+verb, body)
		times = append(times, sample.Milliseconds(time.Since(start)))
	}
	t.Logf("%s with %d objects: median %.1f ms of %v", verb, *environmentObjects, times.Median(), times)
}

func (w workspace) undoDiscard(t *testing.T) {
	t.Helper()
	entries := w.side.root().ask(t, "GET", "/v1/audit/entries?action=env_discard&target_id="+w.id, nil).items(t)
	if len(entries) != 1 {
		t.Fatalf("the discard has the entries %v", entries)
	}
	w.must(t, "POST", "/v1/rollbacks", object{"entry_id": entries[0]["id"]})
}

func TestDiscardOfManyObjects(t *testing.T) {
	w := newWorkspace(t)
	last := "/v1/objects/" + slices.Concat(w.fill(t, *environmentObjects)...)[*environmentObjects-1]
	w.must(t, "PUT", last, object{"data": object{"title": "needle"}})
	// onEachNode compares the status of each read, and a text in its answer.
	onEachNode := func(status int, texts map[string]string) {
		t.Helper()
		for node := range 3 {
			for path, text := range texts {
				var a answer
				var err error
				until(t, "a leader and the index of the search", func(ctx context.Context) bool {
					a, err = w.send(ctx, node, "GET", path, nil, "")
					return err != nil || a.status != 503 && a.status != 504
				})
				if err != nil || a.status != status || !strings.Contains(string(a.body), text) {
					t.Fatalf("node %d: want %d with %s, got %v: %v", node, status, text, a, err)
				}
			}
		}
	}
	list, count := "/v1/objects?type=note&environment_id="+w.id, "/v1/objects/count?type=note&environment_id="+w.id
	all := map[string]string{
		last: "needle", last + "/versions/1": "first", list: "first", list + "&search=needle": "needle", count: fmt.Sprintf(`"count":%d`, *environmentObjects),
	}
	onEachNode(200, all)
	var snapshots []object
	for i := range 9 {
		snapshots = append(snapshots, object{"name": fmt.Sprint("full-", i)})
	}
	w.timed(t, "snapshots", snapshots...)
	w.timed(t, "discard", object{})
	onEachNode(404, map[string]string{last: "", last + "/versions/1": ""})
	onEachNode(200, map[string]string{"/v1/objects": `"items":[]`, "/v1/objects?type=note&search=needle": `"items":[]`, "/v1/objects/count": `"count":0`})
	onEachNode(200, map[string]string{list: `"items":[]`, list + "&search=needle": `"items":[]`, count: `"count":0`})
	w.undoDiscard(t)
	onEachNode(200, all)
}

func TestRestoreSurvivesAKilledLeader(t *testing.T) {
	w := newWorkspace(t)
	groups := w.fill(t, *environmentChanges)
	w.must(t, "POST", w.route+"/snapshots", object{"name": "start"})
	for _, ids := range groups {
		var items []object
		for _, id := range ids {
			items = append(items, object{"id": id, "type": "note", "data": object{"title": "second"}})
		}
		w.must(t, "POST", "/v1/objects/import", object{"items": items, "environment_id": w.id})
	}

	var undisturbed time.Duration
	in, killed := object{"snapshot": "start"}, make(chan error, 1)
	for step := 1; step <= len(groups); step++ {
		if step == 4 {
			leader := w.rig.leader(t)
			go func() { killed <- w.rig.Kill(leader) }()
		}
		start := time.Now()
		out := w.must(t, "POST", w.route+"/restore", in)
		in["cursor"] = out["next_cursor"]
		if step < 4 {
			undisturbed += time.Since(start)
		}
		if (out["has_more"] == true) != (step < len(groups)) {
			t.Fatalf("step %d of %d: has_more is %v", step, len(groups), out["has_more"])
		}
	}
	noError(t, <-killed)
	t.Logf("restore: %.0f objects/s before the kill", 3*500/undisturbed.Seconds())

	restored := w.all(t, "/v1/objects?environment_id="+w.id)
	if len(restored) != *environmentChanges {
		t.Fatalf("%d objects are left", len(restored))
	}
	for _, o := range restored {
		if d := difference(o, object{"version": 3, "data.title": "first"}); d != "" {
			t.Fatal(d)
		}
	}
}

func TestExpirySurvivesAKilledLeader(t *testing.T) {
	w := newWorkspace(t)
	doc := "/v1/objects/" + w.must(t, "POST", "/v1/objects", object{"type": "note", "data": object{}, "environment_id": w.id})["id"].(string)
	end := time.Now().Add(15*time.Second + time.Duration(*environmentExpiries)*40*time.Millisecond)
	at := end.UTC().Format(time.RFC3339Nano)
	w.must(t, "PATCH", w.route, object{"expires_at": at})
	for i := 1; i < *environmentExpiries; i++ {
		w.must(t, "POST", "/v1/environments", object{"name": fmt.Sprint("task ", i), "expires_at": at})
	}
	kill, cancel := context.WithDeadline(t.Context(), end.Add(-200*time.Millisecond)) // the time of the fault, not a wait for an effect
	defer cancel()
	<-kill.Done()
	noError(t, w.rig.Kill(w.rig.leader(t)))
	until(t, "the expiry of all environments", func(context.Context) bool {
		return len(w.ask(t, "GET", "/v1/environments?status=active&limit=1", nil).items(t)) == 0
	})
	t.Logf("%d environments ended within %v of their time", *environmentExpiries, time.Since(end))
	if d := difference(w.must(t, "GET", w.route, nil), object{"status": "discarded", "end_reason": "expired"}); d != "" {
		t.Error(d)
	}
	w.ask(t, "GET", doc, nil).is(t, 404, "not-found")
	w.undoDiscard(t)
	w.must(t, "GET", doc, nil)
}
