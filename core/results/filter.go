package results

import (
	"bytes"
	"encoding/binary"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
)

// Filter saves the search for the result of a command whose idempotency key is new. It
// only makes the search faster: without it, or after a false positive, the machine reads the
// row. So it is not part of the state, and may differ between replicas.
type Filter struct {
	// today has the keys that were added on day, before the keys of the day before it. Results
	// expire after one day, so older keys are not needed.
	today, before *hashSet
	day           state.Time
	// loaded reports that the filter contains all keys of the state; until then, after is the
	// last key that was read.
	loaded bool
	after  key.Key
}

// loadStep is the number of stored results that are read with each entry after a start, so that
// the start itself does not take longer.
const loadStep = 256

// Load adds the next keys of the state.
func (f *Filter) Load(b *state.Batch) {
	if f.loaded {
		return
	}
	tx := b.Begin(b.Head().Time, nil)
	f.loaded = f.read(byTime.Open(tx, f.rest(key.IdempotencyTime)), tx.Time()) && f.read(dailyResults.Open(tx, f.rest(key.IdempotencyDay)), tx.Time())
	tx.Drop()
}

// rest returns the keys of a space that were not read yet.
func (f *Filter) rest(space key.Space) state.Range {
	r := state.Range{Prefix: state.Key(space)}
	if bytes.Compare(f.after, r.Prefix) > 0 {
		r.After = f.after
	}
	return r
}

// read adds keys that consist of a number and a hash, and reports whether there are no more.
func (f *Filter) read(rows *state.Rows[Result], now state.Time) (all bool) {
	defer rows.Close()
	for range loadStep {
		if !rows.Next() {
			return true
		}
		f.after = rows.Key()
		_, parts := key.Decode(f.after)
		parts.Uint64()
		var id [32]byte
		copy(id[:], parts.String())
		f.Add(id, now)
	}
	return false
}

// Add adds the key of a result that is stored now.
func (f *Filter) Add(k [32]byte, now state.Time) {
	if day := now / lifetime; f.today == nil || day > f.day {
		f.today, f.before, f.day = &hashSet{}, f.today, day
	}
	f.today.add(k)
}

// MayHave reports whether there may be a result for a key.
func (f *Filter) MayHave(k [32]byte) bool {
	return !f.loaded || f.today != nil && f.today.mayHave(k) || f.before != nil && f.before.mayHave(k)
}

// hashSet is a Bloom filter of SHA-256 hashes, which need no further hash function. All bits of
// a hash are in one line of 64 bytes. It has at most 1,024 pages of 4 KiB, which are allocated
// when they are needed. With 3 million hashes, about 1 % of the others are false positives.
type hashSet [1 << 10]*[1 << 9]uint64

// bitsPerHash is the number of bits that each hash sets.
const bitsPerHash = 5

func (s *hashSet) add(k [32]byte) {
	page, line, bits := locate(k)
	if s[page] == nil {
		s[page] = new([1 << 9]uint64)
	}
	for range bitsPerHash {
		s[page][line|bits>>6&7] |= 1 << (bits & 63)
		bits >>= 9
	}
}

func (s *hashSet) mayHave(k [32]byte) bool {
	page, line, bits := locate(k)
	if s[page] == nil {
		return false
	}
	for range bitsPerHash {
		if s[page][line|bits>>6&7]>>(bits&63)&1 == 0 {
			return false
		}
		bits >>= 9
	}
	return true
}

// locate returns the page of a hash, the first word of its line, and 9 bits for each bit in
// this line.
func locate(k [32]byte) (page, line, bits uint64) {
	n := binary.BigEndian.Uint64(k[:])
	return n >> 54, n >> 48 & 63 << 3, binary.BigEndian.Uint64(k[8:])
}
