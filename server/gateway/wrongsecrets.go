package gateway

import (
	"context"
	"sync"
	"time"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/op"
)

const (
	// wrongSecretDelay is how long wrong secrets are collected for one log entry, so that
	// an attacker can't fill the log with them.
	wrongSecretDelay   = 50 * time.Millisecond
	wrongSecretTimeout = 5 * time.Second
	maxWrongSecrets    = 512
)

// wrongSecrets counts wrong passwords and other secrets in the replicated state. A call
// with one is answered once every node counts it.
type wrongSecrets struct {
	limiter *rateLimiter
	system  op.Runner
	sending sync.WaitGroup

	mu   sync.Mutex // guards open, and the counts of the batch that it points to
	open *wrongSecretBatch
}

// wrongSecretBatch has the wrong secrets of one log entry. err is set before done is
// closed.
type wrongSecretBatch struct {
	counts map[op.Digest]uint64
	done   chan struct{}
	err    error
}

// close waits for the batches that are being sent.
func (w *wrongSecrets) close() { w.sending.Wait() }

// count counts a wrong secret and returns the error for its caller: the fault of the
// wrong secret, or the reason why it could not be counted.
func (w *wrongSecrets) count(ctx context.Context, wrong *op.WrongSecret, address string) error {
	if g := guessOf(ctx); g != nil {
		g.counted = true
	}
	w.limiter.chargeWrongPasswords(address, 1)
	if len(wrong.Under) == 0 {
		return wrong.Fault
	}
	batch := w.add(wrong.Under)
	select {
	case <-batch.done:
		if batch.err != nil {
			return batch.err
		}
		return wrong.Fault
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (w *wrongSecrets) add(under []op.Digest) *wrongSecretBatch {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.open == nil || len(w.open.counts)+len(under) > maxWrongSecrets {
		batch := &wrongSecretBatch{counts: map[op.Digest]uint64{}, done: make(chan struct{})}
		w.open = batch
		w.sending.Add(1)
		time.AfterFunc(wrongSecretDelay, func() { w.send(batch) })
	}
	for _, digest := range under {
		w.open.counts[digest]++
	}
	return w.open
}

// send closes a batch and commits it.
func (w *wrongSecrets) send(batch *wrongSecretBatch) {
	defer w.sending.Done()
	defer close(batch.done)
	w.mu.Lock()
	if w.open == batch {
		w.open = nil
	}
	w.mu.Unlock()
	in := auth.MissInput{}
	for digest, n := range batch.counts {
		in.Misses = append(in.Misses, auth.Miss{Under: digest, Count: n})
	}
	ctx, cancel := context.WithTimeout(context.Background(), wrongSecretTimeout)
	defer cancel()
	_, batch.err = auth.CountMisses.Call(ctx, w.system, in)
}
