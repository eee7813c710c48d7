// Package circuit implements circuit breakers for external services. After repeated failures a
// circuit opens and rejects calls; later a few probes decide whether it closes again.
package circuit

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/sony/gobreaker/v2"

	"github.com/weir-store/weir/core/fault"
)

// Thresholds of a circuit.
const (
	// A circuit opens after inRow consecutive failures, or if half of many calls in a window fail.
	maxFailures = 5
	many        = 20
	window      = 30 * time.Second
	bucket      = 3 * time.Second
	rest        = 30 * time.Second
	// probeCount is the number of concurrent calls of a half-open circuit, and of consecutive successes
	// that close it.
	probeCount = 2
	// maxTargets limits the number of circuits in memory.
	maxTargets = 1024
)

// Force is the manual setting of a circuit.
type Force string

// Manual settings. Auto lets the circuit decide.
const (
	Auto   Force = "auto"
	Open   Force = "open"
	Closed Force = "closed"
)

// State is the state of a circuit on this node: 0 closed, 1 half open, 2 open.
type State int

func (s State) String() string { return gobreaker.State(s).String() }

// Circuit describes the circuit of a service, named by host and port.
type Circuit struct {
	Target string `json:"target"`
	State  State  `json:"state"`
}

// Board contains the circuits of a node. The zero value is ready for use, and safe for concurrent
// use.
type Board struct {
	// Forced returns the manual setting for a target; nil if there are no manual settings.
	Forced func(target string) Force
	Log    *slog.Logger

	mu  sync.Mutex
	all map[string]*gobreaker.TwoStepCircuitBreaker[any]
}

// Transport returns a transport that applies the circuits to next.
func (b *Board) Transport(next http.RoundTripper) http.RoundTripper {
	return &breakerTransport{b, next}
}

// Circuits returns all circuits in use, sorted by target.
func (b *Board) Circuits() []Circuit {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := make([]Circuit, 0, len(b.all))
	for target, c := range b.all {
		list = append(list, Circuit{target, b.state(target, c)})
	}
	slices.SortFunc(list, func(x, y Circuit) int { return cmp.Compare(x.Target, y.Target) })
	return list
}

func (b *Board) state(target string, c *gobreaker.TwoStepCircuitBreaker[any]) State {
	switch b.forced(target) {
	case Open:
		return State(gobreaker.StateOpen)
	case Closed:
		return State(gobreaker.StateClosed)
	}
	return State(c.State())
}

func (b *Board) forced(target string) Force {
	if b.Forced == nil {
		return Auto
	}
	return b.Forced(target)
}

// circuit returns the circuit of a target. If there are too many, it removes closed circuits
// without recent failures.
func (b *Board) circuit(target string) *gobreaker.TwoStepCircuitBreaker[any] {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c := b.all[target]; c != nil {
		return c
	}
	if len(b.all) >= maxTargets {
		maps.DeleteFunc(b.all, func(_ string, c *gobreaker.TwoStepCircuitBreaker[any]) bool {
			return c.State() == gobreaker.StateClosed
		})
	}
	if b.all == nil {
		b.all = map[string]*gobreaker.TwoStepCircuitBreaker[any]{}
	}
	c := gobreaker.NewTwoStepCircuitBreaker[any](gobreaker.Settings{
		Name: target, MaxRequests: probeCount, Interval: window, BucketPeriod: bucket, Timeout: rest,
		ReadyToTrip: func(n gobreaker.Counts) bool {
			return n.ConsecutiveFailures >= maxFailures || n.Requests >= many && 2*n.TotalFailures >= n.Requests
		},
		// Canceled calls and addresses that the guard rejects are not failures of the service.
		IsExcluded: func(err error) bool { return errors.Is(err, context.Canceled) || fault.Is(err, fault.ValidationFailed) },
		OnStateChange: func(target string, from, to gobreaker.State) {
			if b.Log != nil && from != gobreaker.StateHalfOpen {
				b.Log.Warn("circuit breaker changed", "target", target, "from", from.String(), "to", to.String())
			}
		},
	})
	b.all[target] = c
	return c
}

// breakerTransport is a transport with circuit breakers.
type breakerTransport struct {
	board *Board
	next  http.RoundTripper
}

// errServerFailed makes responses with status 500 or higher count as failures.
var errServerFailed = errors.New("circuit: the call failed")

// RoundTrip implements http.RoundTripper. It returns the fault circuit-open for a rejected call.
func (g *breakerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	target := r.URL.Host
	settle := func(error) {}
	c := g.board.circuit(target)
	switch g.board.forced(target) {
	case Open:
		return nil, rejected(r)
	case Closed:
	default:
		var err error
		if settle, err = c.Allow(); err != nil {
			return nil, rejected(r)
		}
	}
	answer, err := g.next.RoundTrip(r)
	failed := err
	if err == nil && answer.StatusCode >= http.StatusInternalServerError {
		failed = errServerFailed
	}
	settle(failed)
	return answer, err
}

// rejected returns the error of a rejected call. A transport must close the request body.
func rejected(r *http.Request) error {
	f := fault.New(fault.CircuitOpen, "a required service has failed repeatedly and is not called for now; try again later").
		With("retry_after", int64(rest/time.Second))
	if r.Body == nil {
		return f
	}
	return errors.Join(f, r.Body.Close())
}
