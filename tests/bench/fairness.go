package main

import (
	"context"
	"flag"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
	"github.com/weir-store/weir/tests/costly"
)

const loadsHelp = `loads of the greedy tenant, with commas; each gets a new cluster
large-N      a user without a write budget creates objects of 250 kB on N connections
deployments  a self-registered user sends 40 batches at once, each with 99 deployments of 500 objects with 20 gates
rollbacks    likewise, with 99 dry runs of a rollback of 500 objects
promotions   likewise, with 99 dry runs of a promotion of 200 objects
The last item of each batch fails; a batch that gets that far counts as completed. The greedy tenant honours Retry-After.
`

// fairness counts the latency of a create from its planned start. Creates without a response 2 s after the end have failed.
func fairness(ctx context.Context) {
	d := secondsFlag("seconds", 20*time.Second, "length of each load")
	nodes := countFlag("nodes", 3, 1, "number of nodes; WEIR_BEFORE, if set, founds the cluster, which keeps its feature level")
	loads := flag.String("loads", "large-1,large-16,large-64,deployments,rollbacks,promotions", loadsHelp)
	parseFlags()
	for name := range strings.SplitSeq(*loads, ",") {
		c := startForTenants(*nodes)
		report(name, "%d nodes at level %d", *nodes, fatal.Must(system.StatusQuery.Call(ctx, c.root.client(), system.StatusInput{})).Level)
		tenant, g := c.newUser(), newGreedy(c, name)
		measure := func(label string, warmup, d time.Duration) *load.Result {
			config := load.Config{Clients: tenantRate, Warmup: warmup, Duration: d, Rate: tenantRate}
			r := tenant.drive(config, withKeys(request(createObject, smallNote)))
			report(label, "%s, %d failed", sample.Latency(r.Milliseconds), r.Failed()+r.Unbegun)
			if r.First != nil {
				report("  first failure", "%v", r.First)
			}
			return r
		}
		alone := measure("  creates alone", time.Second, *d/2)
		stop := g.keepCalling(g.connections, withKeys(g.send))
		beside := measure("  creates beside the load", 0, *d) // the first requests of the load count, too
		stop()
		report("  ratio", "p50 %.1f, p99 %.1f", beside.Milliseconds(50)/alone.Milliseconds(50), beside.Milliseconds(99)/alone.Milliseconds(99))
		report("  greedy requests", "%d completed, %d with 422, %d with 429, %d others", g.completed.Load(), g.tooCostly.Load(), g.throttled.Load(), g.other.Load())
		for node := range *nodes {
			select {
			case <-c.Gone(node):
				report("  "+c.Name(node)+" has ended", "%s", c.logTail(node))
			default:
			}
		}
		fatal.Check(c.Close())
		fatal.Check(os.RemoveAll(c.dir))
	}
}

// startForTenants starts a cluster in which users can register. WEIR_BEFORE, if set, founds it, so that it has an earlier feature level.
func startForTenants(nodes int) *cluster {
	c := launch(nemesis.Options{Nodes: nodes, Previous: os.Getenv("WEIR_BEFORE"), Env: []string{exposeTokens}})
	if c.Means().Version != nil {
		var all []int
		for node := range nodes {
			fatal.Check(c.Stop(node))
			c.Means().Version(node, false)
			all = append(all, node)
		}
		c.resume(all...)
	}
	return c
}

// greedy is a tenant that repeats one request on several connections.
type greedy struct {
	principal
	route, body string
	connections int
	// complete is the status of a request that ran to its end. The last item of a costly batch is not found.
	complete int

	completed, tooCostly, throttled, other atomic.Int64
}

// newGreedy creates the tenant and the records for a load.
func newGreedy(c *cluster, name string) *greedy {
	if count, ok := strings.CutPrefix(name, "large-"); ok {
		connections, err := strconv.Atoi(count)
		fatal.Require(err == nil && connections > 0, "%s does not end with a number of connections", name)
		body := `{"type":"note","data":` + noise(largeSize) + `}`
		// The write budget of a self-registered user would end within seconds.
		return &greedy{principal: c.newUser(), route: createObject, body: body, connections: connections, complete: http.StatusCreated}
	}
	kinds := costly.Kinds()
	i := slices.IndexFunc(kinds, func(k costly.Kind) bool { return k.Name == name })
	fatal.Require(i >= 0, "%s is not a load; see --help", name)
	eve := c.register("eve@example.com")
	batch := fatal.Must(kinds[i].Prepare(func(b costly.Batch) ([]byte, error) { return eve.call("POST /v1/batch", "%s", b.Body()), nil }))
	return &greedy{principal: eve, route: "POST /v1/batch", body: batch.Body(), connections: 40, complete: http.StatusNotFound}
}

// send sends the request once, counts the response, and waits as long as it asks.
func (g *greedy) send(ctx context.Context, c *conn, _ int) error {
	r, err := c.send(ctx, g.route, g.body)
	switch {
	case ctx.Err() != nil:
	case err != nil:
		g.other.Add(1)
		sleep.For(ctx, time.Second)
	case r.Status == g.complete:
		g.completed.Add(1)
	case r.Status == http.StatusUnprocessableEntity:
		g.tooCostly.Add(1)
	case r.Status == http.StatusTooManyRequests:
		g.throttled.Add(1)
	default:
		g.other.Add(1)
	}
	sleep.For(ctx, r.RetryAfter)
	return nil
}
