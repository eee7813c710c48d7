package main

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/internal/load"
)

// workload describes a run, in which a new user creates objects and receives their events.
type workload struct {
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

type result struct {
	creates, deliveries float64 // per second
	p50, p99            float64
	missing, repeated   int
	// drain is the time from the last create to the last arrival. The log entries in it are bookkeeping.
	drain   time.Duration
	entries int
}

func (w workload) measure(ctx context.Context, root store) (result, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	user, err := root.newUser(ctx)
	if err != nil {
		return result{}, err
	}
	received := newReceiver()
	server := httptest.NewServer(received)
	defer server.Close()
	ids, err := w.subscribe(ctx, user, server.URL)
	if err != nil {
		return result{}, err
	}
	destinations := len(ids)
	if w.streams {
		for _, url := range user.urls {
			stream, err := user.open(ctx, http.MethodGet, url+"/v1/events/stream?type=object.created", "")
			if err != nil {
				return result{}, err
			}
			go received.follow(url, stream)
			destinations++
		}
	}
	start := time.Now()
	made := &creates{store: user, start: start, rate: w.matching}
	run, err := load.Run(ctx, load.Config{Clients: 64, Duration: w.duration, Rate: w.rate}, made.client)
	if err != nil {
		return result{}, err
	}
	if w.paused {
		start, err = time.Now(), user.each(ctx, ids, http.MethodPost, "/resume")
	}
	if err := cmp.Or(run.First, err); err != nil {
		return result{}, err
	}
	before, err := root.entries(ctx)
	if err != nil {
		return result{}, err
	}
	ended := time.Now()
	r := received.await(destinations*int(made.matching.Load()), start)
	r.creates, r.drain = run.PerSecond(), time.Since(ended)
	after, err := root.entries(ctx)
	r.entries = after - before
	return r, cmp.Or(err, user.each(ctx, ids, http.MethodDelete, ""))
}

// subscribe creates the endpoints and returns their ids.
func (w workload) subscribe(ctx context.Context, user store, url string) (ids []string, err error) {
	for i := range w.endpoints {
		made, err := user.call(ctx, http.MethodPost, "/v1/webhooks", fmt.Sprintf(`{"url":"%s/%d","event_types":["object.created"],"target_types":["watched"]}`, url, i))
		if err != nil {
			return nil, err
		}
		ids = append(ids, member(made, "id"))
	}
	if w.paused {
		err = user.each(ctx, ids, http.MethodPost, "/pause")
	}
	return ids, err
}

// creates counts the objects of a run.
type creates struct {
	store
	start time.Time
	// rate limits the matching objects per second, unless it is 0.
	rate     float64
	matching atomic.Int64
}

func (c *creates) client(n int) (load.Caller, error) {
	server, err := load.ParseServer(c.urls[n%len(c.urls)], nil)
	if err != nil {
		return nil, err
	}
	request := func(kind string) []byte {
		fields := []load.Field{{Name: "Authorization", Value: "Bearer " + c.token}, {Name: "Content-Type", Value: "application/json"}}
		return server.Request(http.MethodPost, "/v1/objects", fields, fmt.Appendf(nil, `{"type":%q,"data":{"text":%q}}`, kind, strings.Repeat("x", 245)))
	}
	return &creator{load.NewConn(server, patience), c, request("watched"), request("ignored")}, nil
}

// creator is a client that creates objects of 256 bytes.
type creator struct {
	*load.Conn
	made             *creates
	watched, ignored []byte
}

func (c *creator) Call(ctx context.Context) error {
	request, made := c.ignored, c.made
	if made.rate == 0 || float64(made.matching.Load()) < made.rate*time.Since(made.start).Seconds() {
		made.matching.Add(1)
		request = c.watched
	}
	resp, err := c.Do(ctx, request)
	if err == nil && resp.Status != http.StatusCreated {
		err = fmt.Errorf("create: status %d: %s", resp.Status, resp.Body)
	}
	return err
}
