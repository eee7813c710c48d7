package main

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

// eventLoad describes a run in which a new user creates objects and receives their events. The user has no permissions, so each
// delivery needs an access decision.
type eventLoad struct {
	name      string
	duration  time.Duration
	endpoints int
	// streams opens a stream on each node.
	streams bool
	// paused keeps the endpoints paused until all objects exist.
	paused bool
	// rate is the number of creates per second; 0 means as many as 64 clients can make.
	rate float64
	// matching is the number of creates per second that match the filters; 0 means all.
	matching float64
}

func webhooks(ctx context.Context) {
	d := secondsFlag("seconds", 5*time.Second, "length of a run with 64 clients; runs at a fixed rate take twice as long")
	rounds := countFlag("rounds", 3, 1, "number of times that the runs with 64 clients are made")
	parseFlags()
	c := startCluster()
	for _, l := range []eventLoad{
		{name: "quiet, 1 endpoint", endpoints: 1, rate: 50, duration: 2 * *d},
		{name: "quiet, 1 stream per node", streams: true, rate: 50, duration: 2 * *d},
		{name: "1,000/s to 1 endpoint", endpoints: 1, rate: 1000, duration: 2 * *d},
		{name: "200/s to each of 50", endpoints: 50, rate: 200, duration: 2 * *d},
		{name: "backlog after a pause", endpoints: 1, paused: true, duration: *d / 2},
	} {
		l.measure(ctx, c)
	}
	compared := []eventLoad{
		{name: "64 clients, no endpoint", duration: *d},
		{name: "64 clients, 1,000/s to 1", endpoints: 1, matching: 1000, duration: *d},
		{name: "64 clients, 200/s to 50", endpoints: 50, matching: 200, duration: *d},
		{name: "64 clients, all to 1", endpoints: 1, duration: *d},
	}
	creates := make([]sample.Sample, len(compared))
	for range *rounds {
		for i, l := range compared {
			creates[i] = append(creates[i], l.measure(ctx, c))
		}
	}
	for i, l := range compared[1:] {
		report(l.name, "creates, relative to no endpoint: %s", creates[i+1].Over(creates[0]).Range())
	}
}

// measure prints the figures of one run, and returns its creates per second. It fails if an event is missing.
func (l eventLoad) measure(ctx context.Context, c *cluster) float64 {
	user, received := c.newUser(), &receiver{seen: map[[2]string]bool{}}
	server := httptest.NewServer(received)
	defer server.Close()
	var ids []string
	for i := range l.endpoints {
		const webhook = `{"url":"%s/%d","event_types":["object.created"],"target_types":["watched"]}`
		ids = append(ids, user.call("POST /v1/webhooks", webhook, server.URL, i).text("id"))
	}
	each := func(method, suffix string) {
		for _, id := range ids {
			user.call(method+" /v1/webhooks/"+id+suffix, "")
		}
	}
	if l.paused {
		each("POST", "/pause")
	}
	ctx, closeStreams := context.WithCancel(ctx)
	defer closeStreams()
	destinations := l.endpoints
	if l.streams {
		for node, url := range c.Nodes() {
			go received.follow(url, fatal.Must(user.on(node).open(ctx, "GET /v1/events/stream?type=object.created", nil)))
			destinations++
		}
	}
	start := time.Now()
	run, matched := l.create(user)
	if l.paused {
		start = time.Now()
		each("POST", "/resume")
	}
	before := c.logEntries()
	drain := timed(func() { received.await(destinations * matched) })
	received.mu.Lock()
	defer received.mu.Unlock()
	report(l.name, "%.0f creates/s, %.0f deliveries/s, %s, %d repeated; after the last create %.0f ms and %.0f log entries", run.PerSecond(),
		float64(len(received.seen))/received.last.Sub(start).Abs().Seconds(), received.delays.Latency(), received.repeated, drain, c.logEntries()-before)
	each("DELETE", "")
	return run.PerSecond()
}

// create creates the objects of a run. It also returns the number of those that match the filters.
func (l eventLoad) create(user principal) (*load.Result, int) {
	var matched atomic.Int64
	start, watched, ignored := time.Now(), object("watched"), object("ignored")
	run := user.drive(load.Config{Clients: 64, Duration: l.duration, Rate: l.rate}, requests(func(int) (string, string) {
		if l.matching > 0 && float64(matched.Load()) >= l.matching*time.Since(start).Seconds() {
			return createObject, ignored
		}
		matched.Add(1)
		return createObject, watched
	}))
	fatal.Check(run.First)
	return run, int(matched.Load())
}

// receiver records the events that reach endpoints and streams.
type receiver struct {
	mu sync.Mutex // guards what follows
	// seen contains the pairs of an endpoint or stream and an object.
	seen map[[2]string]bool
	// delays count from the time of each event, which precedes its commit, to its first arrival.
	delays   sample.Sample
	repeated int
	last     time.Time
}

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if body, err := io.ReadAll(req.Body); err == nil {
		r.record(req.URL.Path, body)
	}
	w.WriteHeader(http.StatusNoContent)
}

// follow records the events of a stream until it ends.
func (r *receiver) follow(name string, stream io.ReadCloser) {
	for lines := bufio.NewScanner(stream); lines.Scan(); {
		r.record(name, lines.Bytes())
	}
	_ = stream.Close() // only read
}

func (r *receiver) record(destination string, event reply) {
	at, err := time.Parse(time.RFC3339, event.text("time"))
	if err != nil {
		return // another line of a stream
	}
	key := [2]string{destination, event.text("target_id")}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen[key] {
		r.repeated++
		return
	}
	r.seen[key], r.last = true, time.Now()
	r.delays = append(r.delays, sample.Milliseconds(r.last.Sub(at)))
}

// await waits for a number of events. They count as missing if none arrives for a time that includes one retry.
func (r *receiver) await(want int) {
	const silence = 15 * time.Second
	began := time.Now()
	await("the events", time.Hour, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		missing := want - len(r.seen)
		fatal.Require(missing <= 0 || min(time.Since(began), time.Since(r.last)) < silence, "%d events are missing, and none arrived for %v", missing, silence)
		return missing <= 0
	})
}
