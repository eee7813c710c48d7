//go:build e2e

package acceptance_test

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/partner"
)

var partnerFlood = flag.Duration("partner-flood", 0, "let a partner send bodies of 1 GiB and floods of 100,000 requests to nodes of the test, each for at most this time")

// flood repeats requests from several clients, to each endpoint of the site.
type flood struct {
	requests []partner.Exchange
	clients  func(partner.Identity) *partner.Client
	server   partner.Identity
}

// A flood in full size has this many connections, and streams on each.
const floodConnections, floodStreams = 96, 16

// run sends at most n requests and returns their number by status, where 0 is a refused or closed connection. It ends early with ctx.
func (f flood) run(ctx context.Context, n, connections, streams int) map[int]int {
	var sent atomic.Int64
	var mu sync.Mutex
	var wg sync.WaitGroup
	statuses := map[int]int{}
	for i := range connections {
		node := f.server
		node.Endpoints = node.Endpoints[i%len(node.Endpoints):][:1]
		client := f.clients(node)
		defer client.Close() //nolint:gocritic // all clients run until the end of the flood
		for range streams {
			wg.Go(func() {
				for i := int(sent.Add(1)); i <= n && ctx.Err() == nil; i = int(sent.Add(1)) {
					request := f.requests[i%len(f.requests)]
					x, _ := client.Post(ctx, request.Name, request.Request) // the status is the result
					mu.Lock()
					if x.Status != 0 || ctx.Err() == nil {
						statuses[x.Status]++
					}
					mu.Unlock()
				}
			})
		}
	}
	wg.Wait()
	return statuses
}

// expect sends the flood, and checks that each status is allowed and that the first allowed one occurs.
func (f flood) expect(t *testing.T, allowed ...int) {
	t.Helper()
	n, connections, streams := 36, 3, 2
	if *partnerFlood > 0 {
		n, connections, streams = 100_000, floodConnections, floodStreams
	}
	start := time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), cmp.Or(*partnerFlood, time.Minute))
	defer cancel()
	statuses := f.run(ctx, n, connections, streams)
	t.Logf("requests by status in %v: %v", time.Since(start).Round(time.Millisecond), statuses)
	if *partnerFlood > 0 {
		allowed = append(allowed, 0, http.StatusTooManyRequests)
	}
	if statuses[allowed[0]] == 0 || slices.ContainsFunc(slices.Collect(maps.Keys(statuses)), func(s int) bool { return !slices.Contains(allowed, s) }) {
		t.Errorf("statuses %v, want %v", statuses, allowed)
	}
}

// recorded returns the requests of a partner that has used each kind of request, and a batch with an old number and one with a gap.
func (l *partnerLink) recorded(tb testing.TB) []partner.Exchange {
	tb.Helper()
	l.apply(tb, partnerOrder(partner.NewID(), 1), partnerOrder(partner.NewID(), 1))
	_, outside := l.Send(tb.Context(), partner.Object(partner.NewID(), "secret", 1, `{}`))
	_, compare := l.Compare(tb.Context())
	succeeds(tb, errors.Join(outside, compare, l.post(tb, "heartbeat", partner.HeartbeatRequest{Header: l.Status().Header})))
	requests := slices.DeleteFunc(l.Traffic(), func(x partner.Exchange) bool { return x.Incoming || x.Name == "pair" })
	requests = append(requests, partner.Exchange{Name: "heartbeat", Request: encoded(tb, partner.HeartbeatRequest{Header: l.Status().Header})})
	for _, number := range []int64{2, 9} {
		batch := l.Misbehave().BatchAt(partner.Position{Epoch: 1, Number: number}, partnerOrder(partner.NewID(), 1))
		requests = append(requests, partner.Exchange{Name: "data", Request: encoded(tb, l.Misbehave().DataRequest(batch))})
	}
	return requests
}

