package main

import (
	"bufio"
	"io"
	"net/http"
	"sync"
	"time"
)

// patience is the time without any arrival after which the remaining events count as missing. It
// includes one retry.
const patience = 15 * time.Second

// receiver records the events that reach endpoints and streams.
type receiver struct {
	mu sync.Mutex // guards what follows
	// seen contains the pairs of an endpoint or stream and an object.
	seen map[[2]string]bool
	// delays are the milliseconds from the time of each event, which precedes its commit, to its
	// first arrival.
	delays   []float64
	repeated int
	last     time.Time
}

func newReceiver() *receiver { return &receiver{seen: map[[2]string]bool{}} }

func (r *receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if body, err := io.ReadAll(req.Body); err == nil {
		r.record(req.URL.Path, body)
	}
	w.WriteHeader(http.StatusNoContent)
}

// follow records the events of a stream until it ends.
func (r *receiver) follow(name string, stream io.ReadCloser) {
	for lines := bufio.NewScanner(stream); lines.Scan(); {
		r.record(name, lines.Bytes())
	}
	_ = stream.Close() // only read
}

func (r *receiver) record(destination string, event []byte) {
	at, err := time.Parse(time.RFC3339, member(event, "time"))
	if err != nil {
		return // another line of a stream
	}
	key := [2]string{destination, member(event, "target_id")}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen[key] {
		r.repeated++
		return
	}
	r.seen[key], r.last = true, time.Now()
	r.delays = append(r.delays, r.last.Sub(at).Seconds()*1000)
}

// await waits for a number of events, and returns the figures of the deliveries since start.
func (r *receiver) await(want int, start time.Time) result {
	r.mu.Lock()
	defer r.mu.Unlock()
	for began := time.Now(); len(r.seen) < want && min(time.Since(began), time.Since(r.last)) < patience; {
		r.mu.Unlock()
		time.Sleep(20 * time.Millisecond)
		r.mu.Lock()
	}
	return result{
		deliveries: float64(len(r.seen)) / r.last.Sub(start).Abs().Seconds(), missing: want - len(r.seen), repeated: r.repeated,
		p50: percentile(r.delays, 50), p99: percentile(r.delays, 99),
	}
}
