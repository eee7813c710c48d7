//go:build e2e

package acceptance_test

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/wasm"
)

var pluginLimits = flag.Bool("plugin-limits", false, "also require that misbehaving plugins end within twice their limit, which needs an idle machine")

// misbehaving are modules that exceed a limit, with the cause of their failure. Each can also reach its time limit first.
var misbehaving = []struct{ module, cause string }{
	{"loop", "timeout"}, {"recursion", "timeout"}, {"deep", "trap"}, {"memory", "memory"}, {"output", "output"},
}

func raftTerms(t *testing.T) (terms [3]float64) {
	t.Helper()
	for node := range terms {
		terms[node] = metric(t, node, "raft_term")
	}
	return terms
}

func endedInTime(t *testing.T, what string, took, limit time.Duration) {
	t.Helper()
	t.Logf("%s ended after %v", what, took.Round(time.Millisecond))
	if *pluginLimits && took > 2*limit {
		t.Errorf("%s took more than twice its limit of %v", what, limit)
	}
}

// The test runs alone, because the load of other tests could cause an election.
func TestMisbehavingPluginsHarmOnlyThemselves(t *testing.T) {
	bad, good := newInstaller(t), newInstaller(t)
	good.install(t, beforeWrite("invoice"), wasm.Module("allow")).activate(t)
	follower := good.install(t, afterCreate("order"), wasm.Printing("")).activate(t)
	terms := raftTerms(t)

	called := make(chan struct{}, 100)
	host := serveHost(t, func(_ http.ResponseWriter, r *http.Request) { called <- struct{}{}; <-r.Context().Done() })
	// The run has a few milliseconds more than one request, so it makes two.
	hanging := bad.install(t, afterCreate("order", "http:"+host), wasm.Printing(requestTo(host)+requestTo(host))).activate(t)
	hanging.feed(t, "order", 1)
	until(t, "the request of the plugin", func(context.Context) bool { return len(called) > 0 })
	follower.feed(t, "order", 1)
	follower.awaitRun(t, "succeeded")

	for i, m := range misbehaving {
		bad.install(t, beforeWrite(m.module), wasm.Module(m.module)).activate(t)
		var ended atomic.Bool
		wait := concurrently(t, 3, func(ctx context.Context, node int64) error {
			for more := true; more; more = !ended.Load() {
				if a, err := send(ctx, int(node), good.token, "POST", "/v1/objects", `{"type":"invoice","data":{}}`, nil); err != nil || a.status != 201 {
					return fmt.Errorf("another organization during %s: %w", m.module, cmp.Or[error](err, &unexpected{a}))
				}
			}
			return nil
		})
		for node := range 3 {
			start := time.Now()
			a := bad.at(t, (i+node)%3, "POST", "/v1/objects", object{"type": m.module, "data": object{}})
			if node > 0 { // the first call also waits while all nodes start the process, which is not a part of the run
				endedInTime(t, m.module, time.Since(start), 500*time.Millisecond)
			}
			if a.decode(t)["cause"] == "overloaded" && !*pluginLimits { // the machine has not let the module reach a limit
				a.is(t, 503, "dependency-unavailable")
				continue
			}
			a.is(t, 503, "hook-failed")
			if a.decode(t)["cause"] != m.cause && a.decode(t)["cause"] != "timeout" {
				t.Errorf("%v; want the cause %s", a, m.cause)
			}
		}
		ended.Store(true)
		wait()
	}

	run := hanging.awaitRun(t, "failed")
	matches(t, run, object{"error": "timeout"})
	endedInTime(t, "the call of a hanging server", time.Duration(num(run["duration_ms"]))*time.Millisecond, 10*time.Second)
	if stored := bad.ask(t, "GET", "/v1/objects", nil).items(t); len(stored) != 1 {
		t.Errorf("only the order must be stored: %v", stored)
	}
	if now := raftTerms(t); now != terms {
		t.Errorf("the terms have changed from %v to %v", terms, now)
	}
}

// Like a client, the test repeats a call that was too slow through load. No call may fail as a timeout of the plugin.
func TestExamplePluginChecksLargeWrites(t *testing.T) {
	owner := newInstaller(t)
	owner.installExample(t)
	invoice := func(total, lines int) object {
		return object{"total": total, "lines": slices.Repeat([]string{"1 box of nails"}, lines)}
	}
	made := object{"type": "invoice", "data": invoice(1, 100)}
	existing := "/v1/objects/" + owner.must(t, "POST", "/v1/objects", object{"type": "invoice", "data": invoice(1, 14_500)})["id"].(string)
	for _, c := range []struct {
		name, method, path string
		body               object
		status             int
	}{
		{"a patch of 247 kB", "PATCH", existing, invoice(2, 14_501), 200},
		{"the same with a negative total", "PATCH", existing, invoice(-2, 14_500), 422},
		{"an import of 500", "POST", "/v1/objects/import", object{"items": slices.Repeat([]object{made}, 500)}, 200},
		{"a batch of 100", "POST", "/v1/batch", object{"operations": slices.Repeat([]object{{"op": "object.create", "input": made}}, 100)}, 200},
	} {
		contentType := map[string]string{"PATCH": "application/merge-patch+json", "POST": "application/json"}[c.method]
		var a answer
		until(t, c.name, func(context.Context) bool {
			a = owner.ask(t, c.method, c.path, c.body, "Content-Type", contentType)
			return a.decode(t)["cause"] != "overloaded"
		})
		if a.status != c.status || strings.Contains(string(a.body), `"failed"`) {
			t.Errorf("%s: %.300v", c.name, a)
		}
	}
}

