package protocol

import (
	"context"
	"sync"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// rate is the refill per second and the size of a bucket.
type rate struct{ perSecond, burst float64 }

// bucket is a token bucket that can be overdrawn. The zero value is full.
type bucket struct {
	mu   sync.Mutex
	used float64
	at   time.Time
}

// reserve takes n tokens and returns the time until they are refilled. It takes none if that exceeds patience.
func (b *bucket) reserve(r rate, n float64, patience time.Duration) (time.Duration, bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	b.used, b.at = max(0, b.used-now.Sub(b.at).Seconds()*r.perSecond), now
	wait := time.Duration(max(0, b.used+n-r.burst) / r.perSecond * float64(time.Second))
	if wait > patience {
		return 0, false
	}
	b.used += n
	return wait, true
}

// charge takes n tokens without waiting, or returns them if n is negative.
func (b *bucket) charge(n float64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used = max(0, b.used+n)
}

// take waits for a token and reports whether it got one. A refusal takes as long as the longest wait, so that a
// client that repeats at once stays slow.
func (b *bucket) take(ctx context.Context, r rate, patience time.Duration) bool {
	wait, ok := b.reserve(r, 1, patience)
	if !ok {
		wait = patience
	}
	return sleep.For(ctx, wait) && ok
}

// Costs of a request in tokens, in addition to the one that admits it.
const (
	bytesPerToken = 48 << 10
	refusalCost   = 10
	// repetitionCost is lower, because honest partners repeat requests when both directions are busy.
	repetitionCost = 2
	// wastedChunkFactor multiplies the cost of the bytes of a chunk that was not stored. Their rate is for useful ones.
	wastedChunkFactor = 8
)

// quota contains the limits of one TLS key on one node.
type quota struct {
	// bulk limits data and compare, files limits chunks, and control all other requests.
	control, bulk, files rate
	// overhead limits the bytes that are not part of an admitted request, such as frames of HTTP/2.
	overhead    rate
	connections int
	body        int64
	// bodyTime limits the time to send a body.
	bodyTime time.Duration
}

// quotaOf returns the limits of a key with a number of connectors. All keys without connectors share one quota.
func quotaOf(connectors int) quota {
	n := float64(connectors)
	if connectors == 0 {
		return quota{control: rate{20, 200}, overhead: rate{64 << 10, 1 << 20}, connections: 64, body: 128 << 10, bodyTime: 3 * time.Second}
	}
	return quota{
		control: rate{40 + 2*n, 200 + 8*n}, bulk: rate{min(100+100*n, 1000), 200 + 8*n},
		files:    rate{800, 400},
		overhead: rate{16 << 10, 2<<20 + n*(64<<10)}, connections: 32 + 6*connectors, body: MaxBody, bodyTime: Timeout,
	}
}

// laneWidth is the number of requests of a lane that run at once. It bounds the memory for bodies.
const laneWidth = 8

// lane admits one kind of requests of a key.
type lane struct {
	tokens  bucket
	running chan struct{}
}

// enter waits until a request may run, and reports whether it may. The caller then calls leave.
func (l *lane) enter(ctx context.Context, r rate, patience time.Duration) bool {
	if !l.tokens.take(ctx, r, patience) {
		return false
	}
	select {
	case l.running <- struct{}{}:
		return true
	case <-time.After(2 * patience):
	case <-ctx.Done():
	}
	return false
}

func (l *lane) leave() { <-l.running }

// account is the use of a quota.
type account struct {
	control, bulk, files lane
	overhead             bucket
	// connections is guarded by the mutex of the gate.
	connections map[*link]struct{}
}

func newAccount() *account {
	a := &account{connections: map[*link]struct{}{}}
	for _, l := range []*lane{&a.control, &a.bulk, &a.files} {
		l.running = make(chan struct{}, laneWidth)
	}

	return a
}
