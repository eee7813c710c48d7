// Package seal has the cryptography of the key hierarchy: an epoch key wraps data keys, and a data
// key wraps the keys of secrets and encrypts sealed texts.
package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"io"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/keys"
)

const (
	keySize   = 32
	idSize    = 16
	nonceSize = 12
)

// Keyring has the epoch keys of a node.
type Keyring interface {
	EpochKey(number uint64) (key []byte, ok bool)
}

// EpochKey is the key of an epoch.
type EpochKey struct {
	keys.Epoch
	wrapping [keySize]byte
	links    [keySize]byte
}

// NewEpochKey returns the epoch key with a number and a secret.
func NewEpochKey(number uint64, secret []byte) *EpochKey {
	check := canon.HMAC(secret, []byte("weir/epoch-check"))
	return &EpochKey{
		Epoch:    keys.Epoch{Number: number, Check: hex.EncodeToString(check[:16])},
		wrapping: canon.HMAC(secret, []byte("weir/epoch-wrap")),
		links:    canon.HMAC(secret, []byte("weir/epoch-links")),
	}
}

// FindEpochKey returns the key of an epoch. It returns false if the keyring has no key or another one
// under that number.
func FindEpochKey(ring Keyring, e keys.Epoch) (*EpochKey, bool) {
	secret, ok := ring.EpochKey(e.Number)
	if !ok {
		return nil, false
	}
	k := NewEpochKey(e.Number, secret)
	return k, k.Epoch == e
}

// Missing returns the epochs whose keys a keyring does not have.
func Missing(ring Keyring, epochs []keys.Epoch) (missing []keys.Epoch) {
	for _, e := range epochs {
		if _, ok := FindEpochKey(ring, e); !ok {
			missing = append(missing, e)
		}
	}
	return missing
}

// NewDataKey draws a data key for a slot.
func (e *EpochKey) NewDataKey(random io.Reader, slot keys.Slot) *keys.DataKey {
	k := &keys.DataKey{ID: hex.EncodeToString(read(random, idSize)), Slot: slot, Epoch: e.Number}
	k.Wrapped = encrypt(random, gcm(e.wrapping[:]), bindingOf(k), read(random, keySize))
	return k
}

// Rewrap returns a data key of an earlier epoch under this key.
func (e *EpochKey) Rewrap(random io.Reader, from *EpochKey, k *keys.DataKey) (keys.Rewrapped, error) {
	secret, ok := from.unwrap(k)
	if !ok {
		return keys.Rewrapped{}, fmt.Errorf("seal: the key of epoch %d does not open data key %s", from.Number, k.ID)
	}
	return keys.Rewrapped{ID: k.ID, Wrapped: encrypt(random, gcm(e.wrapping[:]), bindingOf(k), secret)}, nil
}

func (e *EpochKey) unwrap(k *keys.DataKey) ([]byte, bool) {
	return decrypt(gcm(e.wrapping[:]), bindingOf(k), k.Wrapped)
}

// String hides the key.
func (e *EpochKey) String() string { return fmt.Sprintf("key of epoch %d", e.Number) }

// GoString hides the key.
func (e *EpochKey) GoString() string { return e.String() }

// bindingOf ties a wrapped data key to its row.
func bindingOf(k *keys.DataKey) string {
	return fmt.Sprintf("weir/data-key %s %q %q %d %s", k.ID, k.Slot.Owner.PrincipalID, k.Slot.Owner.OrgID, k.Slot.Month, k.Slot.Purpose)
}

// encrypt returns base64url of nonce ‖ AES-256-GCM.
func encrypt(random io.Reader, aead cipher.AEAD, binding string, plain []byte) string {
	nonce := read(random, nonceSize)
	return base64.RawURLEncoding.EncodeToString(aead.Seal(nonce, nonce, plain, []byte(binding)))
}

func decrypt(aead cipher.AEAD, binding, encoded string) ([]byte, bool) {
	b, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || len(b) < nonceSize {
		return nil, false
	}
	plain, err := aead.Open(b[nonceSize:nonceSize], b[:nonceSize], b[nonceSize:], []byte(binding))
	return plain, err == nil
}

// gcm panics if the key has the wrong length. All keys are drawn or derived in this package.
func gcm(key []byte) cipher.AEAD {
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(fmt.Errorf("seal: %w", err))
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		panic(fmt.Errorf("seal: %w", err))
	}
	return aead
}

// read panics without a source of randomness, because the node must not go on then.
func read(random io.Reader, n int) []byte {
	b := make([]byte, n)
	if _, err := io.ReadFull(random, b); err != nil {
		panic(fmt.Errorf("seal: read random bytes: %w", err))
	}
	return b
}
