package main

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/internal/costly"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// largeSize is the size of the objects of large writes in bytes.
	largeSize = 250_000
	// batchesAtOnce is the number of connections that send costly batches.
	batchesAtOnce = 40
)

// greedy is a tenant that repeats one request on several connections.
type greedy struct {
	token, route, body string
	connections        int
	// complete is the status of a request that ran to its end. The last item of a costly batch is not found.
	complete int

	completed, tooCostly, throttled, other atomic.Int64
}

// newGreedy creates the tenant and the records for a load: large-N, or the name of a kind of costly batches.
func newGreedy(ctx context.Context, admin *session, name string) (*greedy, error) {
	if count, ok := strings.CutPrefix(name, "large-"); ok {
		connections, err := strconv.Atoi(count)
		if err != nil || connections < 1 {
			return nil, fmt.Errorf("%s does not end with a number of connections", name)
		}
		// The write budget of a self-registered user would end within seconds.
		g := &greedy{token: admin.newUser(ctx, "greedy"), connections: connections, complete: http.StatusCreated}
		g.route, g.body = "POST /v1/objects", `{"type":"note","data":`+noise(largeSize)+`}`
		return g, admin.err
	}
	kinds := costly.Kinds()
	i := slices.IndexFunc(kinds, func(k costly.Kind) bool { return k.Name == name })
	if i < 0 {
		return nil, fmt.Errorf("%s is not a load; see abuse.sh --help", name)
	}
	s := &session{url: admin.url}
	defer s.Close()
	s.register(ctx)
	batch, err := kinds[i].Prepare(func(b costly.Batch) ([]byte, error) {
		body := s.must(ctx, "POST /v1/batch", b.Body())
		return body, s.err
	})
	return &greedy{token: s.token, route: "POST /v1/batch", body: batch.Body(), connections: batchesAtOnce, complete: http.StatusNotFound}, err
}

// run repeats the request until the context ends.
func (g *greedy) run(ctx context.Context, urls []string) {
	var group sync.WaitGroup
	for n := range g.connections {
		group.Go(func() {
			s := &session{url: urls[n%len(urls)], token: g.token}
			defer s.Close()
			for {
				r, err := s.do(ctx, g.route, g.body)
				if ctx.Err() != nil {
					return
				}
				sleep.For(ctx, g.count(r, err))
			}
		})
	}
	group.Wait()
}

// count counts a response, and returns the pause before the next request.
func (g *greedy) count(r load.Response, err error) time.Duration {
	switch {
	case err != nil:
		g.other.Add(1)
		return time.Second
	case r.Status == g.complete:
		g.completed.Add(1)
	case r.Status == http.StatusUnprocessableEntity:
		g.tooCostly.Add(1)
	case r.Status == http.StatusTooManyRequests:
		g.throttled.Add(1)
	default:
		g.other.Add(1)
	}
	return r.RetryAfter
}
