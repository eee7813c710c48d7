package transport_test

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/testkit"
	"github.com/weir-store/weir/transport"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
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

// A proxy passes each event on at once, and Last-Event-ID takes precedence over the cursor in the URL.
func TestFeedBehindAProxy(t *testing.T) {
	host, token := behindNginx(t)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c, err := client.New([]string{host + "/weir"}, token)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	var query, last string
	for range 2 {
		r, _ := http.NewRequestWithContext(ctx, http.MethodGet, host+"/weir"+events.Stream.Path+query, http.NoBody)
		r.Header = http.Header{"Authorization": {"Bearer " + token}, "Accept": {op.FeedType}, wire.HeaderLastEventID: {last}}
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		note, err := objects.Create.Call(ctx, c, objects.CreateInput{Type: "note", Data: op.JSON("{}")})
		if err != nil {
			t.Fatal(err)
		}
		var got []op.Message
		for d := wire.NewFeedDecoder(response.Body); len(got) < 2; {
			m, err := d.Next()
			if got = append(got, m...); err != nil {
				t.Fatal(err)
			}
		}
		_ = response.Body.Close()
		if got[0].Kind != op.MessagePosition || !strings.Contains(string(got[1].Data), string(note.ID)) {
			t.Fatalf("got %s, want a position and %s", got, note.ID)
		}
		query, last = "?cursor="+string(got[0].Cursor), string(got[1].Cursor)
	}
}
