//go:build unix

package protocol

import (
	"context"
	"errors"
	"fmt"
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

type spaces struct{}

func (spaces) Read(p []byte) (int, error) {
	for i := range p {
		p[i] = ' '
	}
	return len(p), nil
}

// overload repeats one kind of request or connection as fast as it can. Failures are expected.
func overload(ctx context.Context, b *testing.B, kind, address string) {
	b.Helper()
	c := rawClient(b, partnerKey, kind == "http2")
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
					b.Error(err)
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

func processTime(b *testing.B) time.Duration {
	b.Helper()
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		b.Fatal(err)
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}

// BenchmarkFlood reports what a partner in another process costs the listener. A second partner must be served meanwhile; each
// iteration is one of its calls and a pause.
func BenchmarkFlood(b *testing.B) {
	if kind, address, child := strings.Cut(os.Getenv("FLOOD"), " "); child {
		fmt.Println("flooding")
		go func() {
			_, _ = io.Copy(io.Discard, os.Stdin) // until the parent closes it or ends
			os.Exit(0)
		}()
		overload(b.Context(), b, kind, address)
		return
	}
	for _, kind := range []string{"http1", "http2", "connections", "large", "slow", "handshakes", "strangers"} {
		b.Run(kind, func(b *testing.B) {
			var answered, refused atomic.Int64
			address := start(b, true, ServerConfig{Answered: func(string, fault.Code) { answered.Add(1) }, Refused: func(string) { refused.Add(1) }})
			other := NewClient(allowLoopback, peer(otherKey, address))
			defer other.Close()
			stop := startFlood(b, kind, address)
			defer stop()
			before, began := processTime(b), time.Now()
			var slowest time.Duration
			var memory runtime.MemStats
			var most uint64
			for b.Loop() {
				at := time.Now()
				if err := other.Call(b.Context(), wire.CallControl, struct{}{}, nil); err != nil {
					b.Errorf("the other partner got %v", err)
				}
				slowest = max(slowest, time.Since(at))
				runtime.ReadMemStats(&memory)
				most = max(most, memory.HeapInuse+memory.StackInuse)
				<-time.After(200 * time.Millisecond)
			}
			seconds := time.Since(began).Seconds()
			b.ReportMetric(0, "ns/op") // omits it
			b.ReportMetric(100*(processTime(b)-before).Seconds()/seconds, "%core")
			b.ReportMetric(float64(most>>20), "MiB")
			b.ReportMetric(float64(answered.Load())/seconds, "answers/s")
			b.ReportMetric(float64(refused.Load())/seconds, "refused/s")
			b.ReportMetric(slowest.Seconds()*1000, "slowest-ms")
		})
	}
}

// startFlood runs overload in another process, and returns when that has started.
func startFlood(b *testing.B, kind, address string) (stop func()) {
	b.Helper()
	child := exec.Command(os.Args[0], "-test.run=^$", "-test.bench=^BenchmarkFlood$")
	child.Env = append(os.Environ(), "FLOOD="+kind+" "+address)
	in, inErr := child.StdinPipe()
	out, outErr := child.StdoutPipe()
	if err := errors.Join(inErr, outErr, child.Start()); err != nil {
		b.Fatal(err)
	}
	if _, err := out.Read(make([]byte, 1)); err != nil {
		b.Fatal(err)
	}
	return func() {
		if err := errors.Join(in.Close(), child.Wait()); err != nil {
			b.Error(err)
		}
	}
}
