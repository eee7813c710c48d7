package chain

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"strconv"
)

// The reasons why a trail is invalid.
const (
	// Missing: an entry is missing or out of order.
	Missing = "missing"
	// Malformed: a line or row is not an entry.
	Malformed = "malformed"
	// Changed: the hash of an entry differs from the one in the next entry or in the head.
	Changed = "hash"
	// Link: an entry contains the wrong hash of the previous entry.
	Link = "link"
	// Tree: an entry differs from the one in the tree.
	Tree = "tree"
	// Signed: the entries up to this one do not have the signed root.
	Signed = "checkpoint"
	// Signature: a checkpoint does not have a valid signature of the log's key.
	Signature = "signature"
	// Body: the body of an entry does not match its digest.
	Body = "body"
	// Before, After: the state of the target does not match the digest in the entry.
	Before = "before state"
	After  = "after state"
	// Cosigned: a stored cosignature is not a valid signature of the witness.
	Cosigned = "cosignature"
	// Unfinished: the export is incomplete.
	Unfinished = "unfinished"
	// Format: the file is not an export, or another program saved it in a format in which
	// its entries cannot be verified.
	Format = "format"
)

// Break is the first place where a trail is invalid.
type Break struct {
	// Sequence is the entry that was changed or is missing. For Signed it is the last entry
	// under the checkpoint.
	Sequence uint64
	Reason   string
}

// Anchor is a position in a trail from which verification can start: the hash and tree of
// the first Size entries. The zero Anchor is the beginning.
type Anchor struct {
	Size uint64
	// Hash is the hash of entry Size.
	Hash [32]byte
	// Peaks are the peaks of the tree of this size.
	Peaks [][32]byte
}

// Verifier verifies the entries of a trail in order and finds the first invalid one. Its
// memory use is constant.
type Verifier struct {
	at    Anchor
	start uint64
	// Leaf, if set, returns the leaf of an entry in the stored tree.
	Leaf func(sequence uint64) (leaf [32]byte, known bool)
	// suspect is the hash of an entry whose link does not match the previous entry. The
	// next entry shows which of the two was changed.
	suspect *[32]byte
	broken  *Break
}

// NewVerifier returns a Verifier that starts after an anchor. The anchor is trusted.
func NewVerifier(a Anchor) *Verifier {
	a.Peaks = append([][32]byte(nil), a.Peaks...)
	return &Verifier{at: a, start: a.Size}
}

// At returns the position up to which the trail is valid.
func (v *Verifier) At() Anchor { return v.at }

// Broken returns the first break, or nil.
func (v *Verifier) Broken() *Break { return v.broken }

// Add verifies the next entry. It returns false if the trail is broken at this entry or
// before.
func (v *Verifier) Add(entry []byte) bool {
	if v.broken != nil {
		return false
	}
	sequence, previous, ok := links(entry)
	if v.suspect != nil {
		return v.resolveSuspect(ok && string(previous) == Hex(*v.suspect))
	}
	next := v.at.Size + 1
	switch {
	case !ok:
		return v.fail(next, Malformed)
	case sequence != next:
		return v.fail(next, Missing)
	}
	leaf := Leaf(entry)
	if v.Leaf != nil {
		if want, known := v.Leaf(next); known && want != leaf {
			return v.fail(next, Tree)
		}
	}
	hash := Hash(entry)
	if !same(previous, v.at.Hash, next == 1) {
		v.suspect = &hash
		return true
	}
	v.at.Peaks = Grow(v.at.Peaks, v.at.Size, leaf)
	v.at.Size, v.at.Hash = next, hash
	return true
}

// Finish checks the number of entries and the hash of the last one.
func (v *Verifier) Finish(size uint64, hash [32]byte) bool {
	switch {
	case v.broken != nil:
		return false
	case v.suspect != nil:
		return v.resolveSuspect(*v.suspect == hash)
	case v.at.Size < size:
		return v.fail(v.at.Size+1, Missing)
	case v.at.Hash != hash:
		return v.fail(v.at.Size, Changed)
	}
	return true
}

// resolveSuspect decides which of two entries that do not match is invalid: the later one,
// unless the entry after it confirms its hash.
func (v *Verifier) resolveSuspect(vouched bool) bool {
	if vouched && v.at.Size > v.start {
		return v.fail(v.at.Size, Changed)
	}
	return v.fail(v.at.Size+1, Link)
}

// Match compares the tree of the entries so far with a known root. The reason is used if
// they differ.
func (v *Verifier) Match(root [32]byte, reason string) bool {
	if v.broken != nil {
		return false
	}
	if v.suspect == nil && Root(v.at.Peaks) != root {
		return v.fail(v.at.Size, reason)
	}
	return true
}

// Reject reports a break at the last entry.
func (v *Verifier) Reject(reason string) bool { return v.broken == nil && v.fail(v.at.Size, reason) }

// RejectAt reports a break at an earlier entry, found by a check outside of the chain. It
// ignores nil.
func (v *Verifier) RejectAt(b *Break) {
	v.broken = cmp.Or(v.broken, b)
}

func (v *Verifier) fail(sequence uint64, reason string) bool {
	v.broken = &Break{Sequence: sequence, Reason: reason}
	return false
}

// same reports whether a link contains the hash; the first entry has an empty link.
func same(previous []byte, hash [32]byte, first bool) bool {
	if first {
		return len(previous) == 0
	}
	var text [64]byte
	hex.Encode(text[:], hash[:])
	return bytes.Equal(previous, text[:])
}

var (
	previousMember = []byte(`,"previous":"`)
	sequenceMember = []byte(`,"sequence":`)
)

// Previous returns the hash of the previous entry that an entry contains.
func Previous(entry []byte) (hash [32]byte, ok bool) {
	_, previous, ok := links(entry)
	if !ok {
		return hash, false
	}
	return ParseHex(string(previous))
}

// links returns the sequence and previous of an encoded entry without parsing the rest. The
// search is unambiguous, because quotes inside strings are escaped.
func links(entry []byte) (sequence uint64, previous []byte, ok bool) {
	_, rest, found := bytes.Cut(entry, previousMember)
	if !found {
		return 0, nil, false
	}
	previous, rest, found = bytes.Cut(rest, []byte{'"'})
	if !found {
		return 0, nil, false
	}
	_, rest, found = bytes.Cut(rest, sequenceMember)
	if !found {
		return 0, nil, false
	}
	end := bytes.IndexAny(rest, ",}")
	if end < 0 {
		return 0, nil, false
	}
	sequence, err := strconv.ParseUint(string(rest[:end]), 10, 53)
	return sequence, previous, err == nil
}
