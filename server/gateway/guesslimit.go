package gateway

import (
	"context"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// guessLimit implements auth.GuessLimit. The attempts of one login take turns on a node, so that its guesses occupy one hashing slot at
// most, and end at the lock. A success admits all waiting attempts at once, so that correct logins of one user still run in parallel.
type guessLimit struct {
	*rateLimiter

	mu    sync.Mutex // guards turns
	turns map[op.Digest]*guessTurn
}

// guessTurn exists while an attempt has the turn of a login. succeeded is set before done is closed.
type guessTurn struct {
	done      chan struct{}
	succeeded bool
}

// guess is the state of one call that checks a password. Only the goroutine of the call uses it.
type guess struct {
	// under is the digest under which a wrong password is counted. It is set once the call is admitted.
	under              op.Digest
	counted, succeeded bool
	// passTurn is nil unless the call has the turn.
	passTurn func()
}

type guessKey struct{}

func withGuess(ctx context.Context, g *guess) context.Context {
	return context.WithValue(ctx, guessKey{}, g)
}

// guessOf returns the guess of a context, or nil.
func guessOf(ctx context.Context) *guess {
	g, _ := ctx.Value(guessKey{}).(*guess)
	return g
}

func (g *guess) endTurn() {
	if g.passTurn != nil {
		g.passTurn()
	}
}

// AwaitTurn implements auth.GuessLimit. A call that is prepared again does not wait again.
func (l *guessLimit) AwaitTurn(ctx context.Context, under op.Digest) error {
	g := guessOf(ctx)
	if g == nil || g.under != (op.Digest{}) {
		return nil
	}
	for other := l.takeTurn(g, under); other != nil; other = l.takeTurn(g, under) {
		select {
		case <-other.done:
		case <-ctx.Done():
			return fault.New(fault.RateLimited, "other attempts of this login are being checked; try again shortly").With("retry_after", int64(5))
		}
		if other.succeeded {
			break
		}
	}
	g.under = under
	return nil
}

// takeTurn gives the turn of a login to a call. If another call has the turn, takeTurn returns it.
func (l *guessLimit) takeTurn(g *guess, under op.Digest) *guessTurn {
	l.mu.Lock()
	defer l.mu.Unlock()
	if other := l.turns[under]; other != nil {
		return other
	}
	turn := &guessTurn{done: make(chan struct{})}
	l.turns[under] = turn
	g.passTurn = func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.turns, under)
		turn.succeeded = g.succeeded
		close(turn.done)
	}
	return nil
}
