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
	begun  atomic.Bool
	result atomic.Pointer[Result]
}

// Result is the result of the check of a password.
type Result struct {
	Wrong bool
	// Delay is the time by which a refusal is delayed.
	Delay time.Duration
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

// SetResult records the result of a check. Only the first call counts, since further checks follow only wrong passwords.
func (a *Attempt) SetResult(r Result) { a.result.CompareAndSwap(nil, &r) }

// Result returns the value of SetResult, or the zero value.
func (a *Attempt) Result() Result {
	if r := a.result.Load(); r != nil {
		return *r
	}
	return Result{}
}
