package secretscan

import (
	"encoding/binary"
	"math/bits"
)

// index contains the forms of fingerprints. It has no pointers below its top level, so the garbage collector does not read it.
//
// Secrets often begin alike, so a form is filed under the longest of its prefixes of 12, 24, 48, … bytes. A text reaches it only
// if it contains that prefix, which is more than half of the form.
type index struct {
	hasher
	windowPower uint64 // base^window
	// filter has four bits in one word for the hash of the first 12 bytes of each form; starts are these hashes.
	filter []uint64
	starts []uint64
	// prefixes maps the hash of a prefix to the first of its lengths, and wholes the hash of a form to the newest form with it.
	// Both lists are linked by position, and 0 ends them.
	prefixes, wholes map[uint64]uint32
	lengths          []length
	forms            []form
	// filed contains the pairs of prefix and length that are in lengths.
	filed map[[2]uint64]struct{}
	// size is the number of fingerprints.
	size uint64
}

// length is the length of some forms with one prefix.
type length struct {
	power   uint64 // base^n
	n, next uint32
}

type form struct {
	digest digest
	number uint64
	next   uint32
}

// startsPerWord keeps the false positives of the filter below 0.1%.
const startsPerWord = 2

func newIndex(h hasher) *index {
	return &index{
		hasher: h, windowPower: h.power(window), filter: make([]uint64, 64), prefixes: map[uint64]uint32{}, wholes: map[uint64]uint32{},
		lengths: make([]length, 1), forms: make([]form, 1), filed: map[[2]uint64]struct{}{},
	}
}

// add adds a fingerprint. It ignores one in an unknown format, and the forms after one that is incomplete.
func (x *index) add(number uint64, fingerprint []byte) {
	x.size++
	if len(fingerprint) == 0 || fingerprint[0] != format {
		return
	}
	for rest := fingerprint[1:]; len(rest) >= 4; {
		n := binary.BigEndian.Uint32(rest)
		prefixes := bits.Len32(n / window)
		end := 4 + 8*(prefixes+1) + len(digest{})
		if prefixes == 0 || len(rest) < end {
			return
		}
		x.addForm(number, n, rest[4:end-len(digest{})], digest(rest[end-len(digest{}):end]))
		rest = rest[end:]
	}
}

// addForm adds a form of n bytes. The last of the hashes covers the whole form.
func (x *index) addForm(number uint64, n uint32, hashes []byte, d digest) {
	x.addStart(binary.BigEndian.Uint64(hashes))
	var prefix uint64
	for ; len(hashes) > 8; hashes = hashes[8:] {
		prefix = binary.BigEndian.Uint64(hashes)
		x.prefixes[prefix] += 0 // creates the entry
	}
	pair := [2]uint64{prefix, uint64(n)}
	if _, ok := x.filed[pair]; !ok {
		x.filed[pair] = struct{}{}
		x.lengths = append(x.lengths, length{power: x.power(int(n)), n: n, next: x.prefixes[prefix]})
		x.prefixes[prefix] = last(x.lengths)
	}
	whole := binary.BigEndian.Uint64(hashes)
	x.forms = append(x.forms, form{digest: d, number: number, next: x.wholes[whole]})
	x.wholes[whole] = last(x.forms)
}

func last[T any](list []T) uint32 { return uint32(len(list) - 1) }

func (x *index) addStart(sum uint64) {
	if _, known := x.prefixes[sum]; known {
		return
	}
	x.starts = append(x.starts, sum)
	unset := x.starts[len(x.starts)-1:]
	if len(x.starts) > startsPerWord*len(x.filter) {
		x.filter, unset = make([]uint64, 2*len(x.filter)), x.starts
	}
	for _, sum := range unset {
		word, mask := slot(sum, len(x.filter))
		x.filter[word] |= mask
	}
}

// slot returns the bits of a hash in a filter whose size is a power of two. The low bits of a polynomial hash are weak.
func slot(sum uint64, words int) (word int, mask uint64) {
	return int(sum>>16) & (words - 1), 1<<(sum>>58) | 1<<(sum>>52&63) | 1<<(sum>>46&63) | 1<<(sum>>40&63)
}
