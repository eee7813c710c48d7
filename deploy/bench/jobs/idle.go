package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	idleWorkers = 1000
	idleWait    = 20 * time.Second
)

// measureIdle reports the cost of workers that wait for jobs. Their calls are spread evenly over the time of one wait.
func (b *bench) measureIdle(ctx context.Context, root string) error {
	without, _, err := b.observe(ctx, root)
	if err != nil {
		return err
	}
	waiting, stop := context.WithCancel(ctx)
	var workers errgroup.Group
	for n := range idleWorkers {
		workers.Go(func() error { return b.waitForJobs(waiting, n) })
	}
	with, revisions, err := b.observe(ctx, root)
	stop()
	if err := errors.Join(err, workers.Wait()); err != nil {
		return err
	}
	fmt.Printf("all nodes use %.1f %% of a core when idle, and %.1f %% with %d waiting workers; the revision changes %d times\n\n",
		without, with, idleWorkers, revisions-1)
	return nil
}

// observe returns the CPU use of the nodes in percent of a core, and the number of different revisions that one reports.
func (b *bench) observe(ctx context.Context, root string) (percent float64, revisions int, _ error) {
	c, err := connect(b.urls[0])
	if err != nil {
		return 0, 0, err
	}
	probe := &revisionProbe{connection: c, token: root, seen: map[string]bool{}}
	config := load.Config{Clients: 1, Rate: 0.5, Warmup: idleWait, Duration: idleWait, Processes: b.processes}
	run, err := load.Run(ctx, config, func(int) (load.Caller, error) { return probe, nil })
	if err != nil {
		return 0, 0, err
	}
	return 100 * run.Servers.Seconds() / idleWait.Seconds(), len(probe.seen), run.First
}

func (b *bench) waitForJobs(ctx context.Context, n int) error {
	c, err := connect(b.urls[n%len(b.urls)])
	if err != nil {
		return err
	}
	defer c.Close()
	sleep.For(ctx, idleWait*time.Duration(n)/idleWorkers)
	for err == nil {
		_, err = c.post(ctx, b.worker, "/v1/queues/idle/reserve", fmt.Sprintf(`{"wait_seconds":%.0f}`, idleWait.Seconds()))
	}
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// revisionProbe collects the revisions that a node reports. There is one if the log does not grow.
type revisionProbe struct {
	connection
	token string
	seen  map[string]bool
}

// Call implements load.Caller.
func (p *revisionProbe) Call(ctx context.Context) error {
	r, err := p.Do(ctx, p.server.Request(http.MethodGet, "/v1/cluster", []load.Field{{Name: "Authorization", Value: "Bearer " + p.token}}, nil))
	if err != nil {
		return err
	}
	_, rest, found := bytes.Cut(r.Body, []byte(`"revision":`))
	if !found {
		return fmt.Errorf("the status of the cluster has no revision: %s", r.Body)
	}
	revision, _, _ := bytes.Cut(rest, []byte(","))
	p.seen[string(revision)] = true
	return nil
}
