package keys

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/worker/runner"
)

// replace closes the marked data keys of the previous epoch, moves the keys that they wrap, and deletes them.
// A key that is marked later waits for the next rotation.
func (r *Rotator) replace(ctx context.Context, ring *keyring.Keyring, epochs *keys.Epochs) error {
	m := r.member
	marked, err := runner.Read(m.Store, func(v state.View) (ids []string) {
		for k := range keys.MarkedOf(v, epochs.Previous.Number) {
			ids = append(ids, k.ID)
		}
		return ids
	})
	if err != nil || len(marked) == 0 {
		return err
	}
	call := func(in keys.ReplaceInput) error {
		in.Epoch = epochs.Current.Number
		_, err := keys.Replace.Call(ctx, m.Store.System(), in)
		return err
	}
	for ids := range slices.Chunk(marked, keys.RewrapBatch) {
		if err := call(keys.ReplaceInput{Close: ids}); err != nil {
			return err
		}
	}
	dataKeys := seal.New(seal.Config{Keyring: ring, Look: m.Store.Look, Random: rand.Reader, Confirm: func(ctx context.Context) error {
		return m.Store.Confirmed(ctx, func(*op.View) error { return nil })
	}})
	var unused []string
	for done := false; !done; {
		err := m.Store.Confirmed(ctx, func(v *op.View) (err error) {
			unused, done, err = move(ctx, v, epochs.Previous.Number, dataKeys, call)
			return err
		})
		if err != nil {
			return err
		}
	}
	if m.Files != nil { // a damaged table could have hidden rows from the scan
		if err := m.Files.Verify(ctx); err != nil {
			return err
		}
	}
	for ids := range slices.Chunk(unused, keys.RewrapBatch) {
		if err := call(keys.ReplaceInput{Delete: ids}); err != nil {
			return err
		}
	}
	m.Log.Info("replaced data keys", "count", len(unused))
	return nil
}

// move wraps all keys under the closed data keys of one state again. If that state has none, it returns the
// data keys and true. One state is necessary: between two, a command could copy a key into a row that was passed.
func move(ctx context.Context, v state.View, epoch uint64, dataKeys *seal.DataKeys, call func(keys.ReplaceInput) error) (unused []string, done bool, err error) {
	closed := map[string]*keys.DataKey{}
	for k := range keys.MarkedOf(v, epoch) {
		if k.Closed {
			closed[k.ID] = k
		}
	}
	var batch []keys.Held
	send := func() error {
		for len(batch) > 0 && ctx.Err() == nil {
			in := keys.ReplaceInput{Keys: make([]keys.Replacement, len(batch))}
			for i, h := range batch {
				id, _ := h.Wrapped.Split()
				to, err := dataKeys.Move(ctx, h.Wrapped, h.Bindings(), closed[id].Slot)
				if err != nil {
					return fmt.Errorf("keys: data key %s is kept, because the key in row %x cannot be moved: %w", id, []byte(h.Row), err)
				}
				in.Keys[i] = keys.Replacement{Row: hex.EncodeToString(h.Row), From: h.Wrapped, To: to}
			}
			if err := call(in); !keys.IsOutdated(err) { // a write has filled one of the slots first
				batch = batch[:0]
				return err
			}
		}
		return ctx.Err()
	}
	done = true
	for h := range keys.AllHeld(v) {
		if id, _ := h.Wrapped.Split(); closed[id] != nil {
			done, batch = false, append(batch, h)
		}
		if len(batch) == keys.RewrapBatch || ctx.Err() != nil {
			if err := send(); err != nil {
				return nil, false, err
			}
		}
	}
	return slices.Sorted(maps.Keys(closed)), done, send()
}
