//go:build e2e

package acceptance_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/skip"
)

var faulty = flag.Bool("faulty", false, "also run nodes with slow and broken disks and with wrong clocks, from a build with failpoints")

// rig is a cluster of its own, whose machines are harmed.
type rig struct {
	*nemesis.Processes
	dir string
}

// newRig starts a cluster, by default of three nodes.
func newRig(tb testing.TB, o nemesis.Options) *rig {
	tb.Helper()
	o.Dir, o.Nodes = tb.TempDir(), cmp.Or(o.Nodes, 3)
	ctx, cancel := context.WithTimeout(tb.Context(), time.Minute)
	defer cancel()
	p, err := nemesis.Launch(ctx, o)
	if err != nil {
		if o.Disk > 0 && os.Geteuid() != 0 {
			skip.Unsupported(tb, "the right to mount small disks", err)
		}
		for i := range o.Nodes { // the folder is removed with the test
			tb.Logf("%s ends:\n%s", p.Name(i), (&rig{p, o.Dir}).tail(i))
		}
		tb.Fatal(err)
	}
	r := &rig{p, o.Dir}
	tb.Cleanup(func() {
		if tb.Failed() {
			for i := range o.Nodes {
				tb.Logf("%s ends:\n%s", p.Name(i), r.tail(i))
			}
		}
		if err := p.Close(); err != nil {
			tb.Error(err)
		}
	})
	return r
}

// tail returns the end of a node's log.
func (r *rig) tail(i int) string {
	b, err := os.ReadFile(filepath.Join(r.dir, r.Name(i)+".log"))
	if err != nil {
		return err.Error()
	}
	return string(b[max(0, len(b)-4000):])
}

// ask sends a request of the administrator to a node; status 0 means no response.
func (r *rig) ask(i int, method, path, body string) (status int, out map[string]any) {
	return r.askAs(r.Root, i, method, path, body)
}

func (r *rig) askAs(token string, i int, method, path, body string) (status int, out map[string]any) {
	req, err := http.NewRequest(method, r.Nodes()[i]+path, strings.NewReader(body))
	if err != nil {
		return 0, nil
	}
	req.Header.Set("Authorization", "Bearer "+token)
	if body != "" {
		req.Header.Set("Content-Type", "application/json")
	}
	resp, err := web.Do(req)
	if err != nil {
		return 0, nil
	}
	raw, _ := io.ReadAll(resp.Body)
	_ = resp.Body.Close()
	d := json.NewDecoder(bytes.NewReader(raw))
	_ = d.Decode(&out) // a body that is not JSON has no members
	return resp.StatusCode, out
}

// until repeats a request until the response has a status.
func (r *rig) until(tb testing.TB, want, i int, method, path, body string) map[string]any {
	tb.Helper()
	var out map[string]any
	status := 0
	r.await(tb, func() bool {
		status, out = r.ask(i, method, path, body)
		return status == want
	}, func() string {
		return fmt.Sprintf("%s %s at %s: %d %v, want %d", method, path, r.Name(i), status, out, want)
	})
	return out
}

func (r *rig) await(tb testing.TB, done func() bool, state func() string) {
	tb.Helper()
	limit := time.After(2 * time.Minute)
	for !done() {
		select {
		case <-time.After(50 * time.Millisecond):
		case <-limit:
			tb.Fatal(state())
		}
	}
}

// member returns the status of a node as reported by another one.
func (r *rig) member(i int) (leader string, reasons string) {
	_, out := r.ask((i+1)%3, "GET", "/v1/cluster", "")
	leader, _ = out["leader_id"].(string)
	nodes, _ := out["nodes"].([]any)
	for _, n := range nodes {
		if m, _ := n.(map[string]any); m["id"] == r.Name(i) {
			list, _ := m["reasons"].([]any)
			for _, reason := range list {
				reasons += fmt.Sprint(reason.(map[string]any)["code"], ": ", reason.(map[string]any)["detail"], "; ")
			}
		}
	}
	return leader, reasons
}

func (r *rig) leader(t *testing.T) int {
	t.Helper()
	i := -1
	r.await(t, func() bool {
		name, _ := r.member(0)
		i = r.Index(name)
		return i >= 0
	}, func() string { return "there is no leader" })
	return i
}

