//go:build e2e

package acceptance_test

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"
)

// large is the size of the state that a new node copies.
var large = flag.String("large", "", "fill the cluster to a state of so many MiB or GiB, such as 2GiB, and add a node to it under load")

// pace is the rate of created objects.
type pace struct {
	objects int64
	repeats int64
	took    time.Duration
}

func (p pace) String() string {
	return fmt.Sprintf("%.0f objects a second (%d in %v, %d tries repeated)", float64(p.objects)/p.took.Seconds(), p.objects, p.took.Round(time.Second), p.repeats)
}

// TestCatchUpLarge adds a node that copies a large state while the cluster accepts writes. It
// must take one transfer and hardly affect the writers.
func TestCatchUpLarge(t *testing.T) {
	if *large == "" {
		t.Skip("needs -large")
	}
	bytes := sizeOf(t, *large)
	who := newcomer(t, "large")
	const each = 2 * (200 << 10) // the object, and its version in the history
	fill := &load{who: who, name: "fill", pad: strings.Repeat("0123456789abcdef", each/2/16), want: bytes/each + 1, ids: map[string]int64{}}
	t.Logf("the fill: %v", fill.run(t, 16, func() {}, nil))

	work := &load{who: who, name: "work", pad: strings.Repeat("w", 1<<10), want: 1 << 40, ids: map[string]int64{}}
	var before, meanwhile, after pace
	var joined time.Duration
	work.run(t, 8, func() {
		work.measure(&before, func() { work.pass(20 * time.Second) })
		begin := time.Now()
		if err := cluster.Start(3); err != nil {
			t.Fatal(err)
		}
		work.measure(&meanwhile, func() {
			ctx, cancel := context.WithTimeout(t.Context(), 30*time.Minute)
			defer cancel()
			if err := cluster.Ready(ctx, 3); err != nil {
				t.Error(err)
			}
		})
		joined = time.Since(begin)
		work.measure(&after, func() { work.pass(20 * time.Second) })
	}, work.stop)

	copied := copiedBytes(t)
	t.Logf("a new node was ready %v after its start, with %d MiB copied in %v", joined.Round(100*time.Millisecond), copied.bytes>>20, copied.took)
	t.Logf("before:    %v", before)
	t.Logf("meanwhile: %v", meanwhile)
	t.Logf("after:     %v", after)
	if copied.bytes < bytes {
		t.Errorf("%d bytes were copied, %d are there at least", copied.bytes, bytes)
	}
	var exported float64
	for node := range 4 {
		exported += metric(t, node, "snapshot_exported_total")
		if n := metric(t, node, "snapshot_installed_total"); n != 0 {
			t.Errorf("Raft sent node %d %v states", node, n)
		}
	}
	if n := metric(t, 3, "snapshot_copied_total"); n != 1 || exported != 1 {
		t.Errorf("the new node copied %v states, of %v that were written", n, exported)
	}
	until(t, "the new node has everything", func(ctx context.Context) bool {
		return metric(t, 3, "raft_applied_index") >= metric(t, 0, "raft_applied_index")-1
	})
	to := string(root().must(t, "GET", "/v1/audit/verify", nil)["last"].(json.Number))
	head := root().at(t, 0, "GET", "/v1/audit/verify?to="+to, nil).good(t)["head"]
	if v := root().at(t, 3, "GET", "/v1/audit/verify?to="+to, nil).good(t); v["valid"] != true || v["head"] != head {
		t.Errorf("the new node's trail: %v, the others' head is %v", v, head)
	}
	left := 200
	for id, n := range fill.ids {
		left--
		if left < 0 {
			break
		}
		a := who.at(t, 3, "GET", "/v1/objects/"+id, nil)
		if a.status != 200 || num(a.decode(t)["data"].(object)["n"]) != n {
			t.Errorf("the new node lacks an object: %.200s", a)
		}
	}
}

// run has clients create objects while fn runs. It stops them with stop, or when all objects
// exist.
func (l *load) run(t *testing.T, clients int, fn, stop func()) pace {
	t.Helper()
	begin := time.Now()
	errs := make(chan error, clients)
	var running sync.WaitGroup
	for range clients {
		running.Go(func() { errs <- l.client(t.Context()) })
	}
	fn()
	if stop != nil {
		stop()
	}
	running.Wait()
	for range clients {
		if err := <-errs; err != nil {
			t.Error(err)
		}
	}
	return pace{l.made.Load(), l.repeat.Load(), time.Since(begin)}
}

// measure measures the rate of created objects while fn runs.
func (l *load) measure(p *pace, fn func()) {
	made, repeated, begin := l.made.Load(), l.repeat.Load(), time.Now()
	fn()
	*p = pace{l.made.Load() - made, l.repeat.Load() - repeated, time.Since(begin)}
}

// pass continues the load for a time, which is measured.
func (l *load) pass(d time.Duration) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	<-timer.C
}

func sizeOf(t *testing.T, text string) int64 {
	t.Helper()
	for unit, bytes := range map[string]int64{"MiB": 1 << 20, "GiB": 1 << 30} {
		if number, ok := strings.CutSuffix(text, unit); ok {
			if n, err := strconv.ParseInt(number, 10, 64); err == nil && n > 0 {
				return n * bytes
			}
		}
	}
	t.Fatalf("-large %s: write a number with MiB or GiB", text)
	return 0
}

func metric(t *testing.T, node int, name string) float64 {
	t.Helper()
	a, err := send(t.Context(), node, "", "GET", "/metrics", nil, nil)
	if err != nil || a.status != http.StatusOK {
		t.Fatal(a, err)
	}
	for line := range strings.Lines(string(a.body)) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			v, err := strconv.ParseFloat(strings.TrimSpace(value), 64)
			if err != nil {
				t.Fatal(err)
			}
			return v
		}
	}
	t.Fatalf("node %d has no metric %s", node, name)
	return 0
}

// transfer contains the log messages of a node about its copy.
type transfer struct {
	bytes int64
	took  time.Duration
}

// copiedBytes parses the log of the new node.
func copiedBytes(t *testing.T) (found transfer) {
	t.Helper()
	f, err := os.Open(filepath.Join(dir, cluster.Name(3)+".log"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }() // it was only read
	lines := bufio.NewReader(f)
	for {
		line, err := lines.ReadBytes('\n')
		var said struct {
			Message string        `json:"msg"`
			Bytes   int64         `json:"bytes"`
			Took    time.Duration `json:"took"`
		}
		if json.Unmarshal(line, &said) == nil && said.Message == "copied the state" {
			found = transfer{said.Bytes, said.Took}
		}
		if err == io.EOF {
			return found
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
