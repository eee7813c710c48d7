package rest

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
)

const (
	// streamPart is the number of bytes written at once.
	streamPart = 256 << 10
	// streamPatience is the time that the client has to receive one part. The whole stream has
	// no time limit.
	streamPatience = time.Minute
)

// stream sends a stream. If the stream fails, the connection is closed, so that the client
// notices that it is incomplete.
func (e *endpoint) stream(w http.ResponseWriter, r *http.Request, reply *op.Reply) error {
	end := sync.OnceFunc(func() { _ = reply.Stream.Close() }) // after the last byte or a failure
	defer end()
	defer context.AfterFunc(middleware.ExchangeOf(r.Context()).Client, end)() // a stream can be idle for a long time
	if result, ok := e.operation.Result.(op.Raw); ok {
		w.Header().Set("Content-Type", result.ContentType)
	}
	middleware.ExchangeOf(r.Context()).StreamOpened = time.Now()
	control := http.NewResponseController(w)
	part := make([]byte, streamPart)
	for {
		n, err := io.ReadFull(reply.Stream, part)
		if n > 0 {
			if err := control.SetWriteDeadline(time.Now().Add(streamPatience)); err != nil && !errors.Is(err, http.ErrNotSupported) {
				return err
			}
			if _, err := w.Write(part[:n]); err != nil {
				e.server.logUnwritten(r, err)
				panic(http.ErrAbortHandler)
			}
		}
		switch {
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
			// The next response on this connection has its own deadline.
			if err := control.SetWriteDeadline(time.Time{}); err != nil && !errors.Is(err, http.ErrNotSupported) {
				e.server.logUnwritten(r, err)
			}
			return nil
		case err != nil:
			e.server.Logger.LogAttrs(r.Context(), slog.LevelWarn, "stream failed", slog.String("operation", e.operation.Name),
				slog.String("request_id", middleware.ExchangeOf(r.Context()).RequestID), slog.Any("cause", err))
			panic(http.ErrAbortHandler)
		}
	}
}
