//go:build e2e

package acceptance_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback/weirclient"
)

// invoices is a cluster with the invoices of one user. The unchanged ones have the state "fixed", and the others "draft".
type invoices struct {
	*rig
	owner account
	// fixed and drafts are IDs.
	fixed, drafts []string
}

const (
	fixedInvoices = 10_000
	// totals is the number of different totals. Ties cross the borders of pages.
	totals = 300
)

func TestQueriesOnThreeNodes(t *testing.T) {
	startsNodes(t)
	r := newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir"), Env: []string{"WEIR_LOG_ENTRIES=64"}})
	c := &invoices{rig: r, owner: (&side{Processes: r.Processes, dir: r.dir}).user(t)}
	c.drafts = c.create(t, "draft")
	for len(c.fixed) < fixedInvoices {
		c.fixed = append(c.fixed, c.create(t, "fixed")...)
	}
	t.Run("pages", c.pages)
	t.Run("snapshot", c.snapshot)
	t.Run("rolling restart", c.rollingRestart)
}

func invoice(state string) object { return object{"state": state, "total": rand.IntN(totals)} }

// create creates 500 invoices.
func (c *invoices) create(t *testing.T, state string) (ids []string) {
	t.Helper()
	var items []object
	for range 500 {
		items = append(items, object{"type": "invoice", "data": invoice(state)})
	}
	for _, o := range c.owner.ask(t, "POST", "/v1/objects/bulk", object{"items": items}).items(t) {
		ids = append(ids, text(o["id"]))
	}
	return ids
}

// on repeats a request of the owner to one node until the node is able to answer it.
func (c *invoices) on(t *testing.T, node int, method, path string, body any) (a answer) {
	t.Helper()
	key := ""
	if method != "GET" {
		key = random()
	}
	settle(t, func() string {
		var err error
		if a, err = c.owner.send(t.Context(), node, method, path, body, key); err != nil || a.status == 503 || a.status == 504 {
			return fmt.Sprint(a, err)
		}
		return ""
	})
	return a
}

func (c *invoices) metric(t *testing.T, node int, name string) float64 {
	t.Helper()
	_, rest, _ := strings.Cut(string(c.on(t, node, "GET", "/metrics", nil).body), "\n"+name+" ")
	line, _, _ := strings.Cut(rest, "\n")
	value, err := strconv.ParseFloat(line, 64)
	noError(t, err)
	return value
}

// pages reads each page from another node. Between two pages, a draft is moved, one is deleted, and one is created.
func (c *invoices) pages(t *testing.T) {
	seen, previous := map[string]int{}, int64(totals)
	for n, cursor := 0, ""; ; n++ {
		a := c.on(t, n%3, "GET", "/v1/objects?type=invoice&order=-data.total&limit=200"+cursor, nil)
		items, lastDraft := a.items(t), ""
		for _, o := range items {
			total := num(field(o, "data.total"))
			if total > previous {
				t.Fatalf("page %d has the total %d after %d", n, total, previous)
			}
			previous = total
			seen[text(o["id"])]++
			if field(o, "data.state") == "draft" {
				lastDraft = text(o["id"])
			}
		}
		next, _ := a.decode(t)["next_cursor"].(string)
		cursor = "&cursor=" + next
		if next == "" {
			break
		}
		if len(items) != 200 {
			t.Errorf("page %d has %d items", n, len(items))
		}
		writer := (n + 2) % 3
		if lastDraft != "" {
			c.on(t, writer, "PUT", "/v1/objects/"+lastDraft, object{"data": invoice("draft")}).good(t)
		}
		c.on(t, writer, "DELETE", "/v1/objects/"+c.drafts[0], nil).good(t)
		created := c.on(t, writer, "POST", "/v1/objects", object{"type": "invoice", "data": invoice("draft")}).good(t)
		c.drafts = append(c.drafts[1:], text(created["id"]))
	}
	for _, id := range c.fixed {
		if seen[id] != 1 {
			t.Fatalf("%s is in the pages %d times", id, seen[id])
		}
	}
}

// snapshot pauses a follower with a loaded cache, until it can only catch up by replacing its state.
func (c *invoices) snapshot(t *testing.T) {
	const paid = 300 // more entries than the log keeps and than are in transit
	leader := c.leader(t)
	paused, other := (leader+1)%3, (leader+2)%3
	counts := func(want int) {
		t.Helper()
		for _, q := range []string{query("filter", "data.state = 'paid'"), query("search", "paid")} {
			matches(t, c.on(t, paused, "GET", "/v1/objects/count"+q, nil).good(t), object{"count": want})
		}
	}
	pay := func(ids []string) {
		for _, id := range ids {
			c.on(t, leader, "PATCH", "/v1/objects/"+id, object{"state": "paid"}).good(t)
		}
	}
	counts(0)
	noError(t, c.Signal(paused, syscall.SIGSTOP))
	pay(c.drafts[:paid])
	for _, node := range []int{leader, other} {
		c.until(t, 200, node, "POST", "/v1/cluster/snapshot", "{}")
	}
	noError(t, c.Signal(paused, syscall.SIGCONT))
	counts(paid)
	if c.metric(t, paused, "snapshot_installed_total") == 0 {
		t.Error("the node has caught up without a snapshot")
	}
	pay(c.drafts[paid : paid+1])
	counts(paid + 1)
}

// rollingRestart restarts each node while a client asks a query.
func (c *invoices) rollingRestart(t *testing.T) {
	in := objects.CountInput{Type: "invoice", Where: objects.Where{Filter: "data.note IS NULL", Search: "fixed"}}
	path := "/v1/objects/count" + query("type", in.Type, "filter", in.Filter, "search", in.Search)
	for node := range 3 {
		c.on(t, node, "GET", path, nil).good(t)
	}

	// The client stays with a node until that fails. So it leaves each node that stops, and loads nothing into it after the start.
	ann, err := weirclient.New(c.Nodes(), c.owner.token)
	noError(t, err)
	defer ann.Close()
	ctx, stop := context.WithCancel(t.Context())
	var asking sync.WaitGroup
	defer asking.Wait()
	defer stop()
	asking.Go(func() {
		for sleep.For(ctx, 20*time.Millisecond) {
			if got, err := objects.Count.Call(t.Context(), ann, in); err != nil || got.Count != fixedInvoices {
				t.Errorf("the count is %d: %v", got.Count, err)
				return
			}
		}
	})
	for node := range 3 {
		noError(t, c.Signal(node, syscall.SIGTERM))
		<-c.Gone(node)
		noError(t, c.Start(node))
		ready, cancel := context.WithTimeout(ctx, time.Minute)
		err := c.Ready(ready, node)
		cancel()
		noError(t, err)

		loads, size := c.metric(t, node, "search_loads_total"), c.metric(t, node, "search_cache_bytes")
		if loads == 0 || size < fixedInvoices {
			t.Errorf("%s is ready with %v loads of %v bytes", c.Name(node), loads, size)
		}
		matches(t, c.on(t, node, "GET", path, nil).good(t), object{"count": fixedInvoices})
		if added := c.metric(t, node, "search_cache_bytes") - size; added >= fixedInvoices { // it loads only the empty shard of offers
			t.Errorf("the first query on %s loaded %v bytes", c.Name(node), added)
		}
	}
}
