// Package values stores the encrypted values of secrets, their keys, and the principals that have read
// them. None of these rows has a history, so no query about the past reaches them.
package values

import (
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Set contains the values of one secret, by the numbers of its versions.
type Set struct {
	secret urn.ID
	sealID string
	owner  keys.Owner
}

// NewSet returns the values of a secret. Their ciphertexts are bound to sealID, and new keys are wrapped for owner.
func NewSet(secret urn.ID, sealID string, owner keys.Owner) Set { return Set{secret, sealID, owner} }

// value is the ciphertext of a version.
type value struct {
	SecretID   urn.ID `cbor:"1,keyasint"`
	Version    uint64 `cbor:"2,keyasint"`
	Ciphertext string `cbor:"3,keyasint"`
}

// Key is the key of a version. It has its own row, so that a transfer does not rewrite values.
type Key struct {
	SecretID urn.ID       `cbor:"1,keyasint"`
	Version  uint64       `cbor:"2,keyasint"`
	Wrapped  keys.Wrapped `cbor:"3,keyasint"`
}

var (
	values      = state.TableOn(key.SecretValue, func(c *value) []any { return []any{c.SecretID, c.Version} })
	versionKeys = state.TableOn(key.SecretKey, func(k *Key) []any { return []any{k.SecretID, k.Version} })
)

// HoldKeys declares the version keys to rotations. sealID returns the text to which the keys of a secret are bound.
func HoldKeys(set *op.Set, sealID func(v state.View, secret urn.ID) string) *state.Table[Key] {
	return keys.Hold(set, versionKeys, func(k *Key) *keys.Wrapped { return &k.Wrapped },
		func(v state.View, k *Key) []string { return []string{keyBinding + sealID(v, k.SecretID)} })
}

// Get returns the sealed value of a version, or false if it is destroyed.
func (s Set) Get(v state.View, version uint64) (Stored, bool) {
	k, hasKey := versionKeys.Find(v, s.secret, version)
	c, hasValue := values.Find(v, s.secret, version)
	if !hasKey || !hasValue {
		return Stored{}, false
	}
	return Stored{SealID: s.sealID, Ciphertext: c.Ciphertext, Key: k.Wrapped}, true
}

// Add stores the result of Seal as a new version. It returns keys.Outdated if that is nil, or was sealed
// for another secret or owner.
func (s Set) Add(tx *op.Tx, version uint64, sealed *Sealed) error {
	if sealed == nil || sealed.SealID != s.sealID {
		return keys.Outdated()
	}
	wrapped, err := sealed.Key.Accept(tx, s.owner)
	if err != nil {
		return err
	}
	s.insert(tx, version, sealed.Ciphertext, wrapped)
	fingerprint.Put(tx, s.secret, version, sealed.Fingerprint)
	return nil
}

// Copy gives a new version the value of one that is not destroyed.
func (s Set) Copy(tx *op.Tx, from, to uint64) {
	stored, _ := s.Get(tx, from)
	s.insert(tx, to, stored.Ciphertext, stored.Key)
	fingerprint.Copy(tx, s.secret, from, to)
}

func (s Set) insert(tx *op.Tx, version uint64, ciphertext string, wrapped keys.Wrapped) {
	values.Insert(tx.Tx, &value{s.secret, version, ciphertext})
	versionKeys.Insert(tx.Tx, &Key{s.secret, version, wrapped})
}

// Delete deletes the value, the key and the fingerprint of a version.
func (s Set) Delete(tx *op.Tx, version uint64) {
	if k, ok := versionKeys.Find(tx, s.secret, version); ok {
		keys.Discard(tx, k.Wrapped)
	}
	values.PutWithoutHistory(tx.Tx, state.Key(key.SecretValue, s.secret, version), nil)
	versionKeys.PutWithoutHistory(tx.Tx, state.Key(key.SecretKey, s.secret, version), nil)
	fingerprint.Delete(tx, s.secret, version)
}
