//go:build unix

package protocol

import (
	"context"
	"flag"
	"io"
	"net/http"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/loopback"
)

var flood = flag.Duration("flood", 0, "measure the cost of each kind of overload for this long")

type spaces struct{}

func (spaces) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = ' '
	}
	return len(p), nil
}

// overload repeats one kind of request or connection as fast as it can. Failures are expected.
func overload(ctx context.Context, t *testing.T, kind, address string) {
	c := rawClient(t, partnerKey, kind == "http2")
	var senders sync.WaitGroup
	for range map[string]int{"http1": 32, "http2": 400, "connections": 400, "large": 32, "slow": 400, "handshakes": 400, "strangers": 400}[kind] {
		senders.Go(func() {
			for ctx.Err() == nil {
				body := io.Reader(strings.NewReader(`{"protocol":1,"link":"` + testLink + `"}`))
				switch kind {
				case "handshakes", "strangers":
					config := clientTLS(peer(testKey(map[string]byte{"handshakes": 3, "strangers": 5}[kind])))
					if conn, err := loopback.DialTLS(ctx, address, config); err == nil {
						_ = conn.Close()
					}
					continue
				case "large":
					body = io.LimitReader(spaces{}, 1<<30)
				case "slow":
					r, w := io.Pipe()
					body = r
					context.AfterFunc(ctx, func() { _ = w.Close() })
				}
				r, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+address+pathPrefix+wire.CallData, body)
				if err != nil {
					t.Error(err)
					return
				}
				if answer, err := c.Do(r); err == nil {
					_, _ = readAnswer(answer)
					_ = answer.Body.Close()
				}
			}
		})
	}
	senders.Wait()
}

func processTime(t *testing.T) time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		t.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// TestFlood reports what a partner in another process costs the listener, while a second partner must be served.
func TestFlood(t *testing.T) {
	if *flood == 0 {
		t.Skip("run with -flood=10s -v")
	}
	if kind, address, child := strings.Cut(os.Getenv("FLOOD"), " "); child {
		ctx, cancel := context.WithTimeout(t.Context(), *flood)
		defer cancel()
		overload(ctx, t, kind, address)
		return
	}
	for _, kind := range []string{"http1", "http2", "connections", "large", "slow", "handshakes", "strangers"} {
		t.Run(kind, func(t *testing.T) {
			var answered, refused atomic.Int64
			address := start(t, true, ServerConfig{Answered: func(string, fault.Code) { answered.Add(1) }, Refused: func(string) { refused.Add(1) }})
			other := NewClient(allowLoopback, peer(otherKey, address))
			defer other.Close()
			child, done := exec.Command(os.Args[0], "-test.run=^TestFlood$", "-flood="+flood.String()), make(chan error)
			child.Env = append(os.Environ(), "FLOOD="+kind+" "+address)
			before, began := processTime(t), time.Now()
			go func() { done <- child.Run() }()
			var slowest time.Duration
			var memory runtime.MemStats
			var most uint64
			for running := true; running; {
				at := time.Now()
				if err := other.Call(t.Context(), wire.CallControl, struct{}{}, nil); err != nil {
					t.Errorf("the other partner got %v", err)
				}
				slowest = max(slowest, time.Since(at))
				runtime.ReadMemStats(&memory)
				most = max(most, memory.HeapInuse+memory.StackInuse)
				select {
				case err := <-done:
					running = false
					if err != nil {
						t.Error(err)
					}
				case <-time.After(200 * time.Millisecond):
				}
			}
			t.Logf("%.1f %% of a core, %d MiB, %d answers, %d refused connections, slowest call of the other partner %v",
				100*(processTime(t)-before).Seconds()/time.Since(began).Seconds(), most>>20, answered.Load(), refused.Load(), slowest)
		})
	}
}
