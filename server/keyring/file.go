package keyring

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
)

// File is a keyring as stored. In format 2 the keyring is encrypted under a random file key.
type File struct {
	Format      int    `json:"format"`
	ClusterID   string `json:"cluster_id"`
	Fingerprint string `json:"fingerprint"`
	Wrappers    []Copy `json:"wrappers"`
	// Recovery is the file key, encrypted with age for Recipient.
	Recovery  []byte `json:"recovery,omitempty"`
	Recipient string `json:"recovery_recipient,omitempty"`
	// Key is the file key of a file without wrappers.
	Key     []byte `json:"key,omitempty"`
	Payload []byte `json:"payload"`

	// plain is the keyring of a file without wrappers.
	plain *Keyring
}

// Copy is the file key, encrypted by a wrapper.
type Copy struct {
	Name    string `json:"name"`
	Wrapped []byte `json:"wrapped"`
	// KeyVersion identifies the key that encrypted it: v2 in Transit, the ARN of the key in AWS KMS. WrappedAt
	// is the time of that, if there is a version. Earlier releases ignore both, and omit them when they write.
	KeyVersion string    `json:"key_version,omitempty"`
	WrappedAt  time.Time `json:"wrapped_at,omitzero"`
}

func (c Copy) equal(other Copy) bool {
	return c.Name == other.Name && bytes.Equal(c.Wrapped, other.Wrapped) && c.KeyVersion == other.KeyVersion
}

var errPayload = errors.New("keyring: the file is damaged: its payload does not match its key, cluster id or fingerprint")

// ParseFile decodes a file of format 1 or 2. Errors reveal nothing about its content.
func ParseFile(encoded []byte) (*File, error) {
	encoded = bytes.TrimPrefix(encoded, []byte("\uFEFF"))
	f := &File{}
	if err := json.Unmarshal(encoded, f); err != nil {
		return nil, errSyntax
	}
	var err error
	switch {
	case f.Format == format1:
		f = &File{Format: format1}
		f.plain, err = Parse(encoded)
	case f.Format != format2 || len(f.Payload) == 0 || (len(f.Key) == 0) == (len(f.Wrappers) == 0) && !f.recoveryOnly():
		err = errFormat
	case len(f.Key) > 0:
		f.plain, err = f.open(f.Key)
	}
	if err != nil {
		return nil, err
	}
	return f, nil
}

// Wrapped reports whether a wrapper or the recovery identity is needed to open the file.
func (f *File) Wrapped() bool { return f.plain == nil }

// recoveryOnly reports whether only the recovery identity opens the file; see Store.Export.
func (f *File) recoveryOnly() bool {
	return len(f.Key) == 0 && len(f.Wrappers) == 0 && len(f.Recovery) > 0
}

// Plain returns the keyring of a file that is not wrapped; otherwise nil.
func (f *File) Plain() *Keyring { return f.plain }

// WrapperNames returns the names of the wrappers that have a copy of the file key.
func (f *File) WrapperNames() []string {
	var names []string
	for _, c := range f.Wrappers {
		names = append(names, c.Name)
	}
	return names
}

// open decrypts the payload with the file key.
func (f *File) open(key []byte) (*Keyring, error) {
	aead, err := newAEAD(key)
	if err != nil {
		return nil, errPayload
	}
	encoded, err := aead.Open(nil, nil, f.Payload, payloadContext(f.ClusterID))
	if err != nil {
		return nil, errPayload
	}
	ring, err := Parse(encoded)
	if err == nil && ring.Fingerprint() != f.Fingerprint {
		return nil, errPayload
	}
	return ring, err
}

// envelope is a file key with its encrypted copies. A file can be written with it while no wrapper answers.
type envelope struct {
	cluster   string
	key       []byte
	copies    []Copy
	recovery  []byte
	recipient string
}

// envelope returns the envelope of the file, given its key.
func (f *File) envelope(key []byte) envelope {
	return envelope{cluster: f.ClusterID, key: key, copies: f.Wrappers, recovery: f.Recovery, recipient: f.Recipient}
}

// copyOf returns the copy of the wrapper with this name. Its Wrapped is nil if there is none.
func (e envelope) copyOf(name string) Copy {
	if i := slices.IndexFunc(e.copies, func(c Copy) bool { return c.Name == name }); i >= 0 {
		return e.copies[i]
	}
	return Copy{}
}

// seal returns the file for a keyring. Without wrappers and epochs it has format 1.
func (e envelope) seal(ring *Keyring) ([]byte, error) {
	switch {
	case len(e.copies) > 0:
		return e.encode(ring, nil)
	case ring.format() == format1:
		return ring.Encode(), nil
	}
	return e.encode(ring, e.key)
}

// encode returns a file of format 2. With plainKey, anyone can open it.
func (e envelope) encode(ring *Keyring, plainKey []byte) ([]byte, error) {
	f := File{
		Format: format2, ClusterID: e.cluster, Fingerprint: ring.Fingerprint(), Wrappers: append([]Copy{}, e.copies...),
		Recovery: e.recovery, Recipient: e.recipient, Key: plainKey,
	}
	aead, err := newAEAD(e.key)
	if err != nil {
		return nil, err
	}
	f.Payload = aead.Seal(nil, nil, ring.Encode(), payloadContext(e.cluster))
	return marshal(f), nil
}

func payloadContext(cluster string) []byte {
	return fmt.Appendf(nil, "weir/keyring/%d/%s", format2, cluster)
}

// newAEAD returns AES-256-GCM with random nonces.
func newAEAD(key []byte) (cipher.AEAD, error) {
	if len(key) != KeySize {
		return nil, fmt.Errorf("keyring: a key must have %d bytes", KeySize)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}
