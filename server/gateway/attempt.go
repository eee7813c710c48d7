package gateway

import (
	"context"
	"errors"
	"slices"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/server/password/attempt"
)

// checksPassword reports whether a command can be refused for a wrong password.
func checksPassword(o *op.Operation) bool {
	return o.Screen != nil && slices.Contains(o.Needs, op.ServiceOf[auth.Passwords]())
}

// runAttempt runs a command that checks a password. A right one can be answered sooner than a wrong one is counted, so a caller could
// guess without a limit by disconnecting in between. The command therefore continues without its caller once the check has begun. The
// delay follows the count, and applies to every refusal after a check, so that a lock hides the right password too. It is a part of the
// turn, so that the time of a burst does not depend on the hash either.
func (g *Gateway) runAttempt(ctx context.Context, call *op.Call) (*op.Reply, error) {
	var a attempt.Attempt
	var current guess
	running, cancel := withOnlyDeadline(withGuess(attempt.With(ctx, &a), &current))
	defer cancel()
	stop := context.AfterFunc(ctx, func() {
		if !a.HasBegun() && errors.Is(ctx.Err(), context.Canceled) {
			cancel()
		}
	})
	defer stop()
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	defer current.endTurn()
	reply, err := g.runCommand(running, call)
	if err == nil {
		current.succeeded = true
		return reply, nil
	}
	isGuess := current.under != (op.Digest{}) // a registration compares passwords too
	if isGuess && a.Result().Wrong && !current.counted && running.Err() != nil {
		// The deadline has passed during the check. The count does not wait for its entry then, and its error is the same.
		_ = g.wrongSecrets.count(running, &op.WrongSecret{Under: []op.Digest{current.under}}, call.Address)
	}
	sleep.For(running, a.Result().Delay)
	return reply, err
}

// withOnlyDeadline returns a context with the values and the deadline of ctx, which is not canceled with it.
func withOnlyDeadline(ctx context.Context) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithDeadline(context.WithoutCancel(ctx), deadline)
	}
	return context.WithCancel(context.WithoutCancel(ctx))
}
