package state

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/weir-store/weir/core/feature"
)

// FirstFormat and Format are the lowest and the highest feature level that this binary supports. A
// new state starts at the lowest level, so that the previous release can still read it until the
// level is raised.
const (
	FirstFormat = 1
	Format      = 13
)

// ErrLevel is returned for a state whose feature level this binary does not support.
var ErrLevel = errors.New("state: unsupported feature level")

// Head describes the whole state at one revision: its position in the Raft log, and the ends of the
// digest and audit chains. Every log entry rewrites it in the same write as its rows, so the two
// are always consistent.
type Head struct {
	// Format is the feature level of the state.
	Format uint64 `cbor:"1,keyasint"`
	// Index and Term identify the last applied Raft entry.
	Index uint64 `cbor:"2,keyasint"`
	Term  uint64 `cbor:"3,keyasint"`
	// Revision is the revision of this head, and so the newest revision of the state.
	Revision uint64 `cbor:"4,keyasint"`
	// Time is the time of the last command. No timestamp in the state is later.
	Time Time `cbor:"5,keyasint"`
	// Ordinal counts the ids created in the millisecond IDMillis.
	Ordinal  uint16 `cbor:"6,keyasint"`
	IDMillis uint64 `cbor:"7,keyasint"`
	// Configuration is the encoded Raft configuration in force. ConfigurationIndex is the log index
	// that it came from.
	Configuration      []byte `cbor:"8,keyasint,omitempty"`
	ConfigurationIndex uint64 `cbor:"9,keyasint,omitempty"`
	// Sequence is the number of audit entries. Chain is the hash of the last one.
	Sequence uint64   `cbor:"10,keyasint,omitempty"`
	Chain    [32]byte `cbor:"11,keyasint"`
	// Peaks are the roots of the complete subtrees of the audit Merkle tree, largest first: one for
	// each bit set in Sequence.
	Peaks [][32]byte `cbor:"12,keyasint,omitempty"`
	// Digest covers the writes of all applied entries.
	Digest [32]byte `cbor:"13,keyasint"`
	// Leaves are the hashes of the audit entries after the last complete tile. They exist only in
	// memory, and are incomplete until the first tile after a start is complete.
	Leaves []byte `cbor:"-"`
}

// clone returns a copy that shares no memory with h that a transaction can change. A transaction
// appends to Leaves, but changes only bytes after the end of h.Leaves.
func (h *Head) clone() Head {
	c := *h
	c.Peaks = append([][32]byte(nil), h.Peaks...)
	return c
}

// lastID returns the first 8 bytes of the newest id: its time and ordinal.
func (h *Head) lastID() uint64 { return h.IDMillis<<16 | 0x7000 | uint64(h.Ordinal) }

// LoadHead returns the head of a view. For an empty state it has only the format set.
func LoadHead(v View) (Head, error) {
	b, memo, ok := v.get(headKey)
	if !ok {
		return Head{Format: FirstFormat}, nil
	}
	if memo != nil {
		if h, ok := memo.Load().(*Head); ok {
			return *h, nil
		}
	}
	h, err := DecodeHead(b)
	if err == nil && memo != nil {
		memo.Store(&h)
	}
	return h, err
}

// DecodeHead decodes a head. It returns ErrLevel if this binary does not support its feature level.
func DecodeHead(b []byte) (Head, error) {
	var h Head
	if err := Unmarshal(b, &h); err != nil {
		return Head{}, err
	}
	if h.Format < FirstFormat || h.Format > Format {
		return Head{}, fmt.Errorf("%w: the data have feature level %d, this binary supports %d to %d; install a release that supports it", ErrLevel, h.Format, FirstFormat, Format)
	}
	return h, nil
}

// AllowsCompactFrames reports whether a row is a head whose feature level allows compact frames. Every log entry writes the
// head, and a dump begins with it.
func AllowsCompactFrames(k, value []byte) bool {
	if !IsHead(k) {
		return false
	}
	h, err := DecodeHead(value)
	return err == nil && feature.CompactFrames.EnabledAt(h.Format)
}

// IsHead reports whether k is the key of the head row.
func IsHead(k []byte) bool { return bytes.Equal(k, headKey) }
