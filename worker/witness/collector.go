package witness

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/runner"
)

// The pause after a failure doubles from the first to the longest.
const (
	firstPause   = time.Second
	longestPause = time.Minute
)

// Collector collects cosignatures. It runs on the leader.
type Collector struct {
	Store runner.Store
	// Outbound configures the HTTP clients.
	Outbound outbound.Config
	Log      *slog.Logger

	caller *caller
	known  map[urn.ID]*witnessState
	// Collected and Failed count calls of witnesses, for metrics.
	Collected, Failed atomic.Uint64
}

// witnessState is the state of the communication with a witness.
type witnessState struct {
	// key is the key of the witness when the rest was recorded.
	key string
	// seen is the size that the witness is assumed to have seen last.
	seen  uint64
	pause time.Duration
	until time.Time
}

// Task returns the task that collects cosignatures of each new checkpoint.
func (c *Collector) Task() runner.Task {
	return runner.Task{Name: "witnesses", Run: runner.OnChange(c.Store, firstPause, c.Collect), Outward: true}
}

// Collect calls each witness that has not cosigned the newest checkpoint, unless it failed
// recently, and returns the time of the next retry. Errors come from the store.
func (c *Collector) Collect(ctx context.Context) (due time.Time, err error) {
	var size uint64
	var note []byte
	var missing []*witness.Witness
	err = c.Store.Look(func(v state.View) error {
		size, note, missing = audit.Uncosigned(v)
		return nil
	})
	for _, w := range missing {
		s := c.witnessState(w)
		if !c.Store.Now().Before(s.until) && c.attempt(ctx, w, s, size, note) {
			continue
		}
		if due.IsZero() || s.until.Before(due) {
			due = s.until
		}
	}
	return due, err
}

// attempt reports whether a witness has cosigned. Otherwise it sets the time of the next attempt.
func (c *Collector) attempt(ctx context.Context, w *witness.Witness, s *witnessState, size uint64, note []byte) bool {
	err := c.cosign(ctx, w, s, size, note)
	switch {
	case err == nil:
		s.pause, s.seen = 0, size
		c.Collected.Add(1)
	case ctx.Err() != nil, fault.Is(err, fault.CircuitOpen): // the witness has not failed
		s.until = c.Store.Now()
	default:
		s.pause = min(max(2*s.pause, firstPause), longestPause)
		s.until = c.Store.Now().Add(s.pause)
		c.Failed.Add(1)
		c.Log.Warn("witness did not cosign", "witness", w.Name, "size", size, "again_in", s.pause, "error", err)
		runner.Report(ctx, fmt.Errorf("witness %s did not cosign; see the log of the node", w.Name))
	}
	return err == nil
}

func (c *Collector) witnessState(w *witness.Witness) *witnessState {
	if c.caller == nil {
		c.caller, c.known = newCaller(c.Outbound), map[urn.ID]*witnessState{}
	}
	s, ok := c.known[w.Name]
	if !ok || s.key != w.VerifierKey+w.URL {
		s = &witnessState{key: w.VerifierKey + w.URL}
		c.known[w.Name] = s
	}
	return s
}

// cosign asks a witness to cosign a checkpoint, and records its cosignature. If the witness has
// seen a different size than assumed, it tries once more.
func (c *Collector) cosign(ctx context.Context, w *witness.Witness, s *witnessState, size uint64, note []byte) error {
	lines, err := c.addCheckpoint(ctx, w, s.seen, size, note)
	if other, ok := errors.AsType[*sizeError](err); ok {
		if other.size > size {
			return &aheadError{seen: other.size, size: size}
		}
		s.seen = other.size
		lines, err = c.addCheckpoint(ctx, w, s.seen, size, note)
	}
	if err != nil {
		return err
	}
	verifier, err := chain.ParseWitness(w.VerifierKey)
	if err != nil {
		return err
	}
	// Lines with other keys are not stored in the log.
	signed, err := verifier.Cosigned(note, lines)
	if err != nil {
		return err
	}
	_, err = audit.Cosign.Call(ctx, c.Store.System(), audit.CosignInput{Size: size, Witness: w.Name, Lines: signed.Line})
	if fault.Is(err, fault.NotFound) {
		return nil // the witness was removed in the meantime
	}
	return err
}

// aheadError is the error for a witness that has cosigned more entries than the log contains.
type aheadError struct{ seen, size uint64 }

func (a *aheadError) Error() string {
	return "witness: it has cosigned more entries than this log contains: the log was rolled back, or this node is behind"
}

func (c *Collector) addCheckpoint(ctx context.Context, w *witness.Witness, old, size uint64, note []byte) (string, error) {
	r := &request{url: w.URL, internal: w.Internal, Submission: chain.Submission{Old: old, Note: note}}
	if err := c.Store.Leading(ctx, func(v *op.View) error {
		r.Hashes = audit.ConsistencyHashes(v, old, size)
		return nil
	}); err != nil {
		return "", err
	}
	return c.caller.addCheckpoint(ctx, r)
}
