//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/nemesis"
)

// under runs a load of writers during a function and checks that no write failed.
func under(t *testing.T, clients int, meanwhile func(l *load)) {
	t.Helper()
	l := &load{who: newcomer(t, "members"), want: 1 << 40, ids: map[string]int64{}}
	ended := make(chan error, clients)
	for range clients {
		go func() { ended <- l.client(t.Context()) }()
	}
	defer func() {
		l.next.Store(l.want) // no more objects to create
		for range clients {
			if err := <-ended; err != nil {
				t.Errorf("a write failed: %v", err)
			}
		}
		for node := range 3 {
			l.allThere(t, node)
		}
		t.Logf("%d objects, with %d tries repeated", l.made.Load(), l.repeat.Load())
	}()
	l.more(t)
	meanwhile(l)
	l.more(t)
}

// more waits until the writers have made progress.
func (l *load) more(t *testing.T) {
	t.Helper()
	want := l.made.Load() + 50
	until(t, "more acknowledged writes", func(context.Context) bool { return l.made.Load() >= want })
}

// Each node is shut down and restarted under load. With the client's own retries no write
// fails, and none is lost. Errors occur only because a node stops or the leader changes.
func TestRollingRestart(t *testing.T) {
	if ranInChild(t) {
		return
	}
	under(t, 16, func(l *load) {
		defer func() {
			l.mu.Lock()
			defer l.mu.Unlock()
			for code, times := range l.refusals {
				if code != "draining" && code != "no-leader" {
					t.Errorf("%s, %d times", code, times)
				}
			}
		}()
		for node := range 3 {
			gone := cluster.Gone(node)
			if err := cluster.Signal(node, syscall.SIGTERM); err != nil {
				t.Fatal(err)
			}
			<-gone
			l.more(t)
			if err := cluster.Start(node); err != nil {
				t.Fatal(err)
			}
			if err := cluster.Ready(t.Context(), node); err != nil {
				t.Fatal(err)
			}
			l.more(t)
		}
	})
	sameHeads(t)
}

// weir runs the program and returns its output.
func weir(t *testing.T, args ...string) (string, error) {
	t.Helper()
	c := exec.CommandContext(t.Context(), filepath.Join(dir, "weir"), args...)
	c.Env = append(os.Environ(), "WEIR_SERVER="+strings.Join(cluster.Nodes(), ","), "WEIR_TOKEN="+cluster.Root)
	var out, complaint bytes.Buffer
	c.Stdout, c.Stderr = &out, &complaint
	if err := c.Run(); err != nil {
		return out.String(), fmt.Errorf("weir %s: %w\n%s", strings.Join(args, " "), err, complaint.String())
	}
	return out.String(), nil
}

