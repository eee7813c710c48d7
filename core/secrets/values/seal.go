package values

import (
	"crypto/aes"
	"crypto/cipher"
	"encoding/base64"
	"fmt"

	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/fingerprint"
)

const (
	keySize = 32
	// The bindings are followed by the seal ID of the secret.
	keyBinding   = "weir/secret-key/"
	valueBinding = "weir/secret-value/"
)

// Needs lists the services for sealing and opening values.
var Needs = []op.Service{op.ServiceOf[keys.Service](), fingerprint.Service}

// Sealed is a new value in a prepared member of a command.
type Sealed struct {
	SealID      string        `json:"seal_id" op:"required,max=64" doc:"the text that the ciphertext is bound to"`
	Ciphertext  string        `json:"ciphertext" op:"required,max=128KiB" doc:"the value, encrypted under the version key"`
	Key         keys.Envelope `json:"key" op:"required" doc:"the version key, encrypted under a data key of the owner"`
	Fingerprint op.Sealed     `json:"fingerprint,omitempty" doc:"the fingerprint of the value, encrypted"`
	// WithoutKMS depends on the members of the cluster, which apply does not know.
	WithoutKMS bool `json:"without_kms,omitempty" doc:"whether a member runs without a key management system"`
}

// Seal encrypts a new value under a new key, in Prepare.
func (s Set) Seal(env op.Env, value string) (*Sealed, error) {
	service, versionKey := op.Use[keys.Service](env), env.Random(keySize)
	aead, err := newAEAD(versionKey)
	if err != nil {
		return nil, err
	}
	ciphertext := aead.Seal(nil, make([]byte, aead.NonceSize()), []byte(value), []byte(valueBinding+s.sealID))
	sealed := &Sealed{SealID: s.sealID, Ciphertext: base64.RawStdEncoding.EncodeToString(ciphertext)}
	if sealed.Key, err = service.Wrap(env, s.owner, keyBinding+s.sealID, versionKey); err != nil {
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
		return nil, fmt.Errorf("values: use a version key: %w", err)
	}
	return cipher.NewGCM(block)
}

// Stored is the sealed value of a version in the result of a command; see op.Disclosure.
type Stored struct {
	SealID     string       `json:"seal_id" doc:"the text that the ciphertext is bound to"`
	Ciphertext string       `json:"ciphertext" doc:"the value, encrypted under the version key"`
	Key        keys.Wrapped `json:"key" doc:"the version key, encrypted under a data key"`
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
		return "", fmt.Errorf("values: decrypt a value: %w", err)
	}
	return string(b), nil
}
