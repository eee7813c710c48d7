//go:build e2e

package acceptance_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	generator "github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/jepsen/nemesis"
)

var (
	fileFigures  = flag.Bool("file-figures", false, "measure files: the subtests transfer, small and list of TestFileFigures")
	fileMiB      = flag.Int64("file-mib", 2048, "size of the file of -file-figures")
	fileCount    = flag.Int("files", 100_000, "number of files among which -file-figures lists 200")
	filePace     = flag.Int("file-pace", 0, "MB/s to which -file-figures holds a transfer beside creates; 0 for full speed")
	fileDuration = flag.Duration("file-duration", 10*time.Second, "duration of each rate that -file-figures measures")
)

// fileBench is a new cluster with an object for files.
type fileBench struct {
	*rig
	files string
	// moved counts the bytes of all transfers.
	moved atomic.Int64
	// pace ticks for each MB that may be moved. It is nil for full speed.
	pace <-chan time.Time
}

func TestFileFigures(t *testing.T) {
	if !*fileFigures {
		t.Skip("runs with -file-figures")
	}
	run := func(name string, part func(*fileBench, *testing.T)) {
		t.Run(name, func(t *testing.T) {
			b := &fileBench{rig: newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")})}
			b.files = "/v1/objects/" + b.until(t, 201, 0, "POST", "/v1/objects", memo)["id"].(string) + "/files"
			term := func() float64 { return b.until(t, 200, b.leader(t), "GET", "/v1/cluster", "")["term"].(float64) }
			before := term()
			part(b, t)
			t.Logf("%.0f elections", term()-before)
		})
	}
	run("transfer", (*fileBench).transfer)
	run("small", (*fileBench).small)
	run("list", (*fileBench).list)
}

// call sends a request, and copies the body of a successful response to out.
func (b *fileBench) call(ctx context.Context, node int, method, path string, body io.Reader, out io.Writer) error {
	req, _ := http.NewRequestWithContext(ctx, method, b.Nodes()[node%3]+path, body) // the URL is valid
	req.Header.Set("Authorization", "Bearer "+b.Root)
	req.Header.Set("Content-Type", "application/json")
	resp, err := streaming.Do(req)
	if err != nil {
		return err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode >= http.StatusMultipleChoices {
		problem, _ := io.ReadAll(resp.Body)
		return fmt.Errorf("%s %s: %s", method, path, problem)
	}
	_, err = io.Copy(out, resp.Body)
	return err
}

// Read is an endless upload, which costs the client no time. Weir encrypts it, so its content does not matter.
func (b *fileBench) Read(p []byte) (int, error) { return b.Write(p) }

func (b *fileBench) Write(p []byte) (int, error) {
	if moved := b.moved.Add(int64(len(p))); b.pace != nil && moved%1e6 < int64(len(p)) {
		<-b.pace
	}
	return len(p), nil
}

type callerFunc func(ctx context.Context) error

func (f callerFunc) Call(ctx context.Context) error { return f(ctx) }
func (callerFunc) Close()                           {}

// rate lets clients repeat a call, each on one node.
func (b *fileBench) rate(t *testing.T, clients int, call func(ctx context.Context, node int) error) *generator.Result {
	t.Helper()
	config := generator.Config{Clients: clients, Warmup: *fileDuration / 5, Duration: *fileDuration, Processes: b.PIDs()}
	result, err := generator.Run(t.Context(), config, func(client int) (generator.Caller, error) {
		return callerFunc(func(ctx context.Context) error { return call(ctx, client) }), nil
	})
	noError(t, err)
	noError(t, result.First)
	return result
}

// memory returns the anonymous memory of the nodes in MiB.
func (b *fileBench) memory() (mib [3]int) {
	for i, pid := range b.PIDs() {
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)) // 0 without /proc
		_, rest, _ := strings.Cut(string(status), "RssAnon:")
		_, _ = fmt.Sscan(rest, &mib[i])
		mib[i] >>= 10
	}
	return mib
}

