package backup

import (
	"bufio"
	"fmt"
	"io"
	"iter"
	"math/bits"
	"strconv"
	"strings"

	"github.com/weir-store/weir/storage/blobfs"
)

// On request, a node puts a list of the parts of files before a stream: partsMagic, and for each part its ID and its number of chunks
// in one byte. A part of zeros ends the list. It is not stored, because the state contains it.
const partsMagic = "weir-parts-1\n"

const partRecord = len(blobfs.PartID{}) + 1

// WriteParts writes the list of parts, or nothing if there are none.
func WriteParts(w io.Writer, parts iter.Seq[blobfs.Part]) error {
	n := 0
	out := bufio.NewWriter(w) // keeps its first error until Flush
	for p := range parts {
		n++
		if n == 1 {
			_, _ = out.WriteString(partsMagic)
		}
		if _, err := out.Write(append(p.ID[:], byte(p.Chunks()))); err != nil {
			return err
		}
	}
	if n > 0 {
		_, _ = out.Write(make([]byte, partRecord))
	}
	return out.Flush()
}

// readParts reads the list of parts if the stream begins with one.
func readParts(in *bufio.Reader) (ChunkSet, error) {
	set := ChunkSet{}
	begin, err := in.Peek(len(partsMagic))
	if err != nil {
		return nil, readError(err)
	}
	if string(begin) != partsMagic {
		return set, nil
	}
	_, _ = in.Discard(len(begin)) // they are buffered
	for {
		var r [partRecord]byte
		if _, err := io.ReadFull(in, r[:]); err != nil {
			return nil, readError(err)
		}
		switch chunks := r[partRecord-1]; {
		case r == [partRecord]byte{}:
			return set, nil
		case chunks > blobfs.MaxPartSize/blobfs.ChunkSize:
			return nil, ErrFormat
		case chunks > 0:
			set[blobfs.PartID(r[:])] = 1<<chunks - 1
		}
	}
}

// ChunkSet has one bit for each chunk of a part. No value is 0.
type ChunkSet map[blobfs.PartID]uint64

// Len returns the number of chunks.
func (s ChunkSet) Len() (n int64) {
	for _, numbers := range s {
		n += int64(bits.OnesCount64(numbers))
	}
	return n
}

// Add adds a chunk.
func (s ChunkSet) Add(id blobfs.ChunkID) { s[id.Part] |= 1 << id.Number }

// without returns the chunks that another set lacks.
func (s ChunkSet) without(other ChunkSet) ChunkSet {
	rest := ChunkSet{}
	for part, numbers := range s {
		if left := numbers &^ other[part]; left != 0 {
			rest[part] = left
		}
	}
	return rest
}

// remove removes a chunk and reports whether the set had it.
func (s ChunkSet) remove(id blobfs.ChunkID) bool {
	before := s[id.Part]
	after := before &^ (1 << id.Number)
	s[id.Part] = after
	if after == 0 {
		delete(s, id.Part)
	}
	return before != after
}

// all returns the chunks, part by part.
func (s ChunkSet) all(yield func(blobfs.ChunkID) bool) {
	for part, numbers := range s {
		for ; numbers != 0; numbers &= numbers - 1 {
			if !yield(blobfs.ChunkID{Part: part, Number: bits.TrailingZeros64(numbers)}) {
				return
			}
		}
	}
}

// String returns PART.BITS for each part, in hex and separated by hyphens.
func (s ChunkSet) String() string {
	var items []string
	for part, numbers := range s {
		items = append(items, fmt.Sprintf("%s.%x", part, numbers))
	}
	return strings.Join(items, "-")
}

// ParseChunkSet is the inverse of String for a set that is not empty.
func ParseChunkSet(text string) (ChunkSet, bool) {
	set := ChunkSet{}
	for item := range strings.SplitSeq(text, "-") {
		var part blobfs.PartID
		id, digits, _ := strings.Cut(item, ".")
		numbers, err := strconv.ParseUint(digits, 16, 64)
		if err != nil || numbers == 0 || part.UnmarshalText([]byte(id)) != nil {
			return nil, false
		}
		set[part] |= numbers
	}
	return set, true
}
