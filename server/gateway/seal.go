package gateway

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/server/seal"
)

// A sealed text is the name of a key, a dot, and base64url of salt ‖ AES-256-GCM. The name is
// the ID of a data key, or permanentKey for texts from before the first epoch. Each text has a key of its own, derived from the salt. The
// ciphertext is bound to its purpose, so it can't be moved to another field.
const (
	permanentKey = "1"
	sealFor      = "weir/seal/1"
	// The keys of digests are derived from the permanent secret, so a rotation does not change them.
	exactFor = "weir/identifier-exact/1"
	loginFor = "weir/identifier-login/1"
	// identifierText and secretText are the purposes: identifiers and payloads, which some replies
	// show, and texts that no reply shows.
	identifierText = "identifier/text"
	secretText     = "secret/text"
)

// sealer encrypts texts with the keys of the cluster, so that only its nodes can read
// them. It implements op.Sealer.
type sealer struct {
	random io.Reader
	keys   Keys
	data   textKeys
}

// textKeys are the data keys of sealed texts; see seal.DataKeys.
type textKeys interface {
	SharedID() (string, error)
	TextKey(ctx context.Context, id string) ([]byte, error)
	WrapIn(v *op.View, owner keys.Owner, binding string, plain []byte) (keys.Envelope, error)
	Unwrap(ctx context.Context, wrapped keys.Wrapped, binding string) ([]byte, error)
}

// WrapIn implements keys.Wrapping.
func (s sealer) WrapIn(v *op.View, owner keys.Owner, binding string, plain []byte) (keys.Envelope, error) {
	return s.data.WrapIn(v, owner, binding, plain)
}

// Unwrap implements keys.Wrapping.
func (s sealer) Unwrap(ctx context.Context, wrapped keys.Wrapped, binding string) ([]byte, error) {
	return s.data.Unwrap(ctx, wrapped, binding)
}

func newSealer(random io.Reader, keys Keys, data textKeys) sealer {
	return sealer{random: random, keys: keys, data: data}
}

// key returns the key with a name. It waits for the log only if this node has not applied the entry
// of a data key yet, and the log limits that time.
func (s sealer) key(name string) ([]byte, error) {
	if name == permanentKey {
		return s.keys.Derive(sealFor)
	}
	return s.data.TextKey(context.Background(), name)
}

// Random implements op.Env. It panics without a source of randomness, because the node
// must not go on then.
func (s sealer) Random(n int) []byte {
	b := make([]byte, n)
	if _, err := io.ReadFull(s.random, b); err != nil {
		panic(fmt.Errorf("gateway: read random bytes: %w", err))
	}
	return b
}

// Identifier implements op.Sealer.
func (s sealer) Identifier(text string) (op.Identifier, error) {
	exact, err := keyed(s.keys, exactFor, text)
	if err != nil {
		return op.Identifier{}, err
	}
	login, err := s.Login(canon.NormalizeIdentifier(text))
	if err != nil {
		return op.Identifier{}, err
	}
	sealed, err := s.seal(identifierText, text)
	return op.Identifier{Exact: exact, Login: login, Sealed: sealed}, err
}

// Login implements op.Sealer.
func (s sealer) Login(form string) (op.Digest, error) { return keyed(s.keys, loginFor, form) }

// Seal implements op.Sealer.
func (s sealer) Seal(text string) (op.Sealed, error) { return s.seal(secretText, text) }

// SealShown implements op.Sealer.
func (s sealer) SealShown(text string) (op.Sealed, error) { return s.seal(identifierText, text) }

// Unseal implements op.Sealer.
func (s sealer) Unseal(sealed op.Sealed) (text string, ok bool) {
	if text, ok = s.open(secretText, sealed); !ok {
		text, ok = s.unseal(sealed)
	}
	return text, ok
}

// keyed returns a digest of a text under a key of the cluster.
func keyed(keys Keys, label, text string) (op.Digest, error) {
	k, err := keys.Derive(label)
	if err != nil {
		return op.Digest{}, fmt.Errorf("gateway: derive the key of a digest: %w", err)
	}
	h := hmac.New(sha256.New, k)
	h.Write([]byte(text))
	return op.Digest(h.Sum(nil)), nil
}

func (s sealer) seal(purpose, text string) (op.Sealed, error) {
	name, err := s.data.SharedID()
	if err != nil {
		return "", err
	}
	name = cmp.Or(name, permanentKey)
	k, err := s.key(name)
	if err != nil {
		return "", fmt.Errorf("gateway: get the sealing key: %w", err)
	}
	salt := s.Random(seal.SaltSize)
	aead, err := seal.SaltedCipher(string(k), salt)
	if err != nil {
		return "", err
	}
	sealed := aead.Seal(salt, make([]byte, aead.NonceSize()), []byte(text), binding(purpose, salt))
	return op.Sealed(name + "." + base64.RawURLEncoding.EncodeToString(sealed)), nil
}

func binding(purpose string, salt []byte) []byte {
	b := binary.BigEndian.AppendUint64(nil, uint64(len(purpose)))
	return append(append(b, purpose...), salt...)
}

// unseal decrypts an identifier; false if the node's keyring can't.
func (s sealer) unseal(sealed op.Sealed) (text string, ok bool) {
	return s.open(identifierText, sealed)
}

func (s sealer) open(purpose string, sealed op.Sealed) (text string, ok bool) {
	name, encoded, _ := strings.Cut(string(sealed), ".")
	b, err := base64.RawURLEncoding.DecodeString(encoded)
	if err != nil || len(b) < seal.SaltSize {
		return "", false
	}
	k, err := s.key(name)
	if err != nil {
		return "", false
	}
	aead, err := seal.SaltedCipher(string(k), b[:seal.SaltSize])
	if err != nil {
		return "", false
	}
	plain, err := aead.Open(nil, make([]byte, aead.NonceSize()), b[seal.SaltSize:], binding(purpose, b[:seal.SaltSize]))
	return string(plain), err == nil
}
