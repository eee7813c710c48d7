package values

import (
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// maxRewrapped is the number of version keys that a transfer wraps for the new owner. Older ones stay
// readable under the data key of the previous owner.
const maxRewrapped = 500

// RewrappedKey is a version key under a data key of a new owner.
type RewrappedKey struct {
	Version uint64        `json:"version" op:"required" doc:"number of the version"`
	Key     keys.Envelope `json:"key" op:"required" doc:"its key, encrypted"`
}

// NewestKeys returns the keys that a transfer replaces, newest first.
func (s Set) NewestKeys(v state.View) []*Key {
	return state.Take(versionKeys.Before(v, "", s.secret), maxRewrapped)
}

// Rewrap wraps the result of NewestKeys for the owner of the set, in Prepare.
func (s Set) Rewrap(env op.Env, stored []*Key) (rewrapped []RewrappedKey, err error) {
	service := op.Use[keys.Service](env)
	for _, k := range stored {
		plain, err := service.Unwrap(env.Context(), k.Wrapped, keyBinding+s.sealID)
		if err != nil {
			return nil, err
		}
		wrapped, err := service.Wrap(env, s.owner, keyBinding+s.sealID, plain)
		if err != nil {
			return nil, err
		}
		rewrapped = append(rewrapped, RewrappedKey{k.Version, wrapped})
	}
	return rewrapped, nil
}

// ReplaceKeys stores the result of Rewrap. It returns keys.Outdated if a version was added or destroyed since.
func (s Set) ReplaceKeys(tx *op.Tx, rewrapped []RewrappedKey) (err error) {
	stored := s.NewestKeys(tx)
	state.Charge(tx, len(stored)*2*state.RecordWork)
	if len(stored) != len(rewrapped) {
		return keys.Outdated()
	}
	for i, k := range stored {
		if k.Version != rewrapped[i].Version {
			return keys.Outdated()
		}
		keys.Discard(tx, k.Wrapped) // or the former form would outlast the destruction of the version
		if k.Wrapped, err = rewrapped[i].Key.Accept(tx, s.owner); err != nil {
			return err
		}
		versionKeys.PutWithoutHistory(tx.Tx, state.Key(key.SecretKey, s.secret, k.Version), k)
	}
	return nil
}
