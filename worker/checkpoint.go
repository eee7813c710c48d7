package worker

import (
	"context"
	"sync"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/worker/runner"
)

// Signer signs checkpoints of the audit trail on the leader.
type Signer struct {
	Store runner.Store
	// Seed returns the seed of a log's signing key from the keyring of the cluster.
	Seed func(origin string) ([32]byte, error)

	mu sync.Mutex // held by SignFresh; guards fresh
	// fresh is the time at which the last successful signing of SignFresh began.
	fresh time.Time
}

// signEvery is the shortest time between two checkpoints.
const signEvery = 10 * time.Second

// Task returns the task that signs a checkpoint after the trail has grown.
func (s *Signer) Task() runner.Task {
	step := func(ctx context.Context) (time.Time, error) { return time.Time{}, s.Sign(ctx) }
	return runner.Task{Name: "signer", Run: runner.OnChange(s.Store, signEvery, step), Position: audit.LastSigned}
}

// freshEvery is the shortest time between two checkpoints that the callers of one node request.
const freshEvery = 200 * time.Millisecond

// SignFresh is Sign for a caller. Concurrent calls share a checkpoint.
func (s *Signer) SignFresh(ctx context.Context) error {
	asked := time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.fresh.After(asked) {
		return nil
	}
	if !sleep.For(ctx, freshEvery-time.Since(s.fresh)) {
		return ctx.Err()
	}
	began := time.Now()
	err := s.Sign(ctx)
	if err == nil {
		s.fresh = began
	}
	return err
}

// Sign signs a checkpoint if one is due. It registers the public key first if necessary.
func (s *Signer) Sign(ctx context.Context) error {
	var due *chain.Checkpoint
	registered := false
	err := s.Store.Look(func(v state.View) error {
		due, _ = audit.DueCheckpoint(v)
		registered = audit.KeyRegistered(v)
		return nil
	})
	if err != nil || due == nil {
		return err
	}
	seed, err := s.Seed(due.Origin)
	if err != nil {
		return err
	}
	k, err := chain.NewKey(due.Origin, seed)
	if err != nil {
		return err
	}
	if !registered {
		if _, err := audit.RegisterKey.Call(ctx, s.Store.System(), audit.RegisterKeyInput{VerifierKey: k.VerifierKey()}); err != nil {
			return err
		}
	}
	note, err := k.Sign(due)
	if err != nil {
		return err
	}
	_, err = audit.CheckpointStore.Call(ctx, s.Store.System(), audit.CheckpointStoreInput{Note: string(note)})
	if fault.Is(err, fault.PreconditionFailed) {
		return nil // another leader has done it
	}
	return err
}
