//go:build e2e

package acceptance_test

import (
	"bufio"
	"bytes"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback"
)

// A repeated call has one effect and the same response on every node, also if the first node
// was killed and has restarted.
func TestA3_01RepeatedCalls(t *testing.T) {
	if ranInChild(t) {
		return
	}
	alice := newcomer(t, "alice")
	in := object{"type": "note", "data": object{"n": 1}}
	key := random()
	first := alice.at(t, 0, "POST", "/v1/objects", in, "Idempotency-Key", key)
	first.is(t, http.StatusCreated, "")
	if err := cluster.Kill(0); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Start(0); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Ready(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	for node := range 3 {
		again := alice.at(t, node, "POST", "/v1/objects", in, "Idempotency-Key", `"`+key+`"`)
		if again.status != first.status || !bytes.Equal(again.body, first.body) || again.header.Get("Idempotent-Replayed") != "true" ||
			again.header.Get("ETag") != first.header.Get("ETag") || again.header.Get("Location") != first.header.Get("Location") {
			t.Errorf("node %d answers %v, %v", node, again, again.header)
		}
	}
	id := first.decode(t)["id"].(string)
	if got := changes(t, 1, id); got["create"] != 1 || len(got) != 1 {
		t.Errorf("the entries of the trail are %v", got)
	}
	if got := alice.ask(t, "GET", "/v1/objects/"+id+"/versions", nil).items(t); len(got) != 1 {
		t.Errorf("there are %d versions", len(got))
	}
}

// Reusing an idempotency key with another input is rejected. With another caller or route it
// is a different key.
func TestA3_02ReusedKeys(t *testing.T) {
	shareCluster(t)
	alice, bob := newcomer(t, "alice"), newcomer(t, "bob")
	in, key := object{"type": "note", "data": object{"n": 1}}, random()
	id := alice.must(t, "POST", "/v1/objects", in, "Idempotency-Key", key)["id"].(string)
	for node := range 3 {
		alice.at(t, node, "POST", "/v1/objects", object{"type": "note", "data": object{"n": 2}}, "Idempotency-Key", key).is(t, http.StatusConflict, "idempotency-key-reused")
	}
	if got := bob.must(t, "POST", "/v1/objects", in, "Idempotency-Key", key); got["id"] == id {
		t.Error("one caller gets the answer of another")
	}
	if got := alice.ask(t, "POST", "/v1/scopes", object{"name": "a"}, "Idempotency-Key", key); got.status != http.StatusCreated || got.header.Get("Idempotent-Replayed") != "" {
		t.Errorf("on another route: %v", got)
	}
	for _, bad := range []string{"short", strings.Repeat("x", 256), "sixteen or more, but spaces"} {
		alice.ask(t, "POST", "/v1/objects", in, "Idempotency-Key", bad).is(t, http.StatusBadRequest, "idempotency-key-invalid")
	}
}

// Of several writes based on one version, one succeeds. The others receive the current
// version.
func TestA3_03Versions(t *testing.T) {
	shareCluster(t)
	alice := newcomer(t, "alice")
	made := alice.must(t, "POST", "/v1/objects", object{"type": "note", "data": object{}})
	path := "/v1/objects/" + made["id"].(string)
	if num(made["version"]) != 1 {
		t.Errorf("a new object has version %v", made["version"])
	}
	if got := alice.must(t, "PUT", path, object{"data": object{"n": 1}, "version": 1}); num(got["version"]) != 2 {
		t.Errorf("the first update makes version %v", got["version"])
	}
	stale := alice.ask(t, "PUT", path, object{"data": object{"n": 2}, "version": 1})
	stale.is(t, http.StatusConflict, "version-conflict")
	if said := stale.decode(t); num(said["expected"]) != 1 || num(said["current"]) != 2 {
		t.Errorf("%v", stale)
	}
	const writers = 12
	answers := make([]answer, writers)
	var all sync.WaitGroup
	for i := range writers {
		all.Go(func() { answers[i] = alice.at(t, i%3, "PUT", path, object{"data": object{"by": i}, "version": 2}) })
	}
	all.Wait()
	won := 0
	for _, a := range answers {
		if a.status == http.StatusOK {
			won++
			continue
		}
		a.is(t, http.StatusConflict, "version-conflict")
	}
	if won != 1 {
		t.Errorf("%d of %d won", won, writers)
	}
}

// read reads a response to its end.
func read(t *testing.T, resp *http.Response) answer {
	t.Helper()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	_ = resp.Body.Close() // it was read
	return answer{status: resp.StatusCode, header: resp.Header, body: body}
}

// A request that exceeds its time limit gets a response in time.
func TestA2_04SlowRequests(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: []string{"WEIR_REQUEST_TIMEOUT=3s"}})
	for node := range 3 {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, r.Nodes()[node]+whoAmI, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+r.Root)
		req.Header.Set("Weir-Min-Revision", "1000000000000")
		resp, err := web.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		a := read(t, resp)
		a.wellFormed(t)
		a.is(t, http.StatusGatewayTimeout, "handler-timeout")
	}
}

// A body that stops arriving ends the request with a response.
func TestA2_05SlowBodies(t *testing.T) {
	shareCluster(t)
	conn, err := loopback.Dial(t.Context(), "tcp", strings.TrimPrefix(cluster.Nodes()[0], "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }() // nothing is left to be said
	if err := conn.SetDeadline(time.Now().Add(time.Minute)); err != nil {
		t.Fatal(err)
	}
	_, err = conn.Write([]byte("POST /v1/objects HTTP/1.1\r\nHost: weir\r\nAuthorization: Bearer " + cluster.Root +
		"\r\nContent-Type: application/json\r\nContent-Length: 100\r\n\r\n{\"type\":"))
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	a := read(t, resp)
	a.wellFormed(t)
	a.is(t, http.StatusRequestTimeout, "request-timeout")
}
