package rest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// endPatience is the time that a client has for each write once its feed has ended, so that a stalled client does not
// delay a shutdown.
const endPatience = time.Second

// withLastEventID replaces the parameter cursor by the header. A browser that reconnects sends
// the header with the original URL.
func withLastEventID(r *http.Request, query url.Values) url.Values {
	if id := r.Header.Get(wire.HeaderLastEventID); id != "" {
		if query == nil {
			query = url.Values{}
		}
		query.Set("cursor", id)
	}
	return query
}

// isEventSource reports whether a request asks for server-sent events by name, as a browser's EventSource does. That reconnects
// after each response with the status 200, and after no other.
func isEventSource(r *http.Request) bool {
	return r.Method == http.MethodGet && slices.ContainsFunc(r.Header["Accept"], func(value string) bool {
		return strings.Contains(strings.ToLower(value), op.FeedType) && wire.Accepts([]string{value}, op.FeedType)
	})
}

func isTemporary(f *fault.Fault) bool {
	info, _ := fault.Lookup(f.Code)
	return info.Retryable
}

// finisher is a feed that can report its end in advance.
type finisher interface {
	// Finished reports whether no items or gaps are left, and returns the cursor of the end.
	Finished() (op.Cursor, bool)
}

func finished(feed op.FeedReader) (op.Cursor, bool) {
	if f, ok := feed.(finisher); ok {
		return f.Finished()
	}
	return "", false
}

func setFeedHeaders(h http.Header) {
	h.Set("Content-Type", op.FeedType)
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // for nginx
}

// postpone answers a temporary failure with a feed that ends at once. It repeats the position, which a client could
// otherwise reset.
func (e *endpoint) postpone(w http.ResponseWriter, r *http.Request, f *fault.Fault) {
	setFeedHeaders(w.Header())
	if _, err := w.Write(endMessage(r, f, op.Cursor(r.Header.Get(wire.HeaderLastEventID)))); err != nil {
		e.server.logUnwritten(r, err)
	}
}

// feed sends server-sent events until the feed ends or the client disconnects.
func (e *endpoint) feed(w http.ResponseWriter, r *http.Request, feed op.FeedReader) {
	defer func() { _ = feed.Close() }() // the response is over
	if _, done := finished(feed); done && isEventSource(r) {
		w.WriteHeader(http.StatusNoContent)
		return
	}
	x := middleware.ExchangeOf(r.Context())
	x.StreamOpened = time.Now()
	setFeedHeaders(w.Header())
	ended := x.Client
	if f, ok := feed.(interface{ Ended() context.Context }); ok {
		ended = f.Ended()
	}
	x.SetPatience(middleware.WritePatience)
	defer context.AfterFunc(ended, func() { x.SetPatience(endPatience) })()
	for last := r.Method == http.MethodHead; !last; {
		messages, err := feed.Next(x.Client)
		if x.Client.Err() != nil {
			return
		}
		encoded := wire.EncodeFeed(messages...)
		last = err != nil
		if err == io.EOF { //nolint:errorlint // a failure may wrap io.EOF
			end, _ := finished(feed) // the next request starts there, and gets 204
			encoded = wire.EncodeFeed(op.Message{Kind: wire.MessageComplete, Cursor: end, Data: op.JSON("{}")})
		} else if last {
			encoded = endMessage(r, faultOf(e.server.Logger, r, err), "")
		}
		if err := flush(w, encoded); err != nil {
			e.server.logUnwritten(r, err)
			return
		}
	}
}

// endMessage returns the message for the fault that ended a feed. After a temporary one, it sets the time until a browser
// reconnects.
func endMessage(r *http.Request, f *fault.Fault, at op.Cursor) []byte {
	problem, _ := wire.Problem(f, middleware.ExchangeOf(r.Context()).RequestID) // the message ends the feed without it, too
	message := wire.EncodeFeed(op.Message{Kind: wire.MessageEnd, Cursor: at, Data: problem})
	if !isTemporary(f) {
		return message
	}
	seconds, _ := wire.RetryAfter(f)
	return fmt.Appendf(nil, "retry: %d\n%s", 1000*max(seconds, 1), message)
}

// flush sends bytes at once.
func flush(w http.ResponseWriter, b []byte) error {
	if _, err := w.Write(b); err != nil {
		return err
	}

	return http.NewResponseController(w).Flush()
}
