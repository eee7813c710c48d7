//go:build e2e

package acceptance_test

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
)

// scrape returns the metrics of a node by name and labels.
func scrape(t *testing.T, node int) map[string]string {
	t.Helper()
	a, err := send(t.Context(), node, "", "GET", "/metrics", nil, nil)
	if err != nil || a.status != http.StatusOK {
		t.Fatal(a, err)
	}
	samples := map[string]string{}
	for line := range strings.Lines(string(a.body)) {
		if name, value, ok := strings.Cut(strings.TrimSpace(line), "} "); ok {
			samples[name+"}"] = value
		} else if name, value, ok := strings.Cut(strings.TrimSpace(line), " "); ok && name != "#" {
			samples[name] = value
		}
	}
	return samples
}

// After one request to each node, its metrics include it. Reading metrics needs no key and is
// not logged.
func TestA8_01Metrics(t *testing.T) {
	afterOthers(t)
	id := root().note(t, object{"a": 1})
	for node := range 3 {
		root().at(t, node, "GET", "/v1/objects/"+id, nil).good(t)
		got := scrape(t, node)
		for _, name := range []string{
			`http_server_requests_total{class="public",code="200",method="GET",route="/v1/objects/{id}"}`,
			`http_server_request_duration_seconds_count{class="public",method="GET",route="/v1/objects/{id}"}`,
			`http_server_response_size_bytes_count{route="/v1/objects/{id}"}`,
			`http_server_inflight_requests{route="/metrics"}`,
			`db_pool_in_use{db="badger"}`, `db_pool_available{db="badger"}`,
			`db_pool_checkedout_total{db="badger"}`, `db_pool_checkedin_total{db="badger"}`,
			`raft_term`, `raft_commit_index`, `raft_applied_index`, `raft_leader_changes_total`,
			`audit_sequence`, `audit_verify_ok`, `authz_decisions_total{effect="allow"}`,
		} {
			if value := got[name]; value == "" || value == "0" {
				t.Errorf("%s: %s is %q", cluster.Name(node), name, value)
			}
		}
		for _, name := range []string{
			`weir_nodes_silent`, `backup_ended_seconds`, `backup_last_success_timestamp_seconds`, `backup_failed_total`, `raft_outcome_unknown_total`, `fsm_clock_lag_seconds`, `snapshot_installed_total`,
			`http_server_exceptions_total{method="GET",route="unmatched"}`, `ratelimit_rejected_total`,
			`authz_decisions_total{effect="deny"}`, `idempotency_replays_total`, `idempotency_conflicts_total`,
			`lockouts_total`, `quota_rejected_total{metric="members"}`,
		} {
			if got[name] == "" {
				t.Errorf("%s has no %s", cluster.Name(node), name)
			}
		}
		for _, path := range []string{"/livez", "/_ops/live", "/healthz", "/ping", "/readyz", "/_ops/ready", "/startupz", "/_ops/startup"} {
			(person{}).at(t, node, "GET", path, nil).good(t)
		}
		checks := root().at(t, node, "GET", "/readyz?verbose", nil).good(t)
		if list, _ := checks["checks"].([]any); len(list) == 0 || checks["node_id"] != cluster.Name(node) {
			t.Errorf("a verbose probe: %v", checks)
		}
		if plain := newcomer(t, "alice").at(t, node, "GET", "/readyz?verbose", nil).good(t); plain["checks"] != nil {
			t.Errorf("a verbose probe of somebody: %v", plain)
		}
		log, err := os.ReadFile(filepath.Join(dir, cluster.Name(node)+".log"))
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{"/metrics", "/readyz", "/ping"} {
			if strings.Contains(string(log), `"route":"`+path) {
				t.Errorf("%s logs calls of %s", cluster.Name(node), path)
			}
		}
	}
}

func maintain(t *testing.T, mode, reason string) {
	t.Helper()
	root().ask(t, "PUT", "/v1/admin/maintenance", object{"mode": mode, "reason": reason}).good(t)
}

// Maintenance mode is effective on all nodes from the response on, except for operations that
// revoke access.
func TestA8_02Maintenance(t *testing.T) {
	alice, bob := newcomer(t, "alice"), newcomer(t, "bob")
	id := alice.note(t, object{"a": 1})
	keys := root().must(t, "GET", "/v1/principals/"+bob.id+"/keys", nil)["items"].([]any)
	key := keys[0].(map[string]any)["id"].(string)
	defer maintain(t, "off", "")
	maintain(t, "read_only", "the disks are being replaced")
	for node := range 3 {
		for _, who := range []person{alice, root()} {
			refused := who.at(t, node, "POST", "/v1/objects", object{"type": "note", "data": object{}})
			refused.is(t, 503, "maintenance")
			if refused.header.Get("Retry-After") == "" || !strings.Contains(string(refused.body), "the disks are being replaced") {
				t.Errorf("%v says neither why nor how long", refused)
			}
		}
		alice.at(t, node, "GET", "/v1/objects/"+id, nil).good(t)
	}
	if a := root().ask(t, "DELETE", "/v1/keys/"+key, nil); a.status != 204 {
		t.Errorf("a revocation: %v", a)
	}
	bob.ask(t, "GET", "/v1/me", nil).is(t, 401, "api-key-invalid")

	maintain(t, "admin_only", "a trial")
	for node := range 3 {
		alice.at(t, node, "GET", "/v1/objects/"+id, nil).is(t, 503, "maintenance")
		root().at(t, node, "POST", "/v1/objects", object{"type": "note", "data": object{}}).good(t)
	}
	maintain(t, "off", "")
	for node := range 3 {
		alice.at(t, node, "POST", "/v1/objects", object{"type": "note", "data": object{}}).good(t)
	}
	root().ask(t, "PUT", "/v1/admin/maintenance", object{"mode": "read_only"}).is(t, 422, "validation-failed")
	alice.ask(t, "PUT", "/v1/admin/maintenance", object{"mode": "off"}).is(t, 403, "permission-denied")
}

