package server

import (
	"errors"
	"sync"

	"github.com/weir-store/weir/server/keyring"
)

// clusterKeys derives keys from the keyring of the cluster. It implements gateway.Keys.
type clusterKeys struct {
	configured []byte
	received   func() []byte

	mu   sync.Mutex // guards ring
	ring *keyring.Keyring
}

// newClusterKeys returns the keys of a configured keyring, or if that is nil, of the one
// that the node receives from its cluster.
func newClusterKeys(configured []byte, received func() []byte) *clusterKeys {
	return &clusterKeys{configured: configured, received: received}
}

// Derive implements gateway.Keys.
func (k *clusterKeys) Derive(label string) ([]byte, error) {
	ring, err := k.keyring()
	if err != nil {
		return nil, err
	}
	return ring.Derive(label)
}

// Seed implements witness.Seeds.
func (k *clusterKeys) Seed(label string) ([32]byte, error) {
	ring, err := k.keyring()
	if err != nil {
		return [32]byte{}, err
	}
	return ring.LogSeed(label)
}

// check returns an error if the node has no valid keyring.
func (k *clusterKeys) check() error {
	_, err := k.keyring()
	return err
}

func (k *clusterKeys) keyring() (*keyring.Keyring, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.ring != nil {
		return k.ring, nil
	}
	encoded := k.configured
	if encoded == nil {
		encoded = k.received()
	}
	if encoded == nil {
		return nil, errors.New("the node has not received the keyring yet")
	}
	var err error
	k.ring, err = keyring.Parse(encoded)
	return k.ring, err
}
