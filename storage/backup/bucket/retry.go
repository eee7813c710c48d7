package bucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// Timeouts control the retries of requests. Zero values select the defaults.
type Timeouts struct {
	// Stall is the time without progress after which a request is repeated.
	Stall time.Duration
	// Retry is the time from the first failure of a request after which it is no longer repeated.
	Retry time.Duration
	// Pause is the first pause between two attempts. It doubles up to maxDoublings times.
	Pause time.Duration
}

const (
	maxDoublings = 5
	// unreachableShare shortens Timeouts.Retry while no connection has ever succeeded, because the endpoint is probably wrong.
	unreachableShare = 6
	// logEvery is the least time between two log lines with the same message.
	logEvery = 5 * time.Second
)

// policy decides how long a request is repeated.
type policy struct {
	Timeouts
	// total limits the duration of all attempts, unless it is 0.
	total time.Duration
	// doublings is how often the pause doubles.
	doublings int
	// maxStall limits the timeout for progress, which doubles after each stall, so that a slow service gets enough time.
	maxStall time.Duration
}

// backupPolicy is for work that is expensive to start again.
func backupPolicy(t Timeouts) policy {
	t = Timeouts{cmp.Or(t.Stall, 15*time.Second), cmp.Or(t.Retry, 90*time.Second), cmp.Or(t.Pause, 250*time.Millisecond)}
	return policy{Timeouts: t, doublings: maxDoublings, maxStall: 4 * t.Stall}
}

// interactivePolicy is for requests that clients wait for, so a failing service must be reported soon.
// Its pauses stay short, so that a request continues soon after the service has recovered.
func interactivePolicy(t Timeouts) policy {
	t = Timeouts{cmp.Or(t.Stall, 3*time.Second), cmp.Or(t.Retry, 8*time.Second), cmp.Or(t.Pause, 100*time.Millisecond)}
	return policy{Timeouts: t, total: t.Retry, doublings: 3, maxStall: t.Stall}
}

// retrier repeats the requests of one operation.
type retrier struct {
	bucket *Bucket
	// operation is for the log, such as "get NAME".
	operation string
	// The other fields describe the failures since the last progress.
	failures, stalls int
	since            time.Time
	last             *requestError
	corrected        bool
}

func (b *Bucket) retrier(operation string) *retrier { return &retrier{bucket: b, operation: operation} }

// do repeats a request until it succeeds or may no longer be repeated. The error wraps a *requestError, or the error of ctx.
func (r *retrier) do(ctx context.Context, request func(ctx context.Context) error) error {
	for {
		err := r.bucket.fetchCredentials(ctx)
		if err == nil {
			p := r.bucket.policy
			err = request(context.WithValue(ctx, stallKey{}, min(p.Stall<<min(r.stalls, maxDoublings), p.maxStall)))
		}
		if err == nil {
			return nil
		}
		if err := r.backOff(ctx, err); err != nil {
			return err
		}
	}
}

// progressed restarts the limits, so that a long download or listing survives any number of separate failures.
func (r *retrier) progressed() { *r = retrier{bucket: r.bucket, operation: r.operation} }

// backOff records a failure and waits until the next attempt is due. It returns an error if there is none.
func (r *retrier) backOff(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return r.interrupted(ctx)
	}
	r.record(classify(err))
	if !r.last.transient && !r.correct() {
		return r.last
	}
	pause := r.pause()
	if r.exhausted(ctx, pause) {
		return fmt.Errorf("failed at attempt %d: %w", r.failures, r.last)
	}
	r.log(pause)
	if !sleep.For(ctx, pause) {
		return r.interrupted(ctx)
	}
	return nil
}

func (r *retrier) record(e *requestError) {
	if r.failures == 0 {
		r.since = time.Now()
	}
	if e.stalled {
		r.stalls++
	}
	r.failures++
	r.last = e
}

// correct prepares one more attempt after a rejection that new credentials can mend, or the region that the library has taken from
// the response. It reports whether there is such an attempt.
func (r *retrier) correct() bool {
	if r.corrected {
		return false
	}
	r.corrected = true
	b := r.bucket
	if r.last.code == "ExpiredToken" && b.temporary != nil {
		b.temporary.Expire()
		return true
	}
	return isWrongRegion(r.last) && b.detectsRegion
}

// pause returns the time until the next attempt: an exponential backoff with jitter, or longer if the service asks for it.
func (r *retrier) pause() time.Duration {
	p := r.bucket.policy
	longest := p.Pause << min(r.failures-1, p.doublings)
	return max(longest-rand.N(longest/2+1), min(r.last.retryAfter, p.Retry))
}

// exhausted reports whether the policy or the deadline of ctx rules out an attempt after the pause.
func (r *retrier) exhausted(ctx context.Context, pause time.Duration) bool {
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= pause {
		return true
	}
	p := r.bucket.policy
	limit := p.Retry
	if r.last.unreachable && !r.bucket.transport.answered.Load() {
		limit /= unreachableShare
	}
	return time.Since(r.since) >= limit
}

// interrupted returns the error for a context that has ended. After a deadline it names the last failure.
func (r *retrier) interrupted(ctx context.Context) error {
	if errors.Is(ctx.Err(), context.Canceled) {
		return ctx.Err()
	}
	return fmt.Errorf("%w: %w", cmp.Or(r.last, errTimeout), ctx.Err())
}

func (r *retrier) log(pause time.Duration) {
	b := r.bucket
	message, limiter := "S3 request failed; retrying", &b.failureLog
	if r.last.stalled {
		message, limiter = "S3 request stalled; retrying", &b.stallLog
	}
	if limiter.allow() {
		b.log.Warn(message, "place", b.String(), "operation", r.operation, "attempt", r.failures, "pause", pause.Round(time.Millisecond).String(), "error", r.last.text)
	}
}

// throttle allows one event in each period of logEvery.
type throttle struct{ last atomic.Pointer[time.Time] }

func (t *throttle) allow() bool {
	last := t.last.Load()
	return (last == nil || time.Since(*last) >= logEvery) && t.last.CompareAndSwap(last, new(time.Now()))
}
