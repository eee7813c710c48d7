package server

import (
	"context"

	meter "github.com/weir-store/weir/server/ratelimit"
)

// limitGossip shares the use of rate limits with the other nodes.
type limitGossip struct {
	meter   *meter.Meter
	backend *backend
}

func newLimitGossip(b *backend) *limitGossip { return &limitGossip{meter: meter.New(), backend: b} }

// run sends what callers use at this node until the context ends.
func (l *limitGossip) run(ctx context.Context) {
	l.meter.Share(ctx, func(message []byte) { l.backend.cluster.Tell(message) })
}

// receive counts what callers used at another node. Before the backend is open this node
// has no cluster clock, and has accepted no calls.
func (l *limitGossip) receive(message []byte) {
	if l.backend.isOpen() {
		l.meter.Receive(message, l.backend.cluster.Now())
	}
}
