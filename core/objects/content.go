package objects

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/hex"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/redaction"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// The values of Body.Alg.
const (
	algPlain  = "plain"
	algSealed = "aes-256-gcm"
)

// Sealed reports whether the content of the version is encrypted. Commands cannot read such content.
func (x *Version) Sealed() bool { return x.Body.Alg != algPlain }

// Content returns the content of the version, and the salt of its commitment. It returns false if the
// content is sealed and cannot be opened, because the key was destroyed or v has no Sealer.
func (x *Version) Content(v *op.View) (data op.JSON, salt [32]byte, ok bool) {
	if !x.Sealed() {
		return x.Body.Bytes, x.Body.Salt, true
	}
	k, ok := OpenContentKey(v, x.Body.KeyRef)
	if !ok {
		return nil, salt, false
	}
	return k.open(x.Body.Bytes)
}

// visibleContent returns the content that the caller may see, or nil if it cannot be opened, and the mask that was applied.
func (x *Version) visibleContent(v *op.View) (op.JSON, *redaction.Mask) {
	if !x.Sealed() {
		return v.Masked(x.ObjectID, x.Body.Bytes)
	}
	data, _, ok := x.Content(v)
	if ok && bytes.ContainsAny(data, "\r\n") { // streams and exports have one item per line
		canonical, f := canon.Canonical(data)
		data, ok = canonical, f == nil
	}
	if !ok {
		return nil, nil
	}
	return v.Masked(x.ObjectID, data)
}

// storedKey is a content key, sealed by the keyring. The table has no history, so deleting a row
// destroys the key.
type storedKey struct {
	Ref    string    `cbor:"1,keyasint"`
	Sealed op.Sealed `cbor:"2,keyasint"`
	// Wrapped replaces Sealed for the key of an upload, which is under a data key of its owner.
	Wrapped keys.Wrapped `cbor:"3,keyasint,omitempty"`
}

// Results that depend on a key are not cached, so no cache holds opened content.
var contentKeys = state.NewTable(state.Spec[storedKey]{
	Space: key.ContentKey,
	Key:   func(k *storedKey) key.Key { return state.Key(key.ContentKey, k.Ref) },
})

// PutContentKey stores a key. The text in sealed is 32 random bytes in hexadecimal.
func PutContentKey(tx *op.Tx, ref string, sealed op.Sealed) {
	discardKey(tx, ref)
	contentKeys.Put(tx.Tx, &storedKey{Ref: ref, Sealed: sealed})
}

// PutWrappedKey stores the key of an upload.
func PutWrappedKey(tx *op.Tx, ref string, wrapped keys.Wrapped) {
	discardKey(tx, ref)
	contentKeys.Put(tx.Tx, &storedKey{Ref: ref, Wrapped: wrapped})
}

// WrappedKey returns the key of an upload.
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
type ContentKey struct{ aead cipher.AEAD }

// The sizes of a key, and of the parts of sealed content.
const (
	keySize   = 32
	nonceSize = 12
	saltSize  = 32
)

// OpenContentKey returns a key. It returns false if the key does not exist now or cannot be decrypted.
func OpenContentKey(v *op.View, ref string) (*ContentKey, bool) {
	stored, ok := contentKeys.Get(v.Now, state.Key(key.ContentKey, ref))
	if !ok || v.Sealer == nil {
		return nil, false
	}
	text, ok := v.Sealer.Unseal(stored.Sealed)
	secret, err := hex.DecodeString(text)
	if !ok || err != nil || len(secret) != keySize {
		return nil, false
	}
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, false
	}
	aead, err := cipher.NewGCM(block)
	return &ContentKey{aead: aead}, err == nil
}

// Seal returns the nonce, followed by the ciphertext of salt and data. The nonce must be random.
func (k *ContentKey) Seal(nonce [12]byte, salt [32]byte, data []byte) []byte {
	b := make([]byte, 0, nonceSize+saltSize+len(data)+k.aead.Overhead())
	b = append(append(append(b, nonce[:]...), salt[:]...), data...)
	return k.aead.Seal(b[:nonceSize], nonce[:], b[nonceSize:], nil)
}

// open reverses Seal.
func (k *ContentKey) open(sealed []byte) (data op.JSON, salt [32]byte, ok bool) {
	if len(sealed) < nonceSize {
		return nil, salt, false
	}
	plain, err := k.aead.Open(nil, sealed[:nonceSize], sealed[nonceSize:], nil)
	if err != nil || len(plain) < saltSize {
		return nil, salt, false
	}
	return plain[saltSize:], [32]byte(plain), true
}
