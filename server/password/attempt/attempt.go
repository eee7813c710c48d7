// Package attempt connects the check of a password with the call that has asked for it. The hasher records the check in the context,
// and the gateway then completes the call and delays its refusal.
package attempt

import (
	"context"
	"sync/atomic"
	"time"
)

// Attempt is the record of one call.
type Attempt struct {
	begun atomic.Bool
	delay atomic.Pointer[time.Duration]
}

type contextKey struct{}

// With returns a context that has an attempt.
func With(ctx context.Context, a *Attempt) context.Context {
	return context.WithValue(ctx, contextKey{}, a)
}

// Of returns the attempt of a context, or a new one that has no effect.
func Of(ctx context.Context) *Attempt {
	if a, ok := ctx.Value(contextKey{}).(*Attempt); ok {
		return a
	}
	return &Attempt{}
}

// Begin records that a password is being compared.
func (a *Attempt) Begin() { a.begun.Store(true) }

// HasBegun reports whether Begin was called.
func (a *Attempt) HasBegun() bool { return a.begun.Load() }

// SetDelay sets the time by which a refusal is delayed. Only the first call counts, since further checks follow only wrong passwords.
func (a *Attempt) SetDelay(d time.Duration) { a.delay.CompareAndSwap(nil, &d) }

// Delay returns the time of SetDelay, or 0.
func (a *Attempt) Delay() time.Duration {
	if d := a.delay.Load(); d != nil {
		return *d
	}
	return 0
}
