package lan

import (
	"context"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/weir-store/weir/tests/skip"
)

func twoHosts(t *testing.T) *Network {
	t.Helper()
	w, err := New(2, 1)
	if err != nil {
		skip.Unsupported(t, "network namespaces", err)
	}
	t.Cleanup(func() {
		if err := w.Close(); err != nil {
			t.Error(err)
		}
	})
	return w
}

// listen opens a port in a host.
func listen(t *testing.T, h *Host) net.Listener {
	t.Helper()
	l, err := h.Listen(h.Address + ":7000")
	if err != nil {
		t.Fatal(err)
	}
	return serveEcho(t, l)
}

// serveEcho returns all data to its sender.
func serveEcho(t *testing.T, l net.Listener) net.Listener {
	t.Helper()
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				_, _ = io.Copy(c, c)
				_ = c.Close()
			}()
		}
	}()
	return l
}

// echo sends a word and waits until it comes back.
func echo(c net.Conn, patience time.Duration) error {
	if err := c.SetDeadline(time.Now().Add(patience)); err != nil {
		return err
	}
	if _, err := c.Write([]byte("word")); err != nil {
		return err
	}
	_, err := io.ReadFull(c, make([]byte, 4))
	return err
}

func TestPaths(t *testing.T) {
	w := twoHosts(t)
	l := listen(t, w.Host(1))
	c, err := w.Host(0).Dial(t.Context(), "tcp", l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	const short, long = 50 * time.Millisecond, 20 * time.Second
	for _, row := range []struct {
		name     string
		from, to int
		path     Path
		arrives  bool
	}{
		{"whole", 0, 1, Path{}, true},
		{"cut", 0, 1, Path{Cut: true}, false},
		{"cut one way", 1, 0, Path{Cut: true}, false},
		{"all lost", 0, 1, Path{Loss: 1}, false},
		{"a third lost", 0, 1, Path{Loss: 0.3}, true},
		{"late", 1, 0, Path{Delay: 20 * time.Millisecond, Jitter: 30 * time.Millisecond}, true},
		{"later than anybody waits", 1, 0, Path{Delay: time.Hour}, false},
	} {
		w.Set(row.from, row.to, row.path)
		patience := long
		if !row.arrives {
			patience = short
		}
		if err := echo(c, patience); (err == nil) != row.arrives {
			t.Errorf("%s: %v", row.name, err)
		}
		w.Set(row.from, row.to, Path{})
		if row.arrives {
			continue
		}
		// The kernel repeats what was lost, once the path is whole.
		if err := c.SetDeadline(time.Now().Add(long)); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(c, make([]byte, 4)); err != nil {
			t.Errorf("%s, then healed: %v", row.name, err)
		}
	}
}

// What a client says to a node on its own host must not be harmed.
func TestLoopbackIsBesideTheNetwork(t *testing.T) {
	w := twoHosts(t)
	for from := range 2 {
		for to := range 2 {
			w.Set(from, to, Path{Cut: true})
		}
	}
	listen(t, w.Host(1))
	c, err := w.Host(1).Dial(t.Context(), "tcp", w.Host(1).Address+":7000")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	if err := echo(c, 20*time.Second); err != nil {
		t.Error(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if c, err := w.Host(0).Dial(ctx, "tcp", w.Host(1).Address+":7000"); !os.IsTimeout(err) {
		t.Errorf("connected through a cut path: %v, %v", c, err)
	}
}
