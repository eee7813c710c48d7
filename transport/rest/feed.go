package rest

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

const (
	// feedPatience is the time that a client has to receive feedChunk bytes. endPatience
	// replaces it once the feed has ended, so that a stalled client does not delay a shutdown.
	feedPatience = 30 * time.Second
	endPatience  = time.Second
	feedChunk    = 32 << 10
)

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

// feed sends server-sent events until the feed ends or the client disconnects.
func (e *endpoint) feed(w http.ResponseWriter, r *http.Request, feed op.FeedReader) {
	defer func() { _ = feed.Close() }() // the response is over
	x := middleware.ExchangeOf(r.Context())
	x.StreamOpened = time.Now()
	w.Header().Set("Content-Type", op.FeedType)
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("X-Accel-Buffering", "no") // for nginx
	ended := x.Client
	if f, ok := feed.(interface{ Ended() context.Context }); ok {
		ended = f.Ended()
	}
	for last := r.Method == http.MethodHead; !last; {
		messages, err := feed.Next(x.Client)
		if x.Client.Err() != nil {
			return
		}
		if last = err != nil; last {
			messages = []op.Message{e.lastMessage(r, err)}
		}
		for chunk := range slices.Chunk(wire.EncodeFeed(messages...), feedChunk) {
			if err := flush(ended, w, chunk); err != nil {
				e.server.logUnwritten(r, err)
				return
			}
		}
	}
}

// lastMessage returns the message for the error that ended a feed.
func (e *endpoint) lastMessage(r *http.Request, err error) op.Message {
	if err == io.EOF { //nolint:errorlint // a failure may wrap io.EOF
		return op.Message{Kind: wire.MessageComplete, Data: op.JSON("{}")}
	}
	problem, _ := wire.Problem(faultOf(e.server.Logger, r, err), middleware.ExchangeOf(r.Context()).RequestID) // the message ends the feed without it, too
	return op.Message{Kind: wire.MessageEnd, Data: problem}
}

// flush sends bytes at once. It leaves no deadline behind, which would reset an idle HTTP/2
// stream.
func flush(ended context.Context, w http.ResponseWriter, b []byte) error {
	control := http.NewResponseController(w)
	limit := func(t time.Time) { _ = control.SetWriteDeadline(t) } // on a broken connection the write fails, too
	limit(time.Now().Add(feedPatience))
	shortened := make(chan struct{})
	stop := context.AfterFunc(ended, func() {
		limit(time.Now().Add(endPatience))
		close(shortened)
	})
	_, err := w.Write(b)
	err = errors.Join(err, control.Flush())
	if !stop() {
		<-shortened
	}
	if err == nil {
		limit(time.Time{})
	}
	return err
}
