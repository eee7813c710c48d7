package offline

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/seal"
	"github.com/weir-store/weir/storage/backup"
)

var (
	// ErrKeyring is the error for a keyring of another cluster than that in the backup.
	ErrKeyring = errors.New("the keyring does not belong to the cluster in the backup")
	// ErrEpochKeys is the error for a keyring that lacks an epoch key of a state.
	ErrEpochKeys = errors.New("the keyring cannot open the secrets and other sealed content")
	// ErrContentLost is the error for a restore of a sealed store without its keys, unless the operator accepts it.
	ErrContentLost = errors.New("the store is sealed: without its keys, the restore loses the content of all objects, files and secrets")
)

// MatchKeyrings compares the permanent part of keyrings with the fingerprint in a manifest.
func MatchKeyrings(m *backup.Manifest, copies []*keyring.Unlocked) error {
	for _, c := range copies {
		if given := c.Keyring.ID(); given != m.Keyring {
			return fmt.Errorf("%w: its fingerprint is %s, but the cluster has %s", ErrKeyring, given, m.Keyring)
		}
	}
	return nil
}

// CompleteKeyring returns the first keyring with the keys of all epochs that a state uses. If no copy has
// one of them, it returns ErrEpochKeys.
func CompleteKeyring(v state.View, copies []*keyring.Unlocked) (ring *keyring.Keyring, err error) {
	ring = copies[0].Keyring
	for _, epoch := range keys.Load(v).Used() {
		candidates := [][]byte{ring.DerivedEpochKey(epoch.Number)}
		for _, c := range copies {
			if key, ok := c.Keyring.EpochKey(epoch.Number); ok {
				candidates = append(candidates, key)
			}
		}
		i := slices.IndexFunc(candidates, func(key []byte) bool { return seal.NewEpochKey(epoch.Number, key).Epoch == epoch })
		if i < 0 {
			return nil, fmt.Errorf("%w: it lacks the key of epoch %d", ErrEpochKeys, epoch.Number)
		}
		if ring, err = ring.WithEpoch(epoch.Number, candidates[i]); err != nil {
			return nil, err
		}
	}
	return ring, nil
}

// CompleteKeyring is the function of this name for the restored state.
func (u *Unpacked) CompleteKeyring(copies []*keyring.Unlocked) (_ *keyring.Keyring, err error) {
	defer state.Guard(&err)
	snapshot, err := u.engine.Snapshot(u.engine.Published())
	if err != nil {
		return nil, fmt.Errorf("open the restored state: %w", err)
	}
	defer snapshot.Close()
	return CompleteKeyring(state.NewView(snapshot, nil), copies)
}

// chooseKeyring returns the keyring for the restored node. It calls the wrappers before anything is written.
func (r *Restoration) chooseKeyring(ctx context.Context, clusterID string) (*keyring.Unlocked, error) {
	m, ring := r.Chain.Last(), keyring.Unlocked{Keyring: keyring.Generate()}
	if err := MatchKeyrings(m, r.Keyrings); err != nil {
		return nil, err
	}
	if len(r.Keyrings) > 0 {
		ring = *r.Keyrings[0]
	} else if m.Sealed() && !r.LoseContent {
		return nil, ErrContentLost
	}
	if ring.Wrapped() && (!r.AsCopy || len(r.Wrappers) == 0) { // wrappers bind the file to the ID of the cluster
		return &ring, nil
	}
	err := ring.Protect(ctx, clusterID, keyring.Protection{Wrappers: r.Wrappers})
	return &ring, err
}

// restoreEpochs adds the epoch keys of the restored state to its keyring. If one is lost and the
// operator accepts that, the state gives up its data keys.
func (r *Restoration) restoreEpochs(u *Unpacked, log op.Runner, ring *keyring.Unlocked, out *Restored) error {
	complete, err := u.CompleteKeyring(append([]*keyring.Unlocked{ring}, r.Keyrings...))
	switch {
	case err == nil:
		ring.Keyring = complete
	case errors.Is(err, ErrEpochKeys) && (r.WithoutEpochKeys || len(r.Keyrings) == 0):
		if u.Manifest.Sealed() {
			out.Warnings = append(out.Warnings, ErrContentLost.Error())
			if !r.LoseContent {
				return ErrContentLost
			}
		}
		_, err = keys.Abandon.Call(context.Background(), log, op.Nothing{})
	}
	return err
}
