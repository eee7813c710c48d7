// Package load generates load on a server. Clients make calls in a loop or on a schedule, and
// latencies are measured. Its HTTP client needs little CPU time, since load generator and
// server often run on the same machine.
package load

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"

	"github.com/weir-store/weir/internal/sleep"
)

// Caller makes the calls of one client, one at a time.
type Caller interface {
	// Call makes the next call. All calls of a run have the same context.
	Call(ctx context.Context) error
	Close()
}

// Error is the reason why a call failed. Other errors count as "other".
type Error struct {
	// Code is the code under which it is counted.
	Code string
	// Detail is a description for users.
	Detail string
}

func (e *Error) Error() string {
	if e.Detail == "" {
		return e.Code
	}
	return e.Code + ": " + e.Detail
}

// Config configures a run.
type Config struct {
	// Clients is the number of clients.
	Clients int
	// Warmup is the time before the measurement, Duration the length of the measurement.
	Warmup, Duration time.Duration
	// Rate is the number of calls per second that all clients together start, regardless of
	// whether earlier ones have ended. 0 means that each client calls in a loop.
	Rate float64
	// Progress, if set, is called about once per second with the number of measured calls that
	// have ended and failed.
	Progress func(elapsed time.Duration, ended, failed int64)
	// Processes are processes on this machine whose CPU time is measured.
	Processes []int
}

// grace is the time that calls in progress have to complete at the end.
const grace = 2 * time.Second

// late is the tolerance for timers. If an idle client wakes up later than this, its own
// machine is overloaded, which says nothing about the server.
const late = 2 * time.Millisecond

// The range of the latency histogram in microseconds.
const (
	shortest = 1
	longest  = int64(2 * time.Minute / time.Microsecond)
	digits   = 3
)

// run is a run in progress.
type run struct {
	Config
	began, counts, end time.Time
	// own and servers are the CPU times of this process and of the measured processes.
	own, servers time.Duration
}

// client is a caller with its measurements.
type client struct {
	run    *run
	number int
	caller Caller

	ended, failed atomic.Int64 // read during the run
	histogram     *hdrhistogram.Histogram
	seconds       []int64
	errors        map[string]int64
	first         error
	unbegun       int64
}

// Run generates load. Failed calls are counted and do not end the run. An error of the
// function caller does, and so does the end of the context.
func Run(ctx context.Context, cfg Config, caller func(client int) (Caller, error)) (*Result, error) {
	r := &run{Config: cfg}
	clients := make([]*client, 0, cfg.Clients)
	defer func() {
		for _, c := range clients {
			c.caller.Close()
		}
	}()
	for i := range cfg.Clients {
		made, err := caller(i)
		if err != nil {
			return nil, fmt.Errorf("client %d: %w", i, err)
		}
		clients = append(clients, &client{
			run: r, number: i, caller: made, errors: map[string]int64{},
			histogram: hdrhistogram.New(shortest, longest, digits),
			seconds:   make([]int64, (cfg.Duration+time.Second-1)/time.Second),
		})
	}
	r.began = time.Now()
	r.counts = r.began.Add(cfg.Warmup)
	r.end = r.counts.Add(cfg.Duration)
	calls, cancel := context.WithDeadline(ctx, r.end.Add(grace))
	defer cancel()
	var callers, watcher sync.WaitGroup
	var watched error
	watching, done := context.WithCancel(calls)
	watcher.Go(func() { watched = r.watch(watching, clients) })
	for _, c := range clients {
		callers.Go(func() { c.loop(calls) })
	}
	callers.Wait()
	done()
	watcher.Wait()
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if watched != nil {
		return nil, watched
	}
	return r.result(clients)
}

// watch reports progress and measures CPU times.
func (r *run) watch(ctx context.Context, clients []*client) error {
	if !sleep.For(ctx, time.Until(r.counts)) {
		return nil
	}
	own := ownTime()
	servers, err := CPUTime(r.Processes...)
	if err != nil {
		return err
	}
	r.follow(ctx, clients)
	after, err := CPUTime(r.Processes...)
	r.own, r.servers = ownTime()-own, after-servers
	return err
}

// follow reports progress until the end of the measurement.
func (r *run) follow(ctx context.Context, clients []*client) {
	ctx, cancel := context.WithDeadline(ctx, r.end)
	defer cancel()
	tick := time.Tick(time.Second)
	for sleep.Until(ctx, tick) {
		r.progress(time.Now(), clients)
	}
}

func (r *run) progress(now time.Time, clients []*client) {
	if r.Progress == nil {
		return
	}
	var ended, failed int64
	for _, c := range clients {
		ended += c.ended.Load()
		failed += c.failed.Load()
	}
	r.Progress(now.Sub(r.began), ended, failed)
}

// loop makes calls until the run ends.
func (c *client) loop(ctx context.Context) {
	now := time.Now()
	for n := 0; ; n++ {
		begin := now
		if c.run.Rate > 0 {
			due := c.due(n)
			if !due.Before(c.run.end) {
				return
			}
			if begin = c.begin(ctx, due, now); begin.IsZero() {
				c.missed(n)
				return
			}
		} else if !now.Before(c.run.end) {
			return
		}
		err := c.caller.Call(ctx)
		now = time.Now()
		if ctx.Err() != nil {
			if begin.After(c.run.counts) {
				c.failedAt(&Error{Code: "unanswered", Detail: "no response before the end of the run"})
			}
			return
		}
		c.count(begin, now, err)
	}
}

// due returns the start time of a client's n-th call on the common schedule.
func (c *client) due(n int) time.Time {
	at := float64(n*c.run.Clients+c.number) / c.run.Rate
	return c.run.began.Add(time.Duration(at * float64(time.Second)))
}

// begin waits until a call is due and returns the time from which its latency counts. If the
// client is late because its last call took long, that is the time when the call was due.
// Otherwise a slow server would look better because it receives fewer calls (coordinated
// omission). The time is zero if the run ended first.
func (c *client) begin(ctx context.Context, due, now time.Time) time.Time {
	if now.Before(due) {
		if !sleep.For(ctx, due.Sub(now)) {
			return time.Time{}
		}
		if now = time.Now(); now.Sub(due) < late {
			return now
		}
	}
	if !now.Before(c.run.end) {
		return time.Time{}
	}
	return due
}

// missed counts the calls from the n-th on that were due but did not start.
func (c *client) missed(n int) {
	for ; ; n++ {
		due := c.due(n)
		if !due.Before(c.run.end) {
			return
		}
		if !due.Before(c.run.counts) {
			c.unbegun++
		}
	}
}

// count records a call. Throughput counts the calls that ended during the measurement, latency
// those that started in it.
func (c *client) count(begin, end time.Time, err error) {
	if err != nil {
		if !begin.Before(c.run.counts) {
			c.failedAt(err)
		}
		return
	}
	if at := end.Sub(c.run.counts); at >= 0 && at < c.run.Duration {
		c.seconds[at/time.Second]++
		c.ended.Add(1)
	}
	if !begin.Before(c.run.counts) {
		// The value is clamped to the range of the histogram, so there is no error.
		_ = c.histogram.RecordValue(min(max(end.Sub(begin).Microseconds(), shortest), longest))
	}
}

func (c *client) failedAt(err error) {
	c.failed.Add(1)
	code := "other"
	if own, ok := errors.AsType[*Error](err); ok {
		code = own.Code
	}
	c.errors[code]++
	if c.first == nil {
		c.first = err
	}
}
