package middleware

import (
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/internal/memory"
)

const (
	// WritePatience is the time that a client has to receive the next writePart bytes of a response. The whole response
	// has no time limit, and neither has the time between two writes.
	WritePatience = 30 * time.Second
	// BulkPatience replaces it for downloads, exports and backups.
	BulkPatience = time.Minute

	// A client that limits its rate can read megabytes at once and then pause, as curl does. So it has until its
	// average falls to burstRate bytes a second, but at most burstPatience.
	burstRate     = 8 << 10
	burstPatience = 2 * time.Minute

	writePart = 64 << 10
	// bufferedBytes is the size of a body that net/http buffers until the handler returns.
	bufferedBytes = 2 << 10
)

// pacedResponse gives each write a deadline, and counts the bytes that wait for the client in the lease of the request.
type pacedResponse struct {
	http.ResponseWriter
	lease   *memory.Lease
	written int

	mu       sync.Mutex // guards the fields below
	patience time.Duration
	writing  bool
	// paidUntil is the time that the client has earned by its earlier bytes. It does not count if strict is set.
	paidUntil time.Time
	strict    bool
}

// Write implements http.ResponseWriter.
func (p *pacedResponse) Write(b []byte) (written int, err error) {
	p.written += len(b)
	if p.written <= bufferedBytes {
		return p.ResponseWriter.Write(b)
	}

	p.lease.Respond(int64(cap(b)))
	defer p.lease.Respond(0)

	for part := range slices.Chunk(b, writePart) {
		p.beginWrite()
		n, err := p.ResponseWriter.Write(part)
		p.endWrite(n, err)

		written += n
		if err != nil {
			return written, err
		}
	}

	return written, nil
}

// FlushError is the method that http.ResponseController calls for Flush.
func (p *pacedResponse) FlushError() error {
	p.beginWrite()
	err := http.NewResponseController(p.ResponseWriter).Flush()
	p.endWrite(0, err)

	return err
}

// Unwrap lets http.ResponseController reach the connection.
func (p *pacedResponse) Unwrap() http.ResponseWriter { return p.ResponseWriter }

func (p *pacedResponse) beginWrite() {
	p.mu.Lock()
	p.writing = true
	p.renewDeadline()
	p.mu.Unlock()

	p.lease.AwaitClient(func() { p.setPatience(0, true) })
}

// endWrite leaves no deadline behind, which would reset an idle stream of HTTP/2.
func (p *pacedResponse) endWrite(written int, err error) {
	p.lease.ClientDone()

	p.mu.Lock()
	defer p.mu.Unlock()

	p.writing = false
	if err != nil {
		return
	}

	p.setDeadline(time.Time{})

	now := time.Now()
	earned := max(p.paidUntil.Sub(now), 0) + time.Duration(written)*time.Second/burstRate
	p.paidUntil = now.Add(min(earned, burstPatience))
}

// finish sets the deadline for the bytes that net/http writes after the handler. net/http removes it afterwards.
func (p *pacedResponse) finish() {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.renewDeadline()
}

// setPatience changes the time for each write, including a running one. Zero is final.
func (p *pacedResponse) setPatience(d time.Duration, strict bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.patience == 0 {
		return
	}

	p.patience = d
	p.strict = strict
	if p.writing {
		p.renewDeadline()
	}
}

func (p *pacedResponse) renewDeadline() {
	deadline := time.Now().Add(p.patience)
	if !p.strict && p.paidUntil.After(deadline) {
		deadline = p.paidUntil
	}

	p.setDeadline(deadline)
}

func (p *pacedResponse) setDeadline(t time.Time) {
	// Connections in tests have no deadlines, and the next write reports a closed one.
	_ = http.NewResponseController(p.ResponseWriter).SetWriteDeadline(t)
}
