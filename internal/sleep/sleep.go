// Package sleep waits for a duration unless a context ends first.
package sleep

import (
	"context"
	"time"
)

// For returns after d, or when ctx ends. It reports whether ctx is still valid.
func For(ctx context.Context, d time.Duration) bool {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}
