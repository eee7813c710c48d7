package gossip

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/weir-store/weir/tests/loopback"
)

// nameServer answers questions for addresses over UDP.
type nameServer struct {
	conn net.PacketConn
	mu   sync.Mutex
	ips  map[string]byte // the last byte of addresses in 127.0.0.0/24, by name
}

func startNameServer(t *testing.T) *nameServer {
	t.Helper()
	conn, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := &nameServer{conn: conn, ips: map[string]byte{}}
	var served sync.WaitGroup
	served.Go(func() {
		b := make([]byte, 1500)
		for {
			n, from, err := conn.ReadFrom(b)
			if err != nil {
				return
			}
			if _, err := conn.WriteTo(s.answer(b[:n]), from); err != nil {
				t.Error(err)
			}
		}
	})
	t.Cleanup(func() {
		if err := conn.Close(); err != nil {
			t.Error(err)
		}
		served.Wait()
	})
	return s
}

// answer returns the message of RFC 1035 that answers a question.
func (s *nameServer) answer(question []byte) []byte {
	const header = 12
	end := header
	var labels []string
	for question[end] != 0 {
		next := end + 1 + int(question[end])
		labels = append(labels, string(question[end+1:next]))
		end = next
	}
	s.mu.Lock()
	ip, known := s.ips[strings.Join(labels, ".")]
	s.mu.Unlock()
	m := slices.Clone(question[:end+5]) // with type and class, and without what follows
	copy(m[2:], []byte{0x81, 0x80, 0, 1, 0, 0, 0, 0, 0, 0})
	switch {
	case !known:
		m[3] |= 3 // no such name
	case question[end+2] == 1: // an IPv4 address
		m[7] = 1
		m = append(m, 0xC0, header, 0, 1, 0, 1, 0, 0, 0, 0, 0, 4, 127, 0, 0, ip)
	}
	return m
}

func (s *nameServer) set(name string, last byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ips[name] = last
}

func (s *nameServer) resolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return loopback.Dial(ctx, "udp", s.conn.LocalAddr().String())
	}}
}

// The name of a node is published late, or still has the address of a machine that is gone.
func TestNamesAreResolvedAgain(t *testing.T) {
	t.Parallel()
	for name, first := range map[string]byte{"late": 0, "stale": 66} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			names := startNameServer(t)
			if first != 0 {
				names.set("b.weir.test", first)
			}
			a := startWith(t, Config{Bind: "127.0.0.1:0", Meta: Meta{Server: "a"}}, 1)
			names.set("a.weir.test", 1)
			_, port, err := net.SplitHostPort(a.Addr())
			if err != nil {
				t.Fatal(err)
			}
			b := startWith(t, Config{
				Bind: "127.0.0.2:0", Advertise: "b.weir.test.:0", Resolver: names.resolver(),
				Seeds: []string{"a.weir.test.:" + port}, Meta: Meta{Server: "b", Address: "b.weir.test.:8421"},
			}, 1)
			await(t, a, "b, wherever it may be", sees("a", "b"))
			if addresses := a.Addresses("b"); addresses[len(addresses)-1] != "127.0.0.2:8421" {
				t.Errorf("the cluster port of b is looked for at %v only", addresses)
			}
			names.set("b.weir.test", 2)
			await(t, a, "b at its present address", func([]Meta) bool {
				addresses := a.Addresses("b")
				return len(addresses) == 2 && addresses[1] == "127.0.0.2:8421"
			})
			await(t, b, "a, after the move", sees("a", "b"))
		})
	}
}

func TestRememberedSeeds(t *testing.T) {
	t.Parallel()
	memory := filepath.Join(t.TempDir(), "seeds")
	b := startWith(t, Config{Bind: "127.0.0.1:0", Meta: Meta{Server: "b"}}, 1)
	a := startWith(t, Config{Bind: "127.0.0.1:0", Meta: Meta{Server: "a"}, Seeds: []string{b.Addr()}, Memory: memory}, 1)
	await(t, a, "b", sees("a", "b"))
	if err := a.Close(); err != nil {
		t.Fatal(err)
	}
	a = startWith(t, Config{Bind: "127.0.0.1:0", Meta: Meta{Server: "a"}, Memory: memory}, 1)
	await(t, a, "b again, without a seed", sees("a", "b"))
}

func startWith(t *testing.T, c Config, key byte) *Gossip {
	t.Helper()
	c.Keys, c.Log = [][]byte{bytes.Repeat([]byte{key}, 32)}, slog.New(slog.DiscardHandler)
	g, err := Start(c)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := g.Close(); err != nil {
			t.Error(err)
		}
	})
	return g
}