// transfer uploads to one follower and downloads from the other, first alone and then beside the creates of 16 clients.
func (b *fileBench) transfer(t *testing.T) {
	size, leader := *fileMiB*chunkSize, b.leader(t)
	b.until(t, 200, 0, "PATCH", "/v1/cluster/limits", fmt.Sprintf(`{"max_file_bytes":%d}`, size))
	directions := []struct {
		name string
		run  func(context.Context) error
	}{
		{"upload", func(ctx context.Context) error {
			return b.call(ctx, leader+1, "PUT", b.files+"/large", io.LimitReader(b, size), io.Discard)
		}},
		{"download", func(ctx context.Context) error { return b.call(ctx, leader+2, "GET", b.files+"/large", nil, b) }},
	}
	speed := func(start time.Time) float64 { return float64(b.moved.Swap(0)) / 1e6 / time.Since(start).Seconds() }
	idle := b.memory()
	t.Logf("MiB of memory before: %v; the leader is %s", idle, b.Name(leader))
	for _, d := range directions {
		var more [3]int
		start, done := time.Now(), make(chan error, 1)
		go func() { done <- d.run(t.Context()) }()
		for tick := time.Tick(20 * time.Millisecond); len(done) == 0; <-tick {
			for i, now := range b.memory() {
				more[i] = max(more[i], now-idle[i])
			}
		}
		noError(t, <-done)
		t.Logf("%s of %d MiB: %.0f MB/s, at most %v MiB of additional memory", d.name, b.moved.Load()/chunkSize, speed(start), more)
	}
	creates := func() float64 {
		return b.rate(t, 16, func(ctx context.Context, node int) error {
			return b.call(ctx, node, "POST", "/v1/objects", strings.NewReader(memo), io.Discard)
		}).PerSecond()
	}
	if *filePace > 0 {
		b.pace = time.Tick(time.Second / time.Duration(*filePace))
	}
	before := creates()
	for _, d := range directions {
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() {
			for ctx.Err() == nil {
				if err := d.run(ctx); err != nil && ctx.Err() == nil {
					t.Error(err)
					return
				}
			}
		})
		stop := func() { cancel(); running.Wait() }
		t.Cleanup(stop)
		start := time.Now()
		during, beside := creates(), speed(start)
		stop()
		after := creates()
		b.moved.Store(0)
		t.Logf("creates beside the %s at %.0f MB/s: %.2f of their rate (%.0f/s before, %.0f during, %.0f after)", d.name, beside, 2*during/(before+after), before, during, after)
		before = after
	}
}

func (b *fileBench) small(t *testing.T) {
	content := noise(10 << 10)
	r := b.rate(t, 16, func(ctx context.Context, node int) error {
		return b.call(ctx, node, "PUT", fmt.Sprint(b.files, "/", rand.Uint64()), bytes.NewReader(content), io.Discard)
	})
	t.Logf("uploads of 10 KiB by 16 clients: %.0f/s, %.1f/%.1f ms, %.0f µs of CPU time on all nodes", r.PerSecond(), r.Milliseconds(50), r.Milliseconds(99), r.ServersEach())
}

// list creates empty files in folders of 200, and lists random folders on one node.
func (b *fileBench) list(t *testing.T) {
	const page = 200
	uploads, ctx := errgroup.WithContext(t.Context())
	uploads.SetLimit(16) // the limit of a principal on a node
	for n := 0; n < *fileCount && ctx.Err() == nil; n++ {
		uploads.Go(func() error {
			return b.call(ctx, n, "PUT", fmt.Sprintf("%s/%d/%d", b.files, n/page, n), nil, io.Discard)
		})
	}
	noError(t, uploads.Wait())
	list := func(ctx context.Context, node int) error {
		var out bytes.Buffer
		err := b.call(ctx, node, "GET", fmt.Sprintf("%s?limit=%d&prefix=%d/", b.files, page, rand.IntN(*fileCount/page)), nil, &out)
		if n := bytes.Count(out.Bytes(), []byte(`"sha256"`)); err == nil && n != page {
			return fmt.Errorf("the list has %d files", n)
		}
		return err
	}
	start := time.Now()
	noError(t, list(t.Context(), 0))
	first := time.Since(start).Round(time.Millisecond)
	r := b.rate(t, 1, list)
	t.Logf("%d keys by prefix among %d files: %.1f/%.1f ms; the first answer after %v", page, *fileCount, r.Milliseconds(50), r.Milliseconds(99), first)
}
