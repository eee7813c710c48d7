// Package keyring has the secrets that all nodes of a cluster share and that never enter the log: a
// permanent part, from which the keys for cursors and checkpoints are derived, and the epoch keys.
// Each node stores them in a file, which wrappers may encrypt; joining nodes fetch them from a member.
package keyring

import (
	"bytes"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
)

// KeySize is the length of all secrets and keys in bytes.
const KeySize = 32

// Releases before feature level 10 read only format 1, which has neither epochs nor wrappers.
const (
	format1 = 1
	format2 = 2
)

var (
	errSyntax = errors.New("keyring: not a keyring")
	errFormat = errors.New("keyring: not a format that this version supports")
	errSum    = errors.New("keyring: does not match its checksum")
)

// Keyring has the secrets of one cluster. It is immutable, and does not print them.
type Keyring struct {
	secret, seed []byte
	epochs       map[uint64][]byte
}

// content is a keyring without encryption. Without epochs it is a file of format 1.
type content struct {
	Format  int               `json:"format"`
	Secret  []byte            `json:"secret"`
	LogSeed []byte            `json:"log_seed"`
	Epochs  map[uint64][]byte `json:"epochs,omitempty"`
	// Sum is the CRC-32C of the secrets, in hexadecimal. Earlier versions wrote none.
	Sum string `json:"sum,omitempty"`
}

// NewKey returns a random key.
func NewKey() []byte {
	key := make([]byte, KeySize)
	_, _ = rand.Read(key) // never fails: see crypto/rand
	return key
}

// Generate returns a new keyring without epochs.
func Generate() *Keyring { return &Keyring{secret: NewKey(), seed: NewKey()} }

// Parse decodes the result of Encode. Errors reveal nothing about the content.
func Parse(encoded []byte) (*Keyring, error) {
	var c content
	if err := json.Unmarshal(encoded, &c); err != nil {
		return nil, errSyntax
	}
	k := &Keyring{secret: c.Secret, seed: c.LogSeed, epochs: c.Epochs}
	if c.Format != k.format() || len(c.Secret) != KeySize || len(c.LogSeed) != KeySize {
		return nil, errFormat
	}
	for epoch, key := range c.Epochs {
		if epoch == 0 || len(key) != KeySize {
			return nil, errFormat
		}
	}
	if (c.Sum != "" || c.Format != format1) && c.Sum != k.sum() {
		return nil, errSum
	}
	return k, nil
}

// Encode returns the keyring without encryption, for other members. Without epochs it has format 1.
func (k *Keyring) Encode() []byte {
	return marshal(content{Format: k.format(), Secret: k.secret, LogSeed: k.seed, Epochs: k.epochs, Sum: k.sum()})
}

func marshal[T content | File](v T) []byte {
	encoded, _ := json.Marshal(v) // strings, numbers and bytes always encode
	return append(encoded, '\n')
}

func (k *Keyring) format() int {
	if len(k.epochs) == 0 {
		return format1
	}
	return format2
}

// material returns all secrets in a fixed order.
func (k *Keyring) material() []byte {
	b := slices.Concat(k.secret, k.seed)
	for _, epoch := range k.Epochs() {
		b = append(binary.BigEndian.AppendUint64(b, epoch), k.epochs[epoch]...)
	}
	return b
}

func (k *Keyring) sum() string {
	return fmt.Sprintf("%08x", crc32.Checksum(k.material(), crc32.MakeTable(crc32.Castagnoli)))
}

// Epochs returns the numbers of the epoch keys in ascending order.
func (k *Keyring) Epochs() []uint64 { return slices.Sorted(maps.Keys(k.epochs)) }

// EpochKey returns the key of an epoch, and whether the keyring has it.
func (k *Keyring) EpochKey(epoch uint64) ([]byte, bool) {
	key, ok := k.epochs[epoch]
	return bytes.Clone(key), ok
}

// WithEpoch returns a keyring in which an epoch has the key. It replaces another key of that epoch.
func (k *Keyring) WithEpoch(epoch uint64, key []byte) (*Keyring, error) {
	if epoch == 0 || len(key) != KeySize {
		return nil, fmt.Errorf("keyring: an epoch needs a number from 1 and a key of %d bytes", KeySize)
	}
	epochs := map[uint64][]byte{}
	maps.Copy(epochs, k.epochs)
	epochs[epoch] = bytes.Clone(key)
	return &Keyring{secret: k.secret, seed: k.seed, epochs: epochs}, nil
}

// WithoutEpoch returns a keyring without the key of an epoch.
func (k *Keyring) WithoutEpoch(epoch uint64) *Keyring {
	epochs := maps.Clone(k.epochs)
	delete(epochs, epoch)
	return &Keyring{secret: k.secret, seed: k.seed, epochs: epochs}
}

// DerivedEpochKey returns a key for an epoch that follows from the permanent part; see Store.FirstEpochKey.
func (k *Keyring) DerivedEpochKey(epoch uint64) []byte {
	key, _ := k.Derive(fmt.Sprintf("weir/epoch/%d", epoch)) // HKDF fails only for other lengths
	return key
}

// ID identifies the permanent part, and reveals nothing about it. The manifests of backups contain it.
func (k *Keyring) ID() string { return hex.EncodeToString(k.identity()[:16]) }

func (k *Keyring) identity() []byte {
	key, _ := k.Derive("weir/keyring-fingerprint") // HKDF fails only for other lengths
	return key
}

// Fingerprint identifies the permanent part together with the epoch keys. Without epochs it equals ID.
func (k *Keyring) Fingerprint() string {
	if len(k.epochs) == 0 {
		return k.ID()
	}
	mac := hmac.New(sha256.New, k.identity())
	mac.Write(k.material())
	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// Derive returns the key for a purpose: 32 bytes of HKDF-SHA256 of the permanent secret with the label.
func (k *Keyring) Derive(label string) ([]byte, error) {
	derived, err := hkdf.Key(sha256.New, k.secret, nil, label, KeySize)
	if err != nil {
		return nil, fmt.Errorf("keyring: derive %s: %w", label, err)
	}
	return derived, nil
}

// LogSeed returns the seed of the key that signs checkpoints of the audit trail. Each origin
// has its own, so that a restored incarnation signs with another key.
func (k *Keyring) LogSeed(origin string) ([32]byte, error) {
	seed, err := hkdf.Key(sha256.New, k.seed, nil, "weir/log-key/"+origin, KeySize)
	if err != nil {
		return [32]byte{}, fmt.Errorf("keyring: derive the log key: %w", err)
	}
	return [32]byte(seed), nil
}

// String hides the secrets.
func (k *Keyring) String() string { return "keyring" }

// GoString hides the secrets.
func (k *Keyring) GoString() string { return k.String() }
