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

// streamPart is the number of bytes written at once.
const streamPart = 256 << 10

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
	middleware.ExchangeOf(r.Context()).BeginBulk()
	part := make([]byte, streamPart)
	for {
		n, err := io.ReadFull(reply.Stream, part)
		if n > 0 {
			if _, err := w.Write(part[:n]); err != nil {
				e.server.logUnwritten(r, err)
				panic(http.ErrAbortHandler)
			}
		}
		switch {
		case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
			return nil
		case err != nil:
			e.server.Logger.LogAttrs(r.Context(), slog.LevelWarn, "stream failed", slog.String("operation", e.operation.Name),
				slog.String("request_id", middleware.ExchangeOf(r.Context()).RequestID), slog.Any("cause", err))
			panic(http.ErrAbortHandler)
		}
	}
}
