package transport_test

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/transport/middleware"
)

// pipeListener accepts connections in memory, which work in virtual time and have no buffer.
type pipeListener chan net.Conn

func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

func (l pipeListener) Close() error {
	close(l)
	return nil
}

func (l pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-l; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func TestFeedTimeouts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		solo, metrics, listener := testkit.New(t), prometheus.NewRegistry(), make(pipeListener)
		server, err := transport.NewServer(transport.Config{Sets: core.Sets(), Runner: solo.Gateway, Version: "test", Logger: slog.New(slog.DiscardHandler), Metrics: metrics})
		if err != nil {
			t.Fatal(err)
		}
		go func() { _ = server.Serve(listener) }()
		open := func() *bufio.Scanner {
			near, far := net.Pipe()
			listener <- far
			_, _ = fmt.Fprintf(near, "GET /v1/events/stream HTTP/1.1\r\nHost: weir\r\nAuthorization: Bearer %s\r\n\r\n", solo.Root)
			return bufio.NewScanner(near)
		}
		reading, stalled := open(), open()
		for began := time.Now(); time.Since(began) < 45*time.Second; {
			if !reading.Scan() {
				t.Fatalf("the feed ended after %v", time.Since(began))
			}
		}
		if stalled.Scan() {
			t.Error("a stalled client is still connected")
		}
		time.Sleep(16 * time.Second) // now the other client stalls, too
		solo.EndStreams()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		if err := server.Shutdown(ctx); err != nil {
			t.Error("a stalled client delays the shutdown: ", err)
		}
		if got, err := middleware.Count(metrics); err != nil || got[middleware.ClassPublic] != (middleware.Tally{Requests: 2, InTime: 2}) {
			t.Errorf("the feeds count as %v, %v", got, err)
		}
	})
}