// degraded waits until a node is, or is not, degraded for a reason.
func (r *rig) degraded(t *testing.T, i int, reason string, want bool) {
	t.Helper()
	got := ""
	r.await(t, func() bool {
		_, got = r.member(i)
		return strings.Contains(got, reason) == want
	}, func() string {
		return fmt.Sprintf("%s has the reasons %q, and %s should be there: %v", r.Name(i), got, reason, want)
	})
}

// key creates a key for a new principal.
func (r *rig) key(t *testing.T) string {
	t.Helper()
	who := r.until(t, 201, 0, "POST", "/v1/principals", `{"kind":"service","display_name":"s"}`)["id"].(string)
	return r.until(t, 201, 0, "POST", "/v1/principals/"+who+"/keys", `{"name":"k"}`)["key"].(map[string]any)["id"].(string)
}

const memo = `{"type":"note","data":{"a":1}}`

func TestFullDisks(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Disk: 128 << 20})
	object := r.until(t, 201, 0, "POST", "/v1/objects", memo)["id"].(string)
	keys := []string{r.key(t), r.key(t), r.key(t)}
	fill := func(i int) {
		if err := r.Means().Fill(i); err != nil {
			t.Fatal(err)
		}
	}
	empty := func(i int) {
		if err := r.Means().Free(i); err != nil {
			t.Fatal(err)
		}
	}
	full := r.leader(t)
	fill(full)
	r.degraded(t, full, "disk-full", true)
	r.await(t, func() bool { leader, _ := r.member(full); return leader != "" && leader != r.Name(full) },
		func() string { return "the node with the full disk still leads" })
	r.until(t, 201, full, "POST", "/v1/objects", memo) // it forwards

	for i := range 3 {
		if i != full {
			fill(i)
		}
	}
	for i := range 3 {
		r.degraded(t, i, "disk-full", true)
	}
	leader := r.leader(t)
	if out := r.until(t, 507, leader, "POST", "/v1/objects", memo); out["code"] != "storage-full" {
		t.Errorf("growth: %v", out)
	}
	if status, out := r.ask(leader, "DELETE", "/v1/keys/"+keys[0], ""); status != 204 {
		t.Errorf("revocation on full disks: %d %v", status, out)
	}
	for i := range 3 {
		r.until(t, 200, i, "GET", "/v1/objects/"+object, "")
	}

	if err := r.Kill(leader); err != nil {
		t.Fatal(err)
	}
	if err := r.Start(leader); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()
	if err := r.Ready(ctx, leader); err != nil {
		t.Fatal(err)
	}
	r.until(t, 204, leader, "DELETE", "/v1/keys/"+keys[1], "")
	r.until(t, 200, leader, "GET", "/v1/objects/"+object, "")

	for i := range 3 {
		empty(i)
	}
	for i := range 3 {
		r.degraded(t, i, "disk-full", false)
		r.until(t, 201, i, "POST", "/v1/objects", memo)
		select {
		case <-r.Gone(i):
			t.Errorf("%s ended", r.Name(i))
		default:
		}
	}
	r.until(t, 204, leader, "DELETE", "/v1/keys/"+keys[2], "")
	r.agree(t)
}

// agree verifies the audit trail on all nodes and compares the results.
func (r *rig) agree(t *testing.T) {
	t.Helper()
	last, ok := r.until(t, 200, 0, "GET", "/v1/audit/verify", "")["last"].(float64)
	if !ok {
		t.Fatal("verification names no last entry")
	}
	heads := map[any]bool{}
	for i := range 3 {
		out := r.until(t, 200, i, "GET", fmt.Sprintf("/v1/audit/verify?to=%.0f", last), "")
		if out["valid"] != true {
			t.Errorf("%s: %v", r.Name(i), out)
		}
		heads[out["head"]] = true
	}
	if len(heads) != 1 {
		t.Errorf("heads differ: %v", heads)
	}
}