// The cases share a cluster, whose compliance checks follow.
func TestHooksAreExact(t *testing.T) {
	if ranInChild(t) {
		return
	}
	t.Run("activation", activationCoversLaterWrites)
	t.Run("kills", afterHookWritesOnce)
	sameHeads(t)
}

func activationCoversLaterWrites(t *testing.T) {
	const clients = 64
	x := newInstaller(t).install(t, beforeWrite("invoice"), wasm.Module("allow"))
	l := &load{who: x.manager}
	wait := concurrently(t, clients, func(ctx context.Context, client int64) error {
		for !l.ended.Load() {
			a, err := l.post(ctx, client, "/v1/objects", `{"type":"invoice","data":{}}`, "Idempotency-Key", l.key(l.next.Add(1)))
			if err != nil || a.status != 201 {
				return cmp.Or[error](err, &unexpected{a})
			}
			l.made.Add(1)
		}
		return nil
	})
	progress := func() {
		from := l.made.Load()
		until(t, "more invoices", func(context.Context) bool { return l.made.Load() >= from+4*clients })
	}
	progress()
	x.activate(t)
	progress()
	l.stop()
	wait()

	activation := num(entriesOf(t, 0, x.id, "&action=activate")[0]["sequence"])
	counts := map[bool]int64{}
	for _, e := range root().allItems(t, 0, "/v1/audit/entries?action=create&entity=object&actor_id="+l.who.id) {
		metadata, _ := e["metadata"].(object)
		later := num(e["sequence"]) > activation
		counts[later]++
		if later != (metadata["plugin_1"] == x.id) {
			t.Errorf("the activation is the entry %d, and an invoice has %v", activation, e)
		}
	}
	if counts[false] == 0 || counts[true] == 0 || counts[false]+counts[true] != l.made.Load() {
		t.Errorf("%d invoices have %d entries before the activation and %d after it", l.made.Load(), counts[false], counts[true])
	}
	t.Logf("%d invoices before the activation and %d after it; repeated: %v", counts[false], counts[true], l.refusals)
}

// The hook creates a receipt and then calls a server, which holds a run of each round until the leader is dead. So each kill comes
// between a write and the report of its run.
func afterHookWritesOnce(t *testing.T) {
	const kills, perKill = 10, 5
	var runs, holdAt atomic.Int64
	host := serveHost(t, func(_ http.ResponseWriter, r *http.Request) {
		if runs.Add(1) == holdAt.Load() {
			<-r.Context().Done()
		}
	})
	module := wasm.Printing(`{"call":"object.create","input":{"type":"receipt","data":{}}}` + "\n" + requestTo(host))
	x := newInstaller(t).install(t, afterCreate("order", "object.create", "http:"+host), module).activate(t)
	for kill := range int64(kills) {
		holdAt.Store(runs.Load() + 1 + kill%perKill)
		x.feed(t, "order", perKill)
		until(t, "a run that waits for the server", func(context.Context) bool { return runs.Load() >= holdAt.Load() })
		var children []string
		restart := killLeader(t, func() { children = childrenOf(t, cluster.PIDs()) })
		until(t, "the end of the children of the killed node", func(context.Context) bool { return !slices.ContainsFunc(children, isOrphan) })
		restart()
	}

	until(t, "all receipts", func(context.Context) bool {
		return len(x.manager.allItems(t, 0, "/v1/objects?type=receipt")) >= kills*perKill
	})
	x.feed(t, "order", 1) // its run follows those that are repeated
	until(t, "the last receipt", func(context.Context) bool {
		return len(x.manager.allItems(t, 0, "/v1/objects?type=receipt")) > kills*perKill
	})
	for node := range 3 {
		const creates = "/v1/audit/entries?action=create&entity=object&actor_id="
		orders, receipts := root().allItems(t, node, creates+x.manager.id), map[any]int{}
		for _, e := range root().allItems(t, node, creates+x.principal) {
			receipts[e["parent_trace_id"]]++
		}
		for _, e := range orders {
			if receipts[e["id"]] != 1 {
				t.Errorf("node %d has %d receipts for %v", node, receipts[e["id"]], e)
			}
		}
		if stored := x.manager.allItems(t, node, "/v1/objects?type=receipt"); len(stored) != kills*perKill+1 || len(orders) != len(stored) {
			t.Errorf("node %d has %d receipts for %d orders", node, len(stored), len(orders))
		}
	}
	t.Logf("%d events had %d runs", kills*perKill+1, runs.Load())
	if runs.Load() <= kills*perKill+1 {
		t.Error("no run was repeated")
	}
}

// parentOf returns the parent of the process with a stat file; 0 if it has ended.
func parentOf(file string) int {
	stat, err := os.ReadFile(file)
	var state string
	var parent int
	if _, malformed := fmt.Sscan(string(stat[strings.LastIndexByte(string(stat), ')')+1:]), &state, &parent); err != nil || malformed != nil || state == "Z" {
		return 0
	}
	return parent
}

func isOrphan(file string) bool {
	parent := parentOf(file)
	return parent != 0 && !slices.Contains(cluster.PIDs(), parent)
}

// childrenOf returns the stat files of the children of processes, which must have some. Only Linux has these files.
func childrenOf(t *testing.T, parents []int) []string {
	t.Helper()
	all, err := filepath.Glob("/proc/[0-9]*/stat")
	noError(t, err)
	all = slices.DeleteFunc(all, func(file string) bool { return !slices.Contains(parents, parentOf(file)) })
	if len(all) == 0 && runtime.GOOS == "linux" {
		t.Error("no node has a child process")
	}
	return all
}
