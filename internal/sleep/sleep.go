// Package sleep waits for a duration or a channel unless a context ends first.
package sleep

import (
	"context"
	"time"
)

// For returns after d, or when ctx ends. It reports whether ctx is still valid.
func For(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		Until(ctx, time.After(d))
	}
	return ctx.Err() == nil
}

// Until receives from c, such as the channel of time.Tick. It returns false if ctx ends first.
func Until[T any](ctx context.Context, c <-chan T) bool {
	select {
	case <-c:
		return true
	case <-ctx.Done():
		return false
	}
}

// Outlast returns a context that ends d after ctx, so that work in progress can finish.
func Outlast(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	later, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(d, cancel) })
	return later, func() { stop(); cancel() }
}

// Wake ends the next or the current Until on a channel with a buffer of one. It does not block.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
