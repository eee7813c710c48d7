package secrets

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// MaxValue is the maximum size of a value in bytes.
const MaxValue = 64 << 10

const (
	keySize    = 32
	sealIDSize = 16
	// The bindings are followed by the seal ID of the secret.
	keyBinding   = "weir/secret-key/"
	valueBinding = "weir/secret-value/"
)

// Needs lists the services for sealing and opening values.
var Needs = []op.Service{op.ServiceOf[keys.Service](), fingerprint.Service}

// CheckValue returns a fault if the member value has the wrong size.
func CheckValue(value string) *fault.Fault {
	switch {
	case value == "":
		return invalid("value", "must not be empty")
	case len(value) > MaxValue:
		const detail = "must not be larger than 64 KiB"
		return fault.New(fault.PayloadTooLarge, "value %s", detail).At(fault.Item{Pointer: "/value", Code: string(fault.PayloadTooLarge), Detail: detail})
	}
	return nil
}

// Sealed is a new value in a prepared member of a command.
type Sealed struct {
	SealID      string        `json:"seal_id" op:"required,max=64" doc:"the text that the ciphertext is bound to"`
	Ciphertext  string        `json:"ciphertext" op:"required,max=128KiB" doc:"the value, encrypted under the version key"`
	Key         keys.Envelope `json:"key" op:"required" doc:"the version key, encrypted under a data key of the owner"`
	Fingerprint op.Sealed     `json:"fingerprint,omitempty" doc:"the fingerprint of the value, encrypted"`
	// WithoutKMS depends on the members of the cluster, which apply does not know.
	WithoutKMS bool `json:"without_kms,omitempty" doc:"whether a member runs without a key management system"`
}

// Seal encrypts a new value for a secret in Prepare. If the secret does not exist, it returns nil and
// leaves the refusal to the handler.
func Seal(env op.Env, id urn.ID, value string) (*Sealed, error) {
	var s *Row
	if err := env.Look(func(v *op.View) { s, _ = Find(v, id) }); err != nil || s == nil {
		return nil, err
	}
	return s.seal(env, value)
}

func (s *Row) seal(env op.Env, value string) (*Sealed, error) {
	service, versionKey := op.Use[keys.Service](env), env.Random(keySize)
	aead, err := newAEAD(versionKey)
	if err != nil {
		return nil, err
	}
	ciphertext := aead.Seal(nil, make([]byte, aead.NonceSize()), []byte(value), []byte(valueBinding+s.SealID))
	sealed := &Sealed{SealID: s.SealID, Ciphertext: base64.RawStdEncoding.EncodeToString(ciphertext)}
	if sealed.Key, err = service.Wrap(env, s.keyOwner(), keyBinding+s.SealID, versionKey); err != nil {
		return nil, err
	}
	if sealed.Fingerprint, err = fingerprint.Seal(env, value); err != nil {
		return nil, err
	}
	return sealed, env.Glance(func(v *op.View) { sealed.WithoutKMS = len(keys.WithoutKMS(v, service.Members())) > 0 })
}

// newAEAD returns AES-256-GCM for a version key. Each key encrypts one value, so the nonce is zero.
func newAEAD(versionKey []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(versionKey)
	if err != nil {
		return nil, fmt.Errorf("secrets: use a version key: %w", err)
	}
	return cipher.NewGCM(block)
}

// Stored is the sealed value of a version in the result of a command; see op.Disclosure.
type Stored struct {
	SealID     string       `json:"seal_id" doc:"the text that the ciphertext is bound to"`
	Ciphertext string       `json:"ciphertext" doc:"the value, encrypted under the version key"`
	Key        keys.Wrapped `json:"key" doc:"the version key, encrypted under a data key"`
}

// Stored returns the sealed value of a version, or false if it is destroyed.
func (s *Row) Stored(v state.View, number uint64) (Stored, bool) {
	k, hasKey := versionKeys.Get(v, state.Key(key.SecretKey, s.ID, number))
	c, hasValue := values.Get(v, state.Key(key.SecretValue, s.ID, number))
	if !hasKey || !hasValue {
		return Stored{}, false
	}
	return Stored{SealID: s.SealID, Ciphertext: c.Ciphertext, Key: k.Wrapped}, true
}

// Open decrypts the value. The operation must have Needs.
func (s Stored) Open(env op.Env) (string, error) {
	versionKey, err := op.Use[keys.Service](env).Unwrap(env.Context(), s.Key, keyBinding+s.SealID)
	if err != nil {
		return "", err
	}
	aead, err := newAEAD(versionKey)
	if err != nil {
		return "", err
	}
	b, err := base64.RawStdEncoding.DecodeString(s.Ciphertext)
	if err == nil {
		b, err = aead.Open(b[:0], make([]byte, aead.NonceSize()), b, []byte(valueBinding+s.SealID))
	}
	if err != nil {
		return "", fmt.Errorf("secrets: decrypt a value: %w", err)
	}
	return string(b), nil
}

// value is the ciphertext of a version. It has no history, so no query about the past reaches it.
type value struct {
	SecretID   urn.ID `cbor:"1,keyasint"`
	Version    uint64 `cbor:"2,keyasint"`
	Ciphertext string `cbor:"3,keyasint"`
}

// versionKey is the key of a version. It has its own row, so that a transfer does not rewrite values.
type versionKey struct {
	SecretID urn.ID       `cbor:"1,keyasint"`
	Version  uint64       `cbor:"2,keyasint"`
	Wrapped  keys.Wrapped `cbor:"3,keyasint"`
}

var (
	values = state.NewTable(state.Spec[value]{
		Space: key.SecretValue,
		Key:   func(c *value) key.Key { return state.Key(key.SecretValue, c.SecretID, c.Version) },
	})
	versionKeys = state.NewTable(state.Spec[versionKey]{
		Space: key.SecretKey,
		Key:   func(k *versionKey) key.Key { return state.Key(key.SecretKey, k.SecretID, k.Version) },
	})
)

func (s *Row) putValue(tx *op.Tx, number uint64, stored Stored) {
	values.Insert(tx.Tx, &value{s.ID, number, stored.Ciphertext})
	versionKeys.Insert(tx.Tx, &versionKey{s.ID, number, stored.Key})
}

func (s *Row) deleteValue(tx *op.Tx, number uint64) {
	fingerprint.Delete(tx, s.ID, number)
	values.PutWithoutHistory(tx.Tx, state.Key(key.SecretValue, s.ID, number), nil)
	versionKeys.PutWithoutHistory(tx.Tx, state.Key(key.SecretKey, s.ID, number), nil)
}
