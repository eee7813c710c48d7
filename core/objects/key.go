package objects

import (
	"cmp"
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/hex"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// KeyBinding is the binding under which a data key wraps a content key.
const KeyBinding = "weir/content"

// storedKey is a content key, sealed by the keyring. The table has no history, so deleting a row
// destroys the key.
type storedKey struct {
	Ref    string    `cbor:"1,keyasint"`
	Sealed op.Sealed `cbor:"2,keyasint"`
	// Wrapped replaces Sealed for a key under a data key of its owner. Only a cluster that does not seal content has others, for imports.
	Wrapped keys.Wrapped `cbor:"3,keyasint,omitempty"`
	// OriginalID is set for the key of a draft, which no longer opens once that object is purged.
	OriginalID urn.ID `cbor:"4,keyasint,omitempty"`
}

// A cached result ends with the row of its key. Content under the shared key of a connector is never cached.
var contentKeys = state.NewTable(state.Spec[storedKey]{
	Space:     key.ContentKey,
	Key:       func(k *storedKey) key.Key { return state.Key(key.ContentKey, k.Ref) },
	Cacheable: func(k *storedKey) bool { return strings.HasPrefix(k.Ref, urn.PrefixObject+"_") },
})

// PutContentKey stores a key. The text in sealed is 32 random bytes in hexadecimal.
func PutContentKey(tx *op.Tx, ref string, sealed op.Sealed) {
	discardKey(tx, ref)
	contentKeys.Put(tx.Tx, &storedKey{Ref: ref, Sealed: sealed})
}

// PutWrappedKey stores the key of an upload or of imports.
func PutWrappedKey(tx *op.Tx, ref string, wrapped keys.Wrapped) {
	discardKey(tx, ref)
	contentKeys.Put(tx.Tx, &storedKey{Ref: ref, Wrapped: wrapped})
}

// WrappedKey returns the key of an object or of an upload.
func WrappedKey(v state.View, ref string) (keys.Wrapped, bool) {
	if stored, ok := contentKeys.Get(v, state.Key(key.ContentKey, ref)); ok {
		return stored.Wrapped, true
	}
	return "", false
}

// DestroyContentKey deletes a key, which makes all content that was sealed with it unreadable.
func DestroyContentKey(tx *op.Tx, ref string) {
	discardKey(tx, ref)
	contentKeys.Delete(tx.Tx, state.Key(key.ContentKey, ref))
}

// ContentKey encrypts the content of versions with AES-256-GCM.
type ContentKey struct {
	secret []byte
	aead   cipher.AEAD
}

// The sizes of a key, and of the parts of sealed content.
const (
	keySize    = 32
	nonceSize  = 12
	saltSize   = 32
	digestSize = 16
)

// forReason is the additional data of a sealed reason. Data have none.
var forReason = []byte("reason")

func newContentKey(secret []byte) (*ContentKey, error) {
	if len(secret) != keySize {
		return nil, keys.Lost()
	}
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	return &ContentKey{secret: secret, aead: aead}, err
}

// OpenContentKey returns a key. It returns false if the key does not exist now or cannot be decrypted.
func OpenContentKey(v *op.View, ref string) (*ContentKey, bool) {
	k, err := openKey(v, ref)
	return k, err == nil
}

// ContentKeyLost reports whether no later attempt will open a key either.
func ContentKeyLost(v *op.View, ref string) (bool, error) {
	_, err := openKey(v, ref)
	if err != nil && (keys.IsLost(err) || fault.Is(err, fault.Erased)) {
		return true, nil
	}
	return false, err
}

// openKey is OpenContentKey with the reason for a failure.
func openKey(v *op.View, ref string) (*ContentKey, error) {
	stored, ok := contentKeys.Get(v.Now, state.Key(key.ContentKey, ref))
	switch {
	case !ok:
		return nil, cmp.Or(CheckErased(v.Now, urn.ID(ref)), error(fault.New(fault.Erased, "%s", erased)))
	case stored.OriginalID != "" && CheckErased(v.Now, stored.OriginalID) != nil:
		return nil, CheckErased(v.Now, stored.OriginalID)
	case stored.Wrapped != "":
		return unwrapKey(v, stored.Wrapped)
	case v.Sealer == nil:
		return nil, errNoKeyring
	}
	text, _ := v.Sealer.Unseal(stored.Sealed)
	secret, _ := hex.DecodeString(text) // too short after either failure
	return newContentKey(secret)
}

func unwrapKey(v *op.View, wrapped keys.Wrapped) (*ContentKey, error) {
	keyring, ok := v.Sealer.(keys.Wrapping)
	if !ok {
		return nil, errNoKeyring
	}
	secret, err := keyring.Unwrap(cmp.Or(v.Context, context.Background()), wrapped, KeyBinding)
	if err != nil {
		return nil, err
	}
	return newContentKey(secret)
}

// Seal returns the nonce, followed by the ciphertext of salt and data. The nonce must be random.
func (k *ContentKey) Seal(nonce [12]byte, salt [32]byte, data []byte) []byte {
	b := make([]byte, 0, nonceSize+saltSize+len(data)+k.aead.Overhead())
	b = append(append(append(b, nonce[:]...), salt[:]...), data...)
	return k.aead.Seal(b[:nonceSize], nonce[:], b[nonceSize:], nil)
}

// SealRandomly is Seal with a nonce from the keyring of a view, which has opened or wrapped the key.
func (k *ContentKey) SealRandomly(v *op.View, salt [32]byte, data []byte) []byte {
	return k.Seal([nonceSize]byte(v.Sealer.(keys.Wrapping).Random(nonceSize)), salt, data)
}

// open decrypts a nonce and the ciphertext after it.
func (k *ContentKey) open(sealed, purpose []byte) (plain []byte, ok bool) {
	return k.openInto(nil, sealed, purpose)
}

// openInto is open, and appends to a buffer.
func (k *ContentKey) openInto(buffer, sealed, purpose []byte) (plain []byte, ok bool) {
	if len(sealed) < nonceSize {
		return nil, false
	}
	plain, err := k.aead.Open(buffer, sealed[:nonceSize], sealed[nonceSize:], purpose)
	return plain, err == nil
}

// Digest returns a digest such as Body.Digest, under a key that is derived from this one.
func (k *ContentKey) Digest(data []byte) []byte {
	derived := canon.HMAC(k.secret, []byte("weir/content-digest"))
	sum := canon.HMAC(derived[:], data)
	return sum[:digestSize]
}