// actions returns the actions of the audit entries, without the periodic checkpoints and the reads of this function.
func (s *partnerSite) actions(t *testing.T) (actions []any) {
	t.Helper()
	for _, e := range s.root().all(t, "/v1/audit/entries?") {
		if e["action"] != "audit_checkpoint" && e["action"] != "read" {
			actions = append(actions, e["action"])
		}
	}
	return actions
}

// floods shows that repeated, foreign and oversized requests change nothing.
func (s *partnerSite) floods(t *testing.T) {
	l, third, invited := s.active(t, weirInvites), s.active(t, weirAccepts), s.unpaired(t)
	requests, weir := l.recorded(t), l.Status().Remote.Identity
	quiet := func(name string, test func(*testing.T)) {
		t.Run(name, func(t *testing.T) {
			entries, revision := len(s.actions(t)), l.weir.ask(t, "GET", l.weir.path, nil).revision(t)
			start := time.Now()
			test(t)
			// Checkpoints and the work that follows the pairing add a few revisions.
			background := 6 + uint64(time.Since(start).Seconds())
			if more, revisions := s.actions(t)[entries:], l.weir.ask(t, "GET", l.weir.path, nil).revision(t)-revision; len(more) > 0 || revisions > background {
				t.Errorf("new audit entries %v, and %d revisions", more, revisions)
			}
		})
	}
	quiet("own key", func(t *testing.T) { flood{requests, l.Misbehave().ClientFor, weir}.expect(t, 200, 409) })
	quiet("large bodies", func(t *testing.T) { l.sendLargeBodies(t) })
	quiet("key of another connector", func(t *testing.T) { flood{requests, third.Misbehave().ClientFor, weir}.expect(t, 404) })
	quiet("unknown key", func(t *testing.T) { flood{requests, invited.Misbehave().ClientFor, weir}.expect(t, 0) })
	invited.invite(t)
	quiet("unknown key with an open invitation", func(t *testing.T) { flood{requests, invited.Misbehave().ClientFor, weir}.expect(t, 404) })
	quiet("stolen TLS key", func(t *testing.T) {
		revoke := invited.Misbehave().ControlRequest("connector_revoke", l.Status().Link, byOperator)
		revoke.Header = l.Status().Header
		flood{[]partner.Exchange{{Name: "control", Request: encoded(t, revoke)}}, l.Misbehave().ClientFor, weir}.expect(t, 422)
	})
	if state, ids := l.weir.get(t)["state"], l.weir.imports(t); state != "active" || len(ids) != 2 {
		t.Errorf("after the floods: %v with the copies %v", state, ids)
	}
}

// spaces is an endless body that counts its bytes.
type spaces struct{ read atomic.Int64 }

func (s *spaces) Read(p []byte) (int, error) {
	s.read.Add(int64(len(p)))
	return copy(p, strings.Repeat(" ", len(p))), nil
}

// sendLargeBodies checks that a node stops reading a body, over both versions of HTTP and with and without a length.
func (l *partnerLink) sendLargeBodies(t *testing.T) {
	t.Helper()
	size := int64(64 << 20)
	if *partnerFlood > 0 {
		size = 1 << 30
	}
	for i, length := range []int64{size, size, -1, -1} {
		transport := loopback.Transport(l.Misbehave().TLS())
		transport.ForceAttemptHTTP2, transport.DisableKeepAlives = i%2 == 0, true
		var body spaces
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "https://"+l.Status().Remote.Endpoints[i%3]+"/federation/v1/data", io.LimitReader(&body, size))
		succeeds(t, err)
		r.ContentLength = length
		result := "413"
		if response, err := transport.RoundTrip(r); err == nil { // the connection may be closed before the answer is read
			result = strconv.Itoa(response.StatusCode)
			succeeds(t, response.Body.Close())
		}
		if result != "413" || body.read.Load() == size {
			t.Errorf("request %d: status %s after %d of %d bytes", i, result, body.read.Load(), size)
		}
	}
}
