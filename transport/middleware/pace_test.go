package middleware_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/transport/middleware"
)

func TestOnlyWritesHaveADeadline(t *testing.T) {
	const size = 16 << 20 // more than the window of a client of HTTP/2

	var http1, http2 http.Protocols
	http1.SetHTTP1(true)
	http2.SetUnencryptedHTTP2(true)

	for _, c := range []struct {
		name      string
		protocols *http.Protocols
		// serverIdle is the time between two writes. The client reads burst bytes, and then waits for clientIdle.
		serverIdle, clientIdle time.Duration
		burst                  int64
		complete               bool
	}{
		{"an idle stream of HTTP/1", &http1, time.Hour, 0, 0, true},
		{"an idle stream of HTTP/2", &http2, time.Hour, 0, 0, true},
		{"a late client", &http1, 0, middleware.WritePatience - time.Second, 0, true},
		{"a stopped client", &http1, 0, middleware.WritePatience + time.Second, 0, false},
		{"a pause after a burst in HTTP/1", &http1, 0, 100 * time.Second, 3 << 20, true},
		{"a pause after a burst in HTTP/2", &http2, 0, 100 * time.Second, 3 << 20, true},
		{"a stop after a burst in HTTP/1", &http1, 0, 121 * time.Second, 3 << 20, false},
		{"a stop after a burst in HTTP/2", &http2, 0, 121 * time.Second, 3 << 20, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				handler := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
					for range 2 {
						if _, err := w.Write(make([]byte, size/2)); err != nil {
							return // the client notices it
						}

						time.Sleep(c.serverIdle)
					}
				})

				listener := &pipes{conns: make(chan net.Conn), closed: make(chan struct{})}
				server := &http.Server{Handler: middleware.Begin(time.Minute, handler), Protocols: c.protocols}
				go func() { _ = server.Serve(listener) }() // it ends with Close

				transport := loopback.Transport(nil)
				transport.Protocols = c.protocols
				transport.DialContext = func(context.Context, string, string) (net.Conn, error) { return listener.dial(), nil }

				client := loopback.NewClient(transport)
				response, err := client.Get("http://weir/")
				if err != nil {
					t.Fatal(err)
				}

				if _, err := io.CopyN(io.Discard, response.Body, c.burst); err != nil {
					t.Fatal(err)
				}

				time.Sleep(c.clientIdle)
				if rest, err := io.Copy(io.Discard, response.Body); (err == nil && c.burst+rest == size) != c.complete {
					t.Errorf("read %d of %d bytes, %v; want complete = %t", c.burst+rest, size, err, c.complete)
				}

				_ = response.Body.Close() // the result is known
				client.CloseIdleConnections()
				if err := server.Close(); err != nil {
					t.Error(err)
				}
			})
		})
	}
}
