package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

// createObject is the route of the most frequent request here.
const createObject = "POST /v1/objects"

// noteText is the length of the text in an object of 256 bytes.
const noteText = 245

// note is the body that creates an object of 256 bytes.
var note = object("note")

func object(typ string) string {
	return fmt.Sprintf(`{"type":%q,"data":{"text":%q}}`, typ, strings.Repeat("x", noteText))
}

// conn is a principal's connection to one node. It needs little CPU time, and does not retry.
type conn struct {
	*load.Conn
	server  load.Server
	headers []load.Field
	// withKeys adds an idempotency key to each request with a body, as the Go client does.
	withKeys bool
}

// connect returns the connection of a client. Consecutive clients use different nodes.
func (p principal) connect(client int) *conn {
	server := fatal.Must(load.ParseServer(p.urls[client%len(p.urls)], nil))
	return &conn{Conn: load.NewConn(server, time.Minute), server: server, headers: p.headers()}
}

// send sends a request. The body of the response is valid until the next one.
func (c *conn) send(ctx context.Context, route, body string) (load.Response, error) {
	headers := c.headers
	if c.withKeys && body != "" {
		headers = append(headers, load.Field{Name: "Idempotency-Key", Value: rand.Text() + rand.Text()})
	}
	method, path, _ := strings.Cut(route, " ")
	return c.Do(ctx, c.server.Request(method, path, headers, []byte(body)))
}

// call is send for a request that has to succeed.
func (c *conn) call(ctx context.Context, route, body string) (reply, error) {
	r, err := c.send(ctx, route, body)
	if err == nil && r.Status/100 != 2 {
		err = fmt.Errorf("%s: status %d: %s", route, r.Status, r.Body)
	}
	return r.Body, err
}

// action is the step that a client repeats. n counts the actions of all clients from 0.
type action func(ctx context.Context, c *conn, n int) error

// requests returns an action that sends one request, which a function chooses.
func requests(next func(n int) (route, body string)) action {
	return func(ctx context.Context, c *conn, n int) error {
		route, body := next(n)
		_, err := c.call(ctx, route, body)
		return err
	}
}

// request returns an action that always sends the same request.
func request(route, body string) action {
	return requests(func(int) (string, string) { return route, body })
}

// gets returns an action that gets one of the paths, each in turn.
func gets(paths ...string) action {
	return requests(func(n int) (string, string) { return "GET " + paths[n%len(paths)], "" })
}

// withKeys returns an action whose requests have idempotency keys.
func withKeys(a action) action {
	return func(ctx context.Context, c *conn, n int) error {
		c.withKeys = true
		return a(ctx, c, n)
	}
}

// caller adapts an action to load.Caller.
type caller struct {
	*conn
	action action
	count  *atomic.Int64
}

// Call implements load.Caller.
func (c caller) Call(ctx context.Context) error { return c.action(ctx, c.conn, int(c.count.Add(1)-1)) }

// drive lets clients repeat an action, and measures it and the CPU time of the nodes. Failures are part of the result.
func (p principal) drive(config load.Config, a action) *load.Result {
	var count atomic.Int64
	config.Processes = p.cluster.PIDs()
	return fatal.Must(load.Run(context.Background(), config, func(n int) (load.Caller, error) { return caller{p.connect(n), a, &count}, nil }))
}

// measure is drive at full speed after a short warmup, for an action that has to succeed.
func (p principal) measure(clients int, d time.Duration, a action) *load.Result {
	result := p.drive(load.Config{Clients: clients, Warmup: d / 5, Duration: d}, a)
	fatal.Check(result.First)
	return result
}

// rate returns a function that measures the actions per second on the leader.
func (p principal) rate(clients int, d time.Duration, a action) func() float64 {
	return func() float64 { return p.onLeader().measure(clients, d, a).PerSecond() }
}

// summary formats the figures of a run.
func summary(r *load.Result) string {
	return fmt.Sprintf("%.0f/s, %s, %.0f µs of CPU on the nodes", r.PerSecond(), sample.Latency(r.Milliseconds), r.ServersEach())
}

// keepCalling lets clients repeat an action in the background. The action has to succeed until stop is called.
func (p principal) keepCalling(clients int, a action) (stop func()) {
	var count atomic.Int64
	return background(clients, func(ctx context.Context, n int) (err error) {
		c := caller{p.connect(n), a, &count}
		defer c.Close()
		for err == nil && ctx.Err() == nil {
			err = c.Call(ctx)
		}
		return err
	})
}

// background calls fn in a loop in each of n goroutines. stop ends their context and waits; errors after that are ignored.
func background(n int, fn func(ctx context.Context, i int) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for i := range n {
		running.Go(func() {
			for ctx.Err() == nil {
				err := fn(ctx, i)
				if ctx.Err() == nil {
					fatal.Check(err)
				}
			}
		})
	}
	return func() {
		cancel()
		running.Wait()
	}
}

// parallel calls fn for 0 to n-1, with a limited number of calls at a time.
func parallel(n, limit int, fn func(i int)) {
	var next atomic.Int64
	var running sync.WaitGroup
	for range limit {
		running.Go(func() {
			for i := int(next.Add(1) - 1); i < n; i = int(next.Add(1) - 1) {
				fn(i)
			}
		})
	}
	running.Wait()
}

// inTurn returns a sample for each function, with a value for each round. A round calls the functions forwards and then backwards
// and takes the means, so that other load and a growing store affect all alike.
func inTurn(rounds int, measures ...func() float64) []sample.Sample {
	samples := make([]sample.Sample, len(measures))
	for round := range rounds {
		for i, measure := range measures {
			samples[i] = append(samples[i], measure())
		}
		for i := len(measures) - 1; i >= 0; i-- {
			samples[i][round] = (samples[i][round] + measures[i]()) / 2
		}
	}
	return samples
}

// timed returns the milliseconds that a function takes.
func timed(fn func()) float64 {
	began := time.Now()
	fn()
	return sample.Milliseconds(time.Since(began))
}

// await polls until a condition holds, at first every millisecond.
func await(what string, limit time.Duration, holds func() bool) {
	for began := time.Now(); !holds(); {
		fatal.Require(time.Since(began) < limit, "timed out after %v waiting for %s", limit, what)
		time.Sleep(min(time.Millisecond+time.Since(began)/50, 50*time.Millisecond))
	}
}