func mustWeir(t *testing.T, args ...string) string {
	t.Helper()
	out, err := weir(t, args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// member returns the status of a node; nil if it is not a member.
func member(ctx context.Context, id string) object {
	for node := range 3 {
		a, err := send(ctx, node, cluster.Root, "GET", "/v1/cluster", nil, nil)
		var status struct{ Nodes []object }
		if err != nil || a.status != 200 || json.Unmarshal(a.body, &status) != nil {
			continue
		}
		for _, n := range status.Nodes {
			if n["id"] == id {
				return n
			}
		}
		return nil
	}
	return nil
}

// A fourth node joins with a token and without the cluster key. The cluster key is rotated
// under load as described in the guide, and the node follows. It becomes leader, and is then
// removed. Afterwards neither the node nor its token can rejoin.
func TestANodeComesAndGoes(t *testing.T) {
	if ranInChild(t) {
		return
	}
	var made struct{ Token string }
	if err := json.Unmarshal([]byte(mustWeir(t, "cluster", "join-token", "--node-id", "n4", "--output", "json")), &made); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "n4.token")
	if err := os.WriteFile(file, []byte(made.Token+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	serve := func(data string) *process.Node {
		addresses := free(t, 3)
		n := process.New("n4", "http://"+addresses[0], filepath.Join(dir, data+".log"))
		if err := n.Start(exec.Command(filepath.Join(dir, "weir"), "serve", "--node-id", "n4", "--data", filepath.Join(dir, data),
			"--listen", addresses[0], "--cluster-listen", addresses[1], "--gossip-listen", addresses[2], "--join-token-file", file, "--min-free-share=0")); err != nil {
			t.Fatal(err)
		}
		return n
	}
	fourth := serve("n4")
	defer func() { _ = fourth.Kill() }()
	until(t, "n4 has a vote", func(ctx context.Context) bool { m := member(ctx, "n4"); return m != nil && m["role"] == "follower" })

	keys := filepath.Join(dir, "cluster.key")
	under(t, 8, func(l *load) {
		before := member(t.Context(), "n4")["uses_key"]
		for _, step := range []string{"add", "use", "drop"} {
			until(t, "the cluster is ready to "+step, func(context.Context) bool {
				_, err := weir(t, "cluster", "rotate-keys", "--file", keys, "--step", step)
				return err == nil
			})
			l.more(t)
		}
		until(t, "n4 follows", func(ctx context.Context) bool {
			m := member(ctx, "n4")
			accepts, _ := m["accepts_keys"].([]any)
			return m["uses_key"] != before && len(accepts) == 1
		})
		until(t, "n4 leads", func(context.Context) bool {
			out, err := weir(t, "cluster", "transfer", "--node-id", "n4")
			return err == nil && strings.Contains(out, "n4")
		})
		l.more(t)
		mustWeir(t, "cluster", "remove", "n4")
	})
	if m := member(t.Context(), "n4"); m != nil {
		t.Errorf("n4 is still there: %v", m)
	}
	again := serve("n4-again")
	if err := again.Wait(); err == nil {
		t.Error("the token was good a second time")
	}
	if _, err := weir(t, "cluster", "remove", "nobody"); err == nil {
		t.Error("nobody was removed")
	}
}

// free returns addresses of this machine that no program uses.
func free(tb testing.TB, n int) []string {
	tb.Helper()
	addresses, err := process.FreeAddresses(n)
	if err != nil {
		tb.Fatal(err)
	}
	return addresses
}

// Two of three nodes are lost permanently. The third continues alone, with everything that was
// acknowledged while it was a member.
func TestOneOfThreeRecovers(t *testing.T) {
	if ranInChild(t) {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	place := t.TempDir()
	lost, err := nemesis.Launch(ctx, nemesis.Options{Binary: filepath.Join(dir, "weir"), Dir: place, Nodes: 3})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := lost.Close(); err != nil {
			t.Error(err)
		}
	}()
	shared := cluster
	cluster = lost
	defer func() { cluster = shared }()
	who := newcomer(t, "recovery")
	id := who.must(t, "POST", "/v1/objects", object{"type": "note", "data": object{"n": 1}})["id"].(string)
	last := 2
	who.at(t, last, "GET", "/v1/objects/"+id, nil) // a confirmed read: the last node has it
	for node := range 3 {
		if err := lost.Kill(node); err != nil {
			t.Fatal(err)
		}
		<-lost.Gone(node)
	}
	data := filepath.Join(place, lost.Name(last))
	out := mustWeir(t, "cluster", "recover", "--data", data, "--output", "json")
	var found struct {
		Cluster string `json:"cluster_id"`
	}
	if err := json.Unmarshal([]byte(out), &found); err != nil {
		t.Fatal(err)
	}
	if _, err := weir(t, "cluster", "recover", "--data", data, "--accept-loss", strings.Repeat("0", 32)); err == nil {
		t.Error("the id of another cluster was taken")
	}
	mustWeir(t, "cluster", "recover", "--data", data, "--accept-loss", found.Cluster)
	if err := lost.Start(last); err != nil {
		t.Fatal(err)
	}
	if err := lost.Ready(ctx, last); err != nil {
		t.Fatal(err)
	}
	if a := who.at(t, last, "GET", "/v1/objects/"+id, nil); a.status != 200 {
		t.Errorf("the object is gone: %v", a)
	}
	a := root().at(t, last, "GET", "/v1/audit/verify", nil)
	if v := a.decode(t); v["valid"] != true {
		t.Errorf("the trail is not valid: %v", v)
	}
}