// A failing witness is not called for a while, then probed, and used again when it works.
func TestA8_02Circuits(t *testing.T) {
	shareCluster(t)
	var well atomic.Bool
	upstream := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if !well.Load() {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "text/x.tlog.size")
		w.WriteHeader(http.StatusConflict)
		_, _ = io.WriteString(w, "0\n") // a caller that has gone asks again
	}))
	defer upstream.Close()
	target := strings.TrimPrefix(upstream.URL, "http://")
	state := func(want string) {
		t.Helper()
		limit := time.After(2 * time.Minute) // a circuit is open for 30 s
		for {
			for node := range 3 {
				if scrape(t, node)[`circuit_breaker_state{target="`+target+`"}`] == want {
					return
				}
			}
			select {
			case <-time.After(200 * time.Millisecond):
			case <-limit:
				t.Fatalf("the circuit is never in state %s", want)
			}
		}
	}
	root().ask(t, "POST", "/v1/audit/witnesses", object{
		"name": "w", "url": upstream.URL, "allow_internal": true,
		"verifier_key": "witness.example/w1+7e136b5c+BAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f",
	}).good(t)
	defer root().ask(t, "DELETE", "/v1/audit/witnesses/w", nil)
	state("2")

	// The list omits a node that does not reply within a second.
	until(t, "the open circuit in the list", func(context.Context) bool {
		list := root().must(t, "GET", "/v1/admin/circuits", nil)["circuits"].([]any)

		return slices.ContainsFunc(list, func(c any) bool {
			circuit := c.(map[string]any)
			return circuit["target"] == target && circuit["state"] == "open"
		})
	})

	well.Store(true)
	state("0")
	force := func(how string) {
		root().ask(t, "PUT", "/v1/admin/circuits/"+target, object{"force": how}).good(t)
	}
	force("open")
	state("2")
	force("auto")
	state("0")

	for _, how := range []string{"open", "auto"} {
		root().ask(t, "PUT", "/v1/admin/circuits/never.called.example", object{"force": how}).good(t)
		list := root().must(t, "GET", "/v1/admin/circuits", nil)["circuits"].([]any)
		if got := slices.ContainsFunc(list, func(c any) bool { return c.(map[string]any)["target"] == "never.called.example" }); got != (how == "open") {
			t.Errorf("a circuit held %s that nobody calls is listed: %v", how, got)
		}
	}
}

// One node of three reports its own status and serves no other calls.
func TestA8_03Minority(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})
	object := r.until(t, 201, 0, "POST", "/v1/objects", memo)["id"].(string)
	r.until(t, 200, 0, "GET", "/v1/objects/"+object, "")
	for i := 1; i < 3; i++ {
		if err := r.Kill(i); err != nil {
			t.Fatal(err)
		}
	}
	if out := r.until(t, 503, 0, "GET", "/readyz", ""); out["code"] != "no-quorum" {
		t.Errorf("readiness: %v", out)
	}
	if status, out := r.ask(0, "GET", "/livez", ""); status != 200 {
		t.Errorf("liveness: %d %v", status, out)
	}
	if status, out := r.ask(0, "GET", "/startupz", ""); status != 200 {
		t.Errorf("start: %d %v", status, out)
	}
	if status, out := r.ask(0, "POST", "/v1/objects", memo); status != 503 || out["code"] != "no-leader" {
		t.Errorf("a write: %d %v", status, out)
	}
	if status, out := r.ask(0, "GET", "/v1/objects/"+object, ""); status != 503 {
		t.Errorf("a read: %d %v", status, out)
	}
	if err := r.Kill(0); err != nil {
		t.Fatal(err)
	}
	if err := r.Start(0); err != nil {
		t.Fatal(err)
	}
	if out := r.until(t, 503, 0, "GET", "/startupz", ""); out["code"] != "replaying" {
		t.Errorf("a start without the others: %v", out)
	}
	for i := 1; i < 3; i++ {
		if err := r.Start(i); err != nil {
			t.Fatal(err)
		}
	}
	for i := range 3 {
		r.until(t, 200, i, "GET", "/readyz", "")
	}
	r.until(t, 201, 0, "POST", "/v1/objects", memo)
	r.until(t, 200, 0, "GET", "/v1/objects/"+object, "")
}
