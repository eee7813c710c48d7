//go:build e2e

package sandbox

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

func buildGoModule(tb testing.TB) []byte {
	tb.Helper()
	file := filepath.Join(tb.TempDir(), "plugin.wasm")
	build := exec.CommandContext(tb.Context(), "go", "build", "-o", file, "./testdata/total")
	build.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0")
	if out, err := build.CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, out)
	}
	code, err := os.ReadFile(file)
	if err != nil {
		tb.Fatal(err)
	}
	return code
}

func invoices(n, total int) []byte {
	item := fmt.Sprintf(`,{"type":"invoice","data":{"number":"2041-0117","customer":"Example Trading","currency":"EUR","total":%d}}`, total)
	return []byte(`{"hook":"object.write","config":{},"items":[` + strings.Repeat(item, n)[1:] + `]}`)
}

func TestGoModule(t *testing.T) {
	p, m := newPool(t), module("a", "a", buildGoModule(t))
	result, err := p.Run(t.Context(), Run{Module: m, Input: invoices(1, -1)})
	if err != nil || string(result.Output) != `{"refuse":[{"index":0,"reason":"negative"}]}`+"\n" {
		t.Errorf("before-hook: output %q, error %v", result.Output, err)
	}
	result, err = p.Run(t.Context(), Run{Module: m, Input: []byte(`{"hook":"object.created"}`), Serve: func(_ context.Context, request []byte) []byte { return request }})
	if err != nil || string(result.Log) != `{"call":"object.get"}`+"\n0 0" {
		t.Errorf("after-hook: log %q, error %v", result.Log, err)
	}
}

// BenchmarkProcessorTime reports the processor time of the child for a run of a hook in Go, and for the start of its process.
func BenchmarkProcessorTime(b *testing.B) {
	p, m := newPool(b), module("a", "a", buildGoModule(b))
	p.limits.before = time.Minute
	used := func() time.Duration {
		if err := p.Warm(b.Context(), m); err != nil { // waits for the cleanup after a run
			b.Fatal(err)
		}
		cpu, _ := cpuTime(p.slots[0].process.pid)
		return cpu
	}
	report := func(b *testing.B, total time.Duration) {
		b.Helper()
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(total.Seconds()*1000/float64(b.N), "cpu-ms")
	}
	for _, items := range []int{1, 500, 5000} {
		b.Run(fmt.Sprint(items, " items"), func(b *testing.B) {
			r, start := Run{Module: m, Input: invoices(items, 1)}, used()
			for b.Loop() {
				if _, err := p.Run(b.Context(), r); err != nil {
					b.Fatal(err)
				}
			}
			report(b, used()-start)
		})
	}
	for _, c := range []struct {
		name string
		end  func()
	}{
		{"first start", func() { p.Drop(m.Plugin) }},
		{"start after a timeout", func() { p.slots[0].process.kill() }},
	} {
		b.Run(c.name, func(b *testing.B) {
			used()
			var total time.Duration
			for b.Loop() {
				c.end()
				total += used()
			}
			report(b, total)
		})
	}
}

// BenchmarkBeforeHook reports the latency of a hook in Go that is called every 20 ms, while another tenant uses the same core.
func BenchmarkBeforeHook(b *testing.B) {
	code := buildGoModule(b)
	type work func(context.Context, *Pool)
	run := func(r Run) work { return func(ctx context.Context, p *Pool) { _, _ = p.Run(ctx, r) } } // most of these fail
	for _, c := range []struct {
		name           string
		items, callers int
		other          work
	}{
		{"alone", 1, 0, nil},
		{"100 items", 100, 0, nil},
		{"loop", 1, 1, run(Run{Module: named("loop")})},
		{"after-hook loop", 1, 1, run(Run{Module: named("loop"), Serve: silent})},
		{"recursion", 1, 1, run(Run{Module: named("recursion")})},
		{"deep recursion", 1, 1, run(Run{Module: named("deep")})},
		{"memory", 1, 1, run(Run{Module: named("memory")})},
		{"output", 1, 1, run(Run{Module: named("output")})},
		{"compilations", 1, 1, func(ctx context.Context, p *Pool) { _ = p.Check(ctx, "other", code) }},
		{"64 callers", 1, 64, run(Run{Module: module("other", "other", code), Input: invoices(1, 1)})},
	} {
		b.Run(c.name, func(b *testing.B) {
			p, r := newPool(b), Run{Module: module("good", "good", code), Input: invoices(c.items, 1)}
			start := time.Now()
			if err := p.Warm(b.Context(), r.Module); err != nil {
				b.Fatal(err)
			}
			compilation := time.Since(start)
			var others sync.WaitGroup
			b.Cleanup(others.Wait)
			ctx := b.Context()
			for range c.callers {
				others.Go(func() {
					for ctx.Err() == nil {
						c.other(ctx, p)
					}
				})
			}
			var latencies []time.Duration
			for tick := time.Tick(20 * time.Millisecond); b.Loop(); <-tick {
				start := time.Now()
				if _, err := p.Run(b.Context(), r); err != nil {
					b.Fatal(err)
				}
				latencies = append(latencies, time.Since(start))
			}
			slices.Sort(latencies)
			b.ReportMetric(0, "ns/op")
			b.ReportMetric(compilation.Seconds(), "compile-s")
			b.ReportMetric(latencies[len(latencies)/2].Seconds()*1000, "p50-ms")
			b.ReportMetric(latencies[len(latencies)*99/100].Seconds()*1000, "p99-ms")
		})
	}
}