// TestFaultyMachines makes disks slow or faulty and clocks wrong, one node at a time. The
// nodes are built with fail points.
func TestFaultyMachines(t *testing.T) {
	if !*faulty {
		t.Skip("takes minutes; -faulty runs it")
	}
	binary, err := buildWithFailpoints()
	noError(t, err)
	r := newRig(t, nemesis.Options{Binary: binary, Failpoints: true})
	r.until(t, 201, 0, "POST", "/v1/objects", memo)
	t.Run("slow disk", r.slowDisk)
	t.Run("wrong clock", r.wrongClock)
	t.Run("log that cannot be written", func(t *testing.T) {
		broken := r.leader(t)
		r.rule(t, broken, "log.store=error(input/output error)")
		r.stops(t, broken, "raft.db: failpoint log.store: input/output error")
	})
	t.Run("vote that cannot be written", func(t *testing.T) {
		broken := (r.leader(t) + 1) % 3
		r.rule(t, broken, "log.vote=error(input/output error)")
		if err := r.Kill(r.leader(t)); err != nil { // so that the others vote
			t.Fatal(err)
		}
		for i := range 3 {
			select {
			case <-r.Gone(i):
				if i != broken {
					if err := r.Start(i); err != nil {
						t.Fatal(err)
					}
				}
			default:
			}
		}
		r.stops(t, broken, "raft.db: failpoint log.vote: input/output error")
	})
	r.agree(t)
}

func (r *rig) rule(t *testing.T, i int, text string) {
	t.Helper()
	if err := r.Means().Rules(i, text); err != nil {
		t.Fatal(err)
	}
}

// writing writes to the log during a function.
func (r *rig) writing(t *testing.T, do func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for i := 0; ctx.Err() == nil; i++ {
			r.ask(i%3, "POST", "/v1/objects", memo)
		}
	}()
	do()
	cancel()
	<-ended
}

// yields waits until a node is degraded for a reason and another one is the leader.
func (r *rig) yields(t *testing.T, i int, reason string) {
	t.Helper()
	r.degraded(t, i, reason, true)
	r.await(t, func() bool { leader, _ := r.member(i); return leader != "" && leader != r.Name(i) },
		func() string { return "the leadership stays" })
}

func (r *rig) slowDisk(t *testing.T) {
	slow := r.leader(t)
	r.rule(t, slow, "log.store=sleep(900ms)")
	r.writing(t, func() { r.yields(t, slow, "disk-slow") })
	next := r.leader(t)
	for range 30 { // it goes nowhere from there
		r.ask(next, "POST", "/v1/objects", memo)
		if now := r.leader(t); now != next {
			t.Errorf("leadership went on from %s to %s", r.Name(next), r.Name(now))
		}
	}
	r.rule(t, slow, "")
	r.writing(t, func() { r.degraded(t, slow, "disk-slow", false) })
}

func (r *rig) wrongClock(t *testing.T) {
	for _, step := range []string{"90s", "-90s"} {
		wrong := r.leader(t)
		before := time.Now()
		r.rule(t, wrong, "clock="+step)
		r.yields(t, wrong, "clock-off")
		made := r.until(t, 201, wrong, "POST", "/v1/objects", memo)["created_at"].(string)
		at, err := time.Parse(time.RFC3339, made)
		if err != nil || at.Before(before.Add(-time.Second)) || at.After(time.Now().Add(time.Second)) {
			t.Errorf("a write is stamped %s by clocks of which one is %s off: %v", made, step, err)
		}
		r.rule(t, wrong, "")
		r.degraded(t, wrong, "clock-off", false)
	}
}

// stops waits until a node has ended with a message in its log, and restarts it with a working
// disk.
func (r *rig) stops(t *testing.T, i int, says string) {
	t.Helper()
	r.writing(t, func() {
		select {
		case <-r.Gone(i):
		case <-time.After(30 * time.Second):
			t.Error("the node lives on")
		}
	})
	if !strings.Contains(r.tail(i), says) {
		t.Errorf("the log of %s does not say %q", r.Name(i), says)
	}
	r.until(t, 201, (i+1)%3, "POST", "/v1/objects", memo)
	r.rule(t, i, "")
	if err := r.Start(i); err != nil {
		t.Fatal(err)
	}
	r.until(t, 201, i, "POST", "/v1/objects", memo)
}
