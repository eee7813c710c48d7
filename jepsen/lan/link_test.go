package lan

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/loopback"
)

// A link has the same effects on packets between namespaces and in a relay.
func TestLinks(t *testing.T) {
	t.Run("namespaces", func(t *testing.T) {
		w := twoHosts(t)
		l := listen(t, w.Host(1))
		w.SetLink(1, 0, Link{Requests: Path{Cut: true}, Answers: Path{Cut: true}}) // must not affect the other direction
		testLinks(t, func(l Link) { w.SetLink(0, 1, l) }, func() (net.Conn, error) { return w.Host(0).Dial(t.Context(), "tcp", l.Addr().String()) })
	})
	t.Run("relay", func(t *testing.T) {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		serveEcho(t, l)
		r, err := NewRelay(1, func(ctx context.Context) (net.Conn, error) { return loopback.Dial(ctx, "tcp", l.Addr().String()) })
		if err != nil {
			t.Fatal(err)
		}
		testLinks(t, r.Set, func() (net.Conn, error) { return loopback.Dial(t.Context(), "tcp", r.Address()) })
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
}

func testLinks(t *testing.T, set func(Link), dial func() (net.Conn, error)) {
	t.Helper()
	const short, long = 50 * time.Millisecond, 20 * time.Second
	noisy := Path{Loss: 0.1, Duplicate: 1, Jitter: 10 * time.Millisecond}
	for _, row := range []struct {
		name     string
		link     Link
		patience time.Duration
		want     error
	}{
		{"whole", Link{}, long, nil},
		{"noisy", Link{Requests: noisy, Answers: noisy}, long, nil},
		{"requests cut", Link{Requests: Path{Cut: true}}, short, os.ErrDeadlineExceeded},
		{"answers cut", Link{Answers: Path{Cut: true}}, short, os.ErrDeadlineExceeded},
		{"answer truncated", Link{Answers: Path{Truncate: 1}}, long, io.ErrUnexpectedEOF},
	} {
		c, err := dial()
		if err != nil {
			t.Fatal(err)
		}
		set(row.link)
		if err := echo(c, row.patience); !errors.Is(err, row.want) {
			t.Errorf("%s: got %v, want %v", row.name, err, row.want)
		}
		set(Link{})
		if row.patience == short {
			if err := c.SetDeadline(time.Now().Add(long)); err != nil {
				t.Fatal(err)
			}
			if _, err := io.ReadFull(c, make([]byte, 4)); err != nil {
				t.Errorf("%s, then healed: %v", row.name, err)
			}
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
}

func TestDialRefusesNames(t *testing.T) {
	if _, err := twoHosts(t).Host(0).Dial(t.Context(), "tcp", "localhost:7000"); err == nil || errors.As(err, new(*net.OpError)) {
		t.Errorf("got %v, want a refusal before any connection", err)
	}
}
