package outbound

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// Retry selects the requests that are repeated after a transient failure. It is for calls that a client waits for.
// Queued deliveries have their own schedule.
type Retry int

const (
	// RetryNever sends each request once.
	RetryNever Retry = iota
	// RetrySafe repeats a GET, and another request only if the server has declined to process it.
	RetrySafe
	// RetryAll is for a service whose requests are all idempotent.
	RetryAll
)

const (
	// retryWindow is the time from the first failure within which further attempts begin.
	retryWindow = 3 * time.Second
	firstPause  = 200 * time.Millisecond
	maxPause    = 800 * time.Millisecond
)

// retrying repeats requests with an exponential backoff. It returns the outcome of the last attempt.
type retrying struct {
	mode Retry
	next http.RoundTripper
}

// RoundTrip implements http.RoundTripper.
func (t *retrying) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx := r.Context()
	response, err := t.next.RoundTrip(r)

	end := time.Now().Add(retryWindow)
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}

	for backoff := firstPause; t.mayRepeat(r, response, err); backoff = min(2*backoff, maxPause) {
		pause := max(backoff-rand.N(backoff/2), retryAfter(response))
		if pause >= time.Until(end) {
			break
		}

		if response != nil {
			_ = response.Body.Close() // the next response replaces it
		}
		if !sleep.For(ctx, pause) {
			return nil, ctx.Err()
		}

		again := r.Clone(ctx)
		if r.GetBody != nil {
			if again.Body, err = r.GetBody(); err != nil {
				return nil, err
			}
		}
		response, err = t.next.RoundTrip(again)
	}
	return response, err
}

func (t *retrying) mayRepeat(r *http.Request, response *http.Response, err error) bool {
	if r.Body != nil && r.Body != http.NoBody && r.GetBody == nil {
		return false
	}

	idempotent := t.mode == RetryAll || r.Method == http.MethodGet
	if err != nil {
		code, _ := Explain(err)
		socket, ok := errors.AsType[*net.OpError](err)
		return code == "connect" && (idempotent || (ok && socket.Op == "dial"))
	}

	switch response.StatusCode {
	case http.StatusRequestTimeout, http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return true
	case http.StatusInternalServerError, http.StatusBadGateway, http.StatusGatewayTimeout:
		return idempotent
	case http.StatusBadRequest:
		return idempotent && isThrottled(response)
	}
	return false
}

// isThrottled reports whether a response has the error that AWS sends with status 400. The body stays readable.
func isThrottled(response *http.Response) bool {
	start, _ := io.ReadAll(io.LimitReader(response.Body, 1024)) // the next read fails again
	response.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(start), response.Body), response.Body}

	return bytes.Contains(start, []byte(`ThrottlingException"`))
}

// retryAfter returns the pause that a response asks for, or 0.
func retryAfter(response *http.Response) time.Duration {
	if response == nil {
		return 0
	}

	value := response.Header.Get("Retry-After")
	if date, err := http.ParseTime(value); err == nil {
		return time.Until(date)
	}
	seconds, _ := strconv.ParseUint(value, 10, 32) // 0 if it is not a number
	return time.Duration(seconds) * time.Second
}
