package keys

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/worker/runner"
)

// Rotator creates the first epoch and carries out requested rotations. Each step follows from the
// state, so the next leader continues at any point.
type Rotator struct {
	member *Member
	// awaited is the announced epoch that the rotator has been waiting for since the time.
	awaited keys.Epoch
	since   time.Time
}

// NewRotator returns the rotator of the node of a member.
func NewRotator(m *Member) *Rotator { return &Rotator{member: m} }

// Task returns the task of the leader.
func (r *Rotator) Task() runner.Task {
	return runner.Task{Name: "keys", Run: runner.OnChange(r.member.Store, pause, r.Step)}
}

const (
	// firstEpochWait is how long the first epoch waits for all members, before a majority is enough.
	// It destroys no key, and a new cluster is not ready without it.
	firstEpochWait = 2 * time.Second
	// membersEvery is the time between two checks whether an awaited member was removed.
	membersEvery = time.Second
)

// Step does what is due. It implements runner.Step.
func (r *Rotator) Step(ctx context.Context) (due time.Time, err error) {
	epochs, level := &keys.Epochs{}, uint64(0)
	err = r.member.Store.Look(func(v state.View) error {
		epochs = keys.Load(v)
		level = v.FeatureLevel()
		return nil
	})

	switch {
	case err != nil, !feature.EpochKeys.EnabledAt(level):
	case epochs.NeedsEpoch():
		due, err = r.distribute(ctx, epochs)
	case epochs.Remaining != 0:
		err = r.rewrap(ctx, epochs, level)
	case feature.DataKeyReplacement.EnabledAt(level):
		due, err = r.finishOrStart(ctx)
	}

	if fault.Is(err, fault.PreconditionFailed) {
		return r.member.Store.Now(), nil // a command of the previous leader came first
	}

	return due, err
}

// finishOrStart ends a rotation when the backup or the members are done, or starts one that is due.
func (r *Rotator) finishOrStart(ctx context.Context) (due time.Time, err error) {
	m := r.member
	var members []string
	var running, finish, start bool
	err = m.Store.Look(func(v state.View) error {
		if rotation := keys.RotationOf(v); rotation.Began != 0 || rotation.Rewrite {
			_, members = m.Cluster.Servers()
			running, finish = true, keys.MayFinish(v, members)
		} else if at, needed := keys.DueAt(v); needed {
			due = time.UnixMicro(int64(at))
			start = !m.Store.Now().Before(due)
		}
		return nil
	})
	switch {
	case finish:
		_, err = keys.Finish.Call(ctx, m.Store.System(), keys.FinishInput{Members: members})
	case running:
		due = m.Store.Now().Add(membersEvery)
	case start:
		if _, err = keys.Start.Call(ctx, m.Store.System(), op.Nothing{}); err == nil {
			m.Log.Info("started a rotation of the keyring")
		}
	}
	return due, err
}

// distribute announces an epoch if the leader does not have the key of the next one, and activates
// it when the members have stored the key.
func (r *Rotator) distribute(ctx context.Context, epochs *keys.Epochs) (due time.Time, err error) {
	m := r.member
	_ = m.Sync(ctx) // a new leader may still get the announced key; Member.Run reports failures
	ring, err := m.Keyring.Keyring()
	if err != nil {
		return due, err
	}
	next, held := seal.FindEpochKey(ring, epochs.Next)
	if !held {
		if next, err = r.announce(ctx, ring, epochs); err != nil {
			return due, err
		}
	}
	_, members := m.Cluster.Servers()
	now := m.Store.Now()
	if r.awaited != next.Epoch {
		r.awaited, r.since = next.Epoch, now
	}
	holders, err := runner.Read(m.Store, func(v state.View) int { return len(keys.Holders(v, members, next.Epoch)) })
	first, needed := epochs.Current.Number == 0, max(len(members), 1)
	if first && now.Sub(r.since) >= firstEpochWait {
		needed = len(members)/2 + 1
	}
	if err != nil || holders < needed {
		return now.Add(membersEvery), err
	}
	in := keys.ActivateInput{Epoch: next.Epoch}
	if first {
		in.Shared = next.NewDataKey(rand.Reader, keys.SharedSlot())
	}
	if current, ok := seal.FindEpochKey(ring, epochs.Current); ok && epochs.KeepsLinks {
		in.LinkKey = next.CarryLinkKey(rand.Reader, current.LinkKey(epochs.LinkKey))
	}
	if _, err = keys.Activate.Call(ctx, m.Store.System(), in); err == nil {
		m.Log.Info("activated an epoch of the keyring", "epoch", next.Number)
	}
	return due, err
}

// announce draws a key, and stores it once its number is reserved. After a restore, the keyring may
// have higher numbers than the state.
func (r *Rotator) announce(ctx context.Context, ring *keyring.Keyring, epochs *keys.Epochs) (*seal.EpochKey, error) {
	m, secret, last := r.member, keyring.NewKey(), epochs.Last
	number := slices.Max(append(ring.Epochs(), last)) + 1
	if epochs.Current.Number == 0 && m.FirstEpochKey != nil {
		secret = m.FirstEpochKey(number)
	}
	next := seal.NewEpochKey(number, secret)
	if _, err := keys.Announce.Call(ctx, m.Store.System(), keys.AnnounceInput{Epoch: next.Epoch, Last: last}); err != nil {
		return nil, err
	}
	if err := m.store(next.Number, secret); err != nil {
		return nil, err
	}
	return next, m.Sync(ctx)
}

// rewrap replaces the marked data keys of the previous epoch, and wraps the others with the current key.
func (r *Rotator) rewrap(ctx context.Context, epochs *keys.Epochs, level uint64) error {
	m := r.member
	ring, err := m.Keyring.Keyring()
	if err != nil {
		return err
	}

	from, hasOld := seal.FindEpochKey(ring, epochs.Previous)
	to, hasNew := seal.FindEpochKey(ring, epochs.Current)
	if !hasOld || !hasNew {
		return fmt.Errorf("keys: the keyring lacks the key of epoch %d or %d", epochs.Previous.Number, epochs.Current.Number)
	}

	if feature.DataKeyReplacement.EnabledAt(level) {
		if err := r.replace(ctx, ring, epochs); err != nil {
			return err
		}
	}

	for after := ""; ; { // without a position, each scan would pass the deleted index keys again
		batch, err := runner.Read(m.Store, func(v state.View) []*keys.DataKey { return keys.OfEpoch(v, from.Number, after) })
		if err != nil || len(batch) == 0 {
			return err
		}

		in := keys.RewrapInput{Epoch: to.Number, Keys: make([]keys.Rewrapped, len(batch))}
		for i, k := range batch {
			if in.Keys[i], err = to.Rewrap(rand.Reader, from, k); err != nil {
				return err
			}
		}

		if _, err := keys.Rewrap.Call(ctx, m.Store.System(), in); err != nil {
			return err
		}

		after = batch[len(batch)-1].ID
	}
}
