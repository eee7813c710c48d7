package solo

import (
	"crypto/sha256"
	"strconv"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/server/seal"
)

// Server is the server ID of a Store, as the only member of its cluster.
const Server = "solo.01890a5d"

// Keyring is the keyring of every Store, so that one can replay the log of another. It has a key for every epoch.
type Keyring struct{}

// Derive returns a key for a label.
func (Keyring) Derive(label string) ([]byte, error) {
	sum := sha256.Sum256([]byte(label))
	return sum[:], nil
}

// EpochKey implements seal.Keyring.
func (Keyring) EpochKey(number uint64) ([]byte, bool) {
	sum := sha256.Sum256([]byte("epoch " + strconv.FormatUint(number, 10)))
	return sum[:], true
}

// EpochKey returns the key that Keyring has for an epoch.
func EpochKey(number uint64) *seal.EpochKey {
	secret, _ := Keyring{}.EpochKey(number)
	return seal.NewEpochKey(number, secret)
}

// FirstEpoch activates the first epoch, as the leader does when a cluster reaches the feature level
// feature.EpochKeys.Level(). Stores that are founded at that level have it already.
func (s *Store) FirstEpoch() {
	s.tb.Helper()
	first := EpochKey(1)
	s.System(keys.Announce.Operation, keys.AnnounceInput{Epoch: first.Epoch})
	s.System(keys.Activate.Operation, keys.ActivateInput{Epoch: first.Epoch, Shared: first.NewDataKey(NewRandom(3), keys.SharedSlot())})
}
