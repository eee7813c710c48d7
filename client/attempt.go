package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/transport/wire"
)

// attempt sends a request until it gets a final response. It tries the next server at once; after
// all have failed, the pause before each further round grows.
func (c *Client) attempt(ctx context.Context, q *request) (*op.Reply, error) {
	var last, told error // told is the last retryable fault that a server returned
	unknown, strangers := false, 0
	at := c.current.Load()
	var failing time.Time // when the first attempt failed
	for i := range c.attempts {
		if i == 1 {
			failing = time.Now()
		}
		if i > 0 {
			if q.isGivenUp(c, i, failing, last) {
				break
			}
			if err := c.pause(ctx, i, last); err != nil {
				return nil, c.finalError(ctx, q, err, told, unknown)
			}
		}
		reply, err := c.send(ctx, c.servers[at%uint64(len(c.servers))], q)
		if err == nil {
			c.current.Store(at)
			c.updateRevision(reply.Revision)
			return reply, nil
		}
		if ctx.Err() != nil {
			return nil, c.finalError(ctx, q, ctx.Err(), told, unknown || !errors.Is(err, errNotSent))
		}
		last = err
		f, answered := fault.Of(err)
		if answered && !isRetryable(f) {
			c.current.Store(at)
			return nil, c.finalError(ctx, q, err, told, unknown)
		}
		if answered {
			told = err
		}
		if answered && c.returnsLimits && f.Status() == http.StatusTooManyRequests {
			break
		}
		unknown = unknown || mayHaveTakenEffect(f, err)
		at++
		if !isTLSFailure(err) {
			strangers = 0
			continue
		}
		strangers++
		if strangers == len(c.servers) {
			break
		}
	}
	return nil, c.finalError(ctx, q, last, told, unknown)
}

// isRetryable reports whether a retry, possibly on another server, can have a different result.
func isRetryable(f *fault.Fault) bool {
	if f.Code == fault.RateLimited && strings.HasPrefix(f.Detail, "too many wrong passwords") {
		return false // nodes of earlier releases name no policy for it
	}
	// A node that lists endpoints has tried each of them for a connector, and has stored nothing.
	// A quota that names its window stays exhausted until the caller acts, or until a retry would count in the next day or month.
	return f.Retryable() && !slices.ContainsFunc(f.Members, func(m fault.Member) bool {
		return m.Name == "endpoints" || m.Name == "window" && f.Code == fault.QuotaExceeded
	})
}

// mayHaveTakenEffect reports whether the attempt may have taken effect: the connection was lost after the
// request was sent, or the server reported an unknown outcome.
func mayHaveTakenEffect(f *fault.Fault, err error) bool {
	if f == nil {
		return !errors.Is(err, errNotSent)
	}
	return f.Status() == http.StatusGatewayTimeout || f.Code == fault.DependencyUnavailable
}

// finalError returns the error of a call without a successful response. If any attempt of a command may
// have taken effect, the error is outcome-unknown. The fault of a server takes precedence over
// connection errors.
func (c *Client) finalError(ctx context.Context, q *request, err, told error, unknown bool) error {
	unknown = unknown && q.command && (q.upload == nil || q.upload.delivered.Load())
	f, answered := fault.Of(err)
	switch {
	case q.disclosure && fault.Is(told, fault.DependencyUnavailable) && (!answered || isRetryable(f)):
		return told // the caller needs the cause, and can repeat a read whether or not it was recorded
	case answered && unknown && !isRetryable(f):
		// An earlier attempt may still take effect after this error.
		return f.With("earlier_attempt", "unknown")
	case answered && (!unknown || f.Code == fault.OutcomeUnknown):
		return err
	case unknown:
		end := fault.New(fault.OutcomeUnknown, "a connection was lost during the call; the change may or may not have taken effect").Wrap(err)
		if said, ok := fault.Of(told); ok {
			end = end.With("last_answer", said.Detail)
		}
		return end
	case told != nil && !errors.Is(ctx.Err(), context.Canceled):
		return told
	case ctx.Err() != nil:
		return err
	}
	return fault.New(fault.DependencyUnavailable, "%s", strings.TrimPrefix(err.Error(), "client: ")).Wrap(err)
}

// maxRetryAfter is the longest pause in seconds that a server can request.
const maxRetryAfter = 60

// pause waits before attempt i (from 1). It does not wait while there are untried servers, unless
// the last one requested a pause.
func (c *Client) pause(ctx context.Context, i int, last error) error {
	wait := time.Duration(0)
	if round := i / len(c.servers); round > 0 {
		ceiling := min(c.maxBackoff, c.backoff<<min(round-1, 16))
		wait = ceiling/2 + rand.N(ceiling/2+1) // half of the pause is random, so that clients do not retry at the same time
	}
	if f, ok := fault.Of(last); ok && (i%len(c.servers) == 0 || f.Status() == http.StatusTooManyRequests) {
		seconds, said := wire.RetryAfter(f)
		if seconds > maxRetryAfter {
			return last // the caller decides whether to wait that long
		}
		if said {
			wait += time.Duration(seconds) * time.Second
		}
	}
	if wait == 0 {
		return ctx.Err()
	}
	if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) < wait {
		return last
	}
	sleep.For(ctx, wait)
	return ctx.Err()
}

// isTLSFailure reports whether the certificate of a server is invalid or the server does not support
// TLS. A retry cannot succeed.
func isTLSFailure(err error) bool {
	var untrusted *tls.CertificateVerificationError
	return errors.As(err, &untrusted) || errors.Is(err, http.ErrSchemeMismatch)
}

// connectionError returns the error of a failed attempt without the URL. It wraps errNotSent if nothing
// was sent.
func connectionError(err error, sent bool) error {
	if outer, ok := errors.AsType[*url.Error](err); ok {
		err = outer.Err
	}
	var dial *net.OpError
	if !sent && (isTLSFailure(err) || errors.As(err, &dial) && dial.Op == "dial") {
		return fmt.Errorf("client: %w: %w", errNotSent, err)
	}
	return fmt.Errorf("client: %w", err)
}
