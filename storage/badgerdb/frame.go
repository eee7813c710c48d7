package badgerdb

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/weir-store/weir/storage"
)

// The first byte of a stored key. It also separates them from Badger's own keys, which begin
// with "!badger!".
const (
	markPrefix = 0x00
	dataPrefix = 0x01
)

// The frame of a stored value is
//
//	kind (1) | value | CRC-32C over revision (8, big endian), kind, key, value (4, big endian)
//
// The checksum proves that the bytes were written with this key at this revision,
// independently of Badger's own checksums. In a compact frame the kind has the bit flagCompact, and the value is packed
// (pack.go). The checksum covers the stored bytes, so damaged ones are never unpacked.
const (
	kindLive      = 0x01
	kindTombstone = 0x02 // of a historic key, whose earlier revisions stay readable
	kindVolatile  = 0x03 // Badger may drop all earlier versions
	flagCompact   = 0x80
	frameOverhead = 1 + crc32.Size
)

// maxValue is the size from which Badger would move a value to its value log.
const maxValue = 512 << 10

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendFrame appends the frame of a value to buf.
func appendFrame(buf []byte, kind byte, key, value []byte, revision uint64) []byte {
	buf = append(buf, kind)
	buf = append(buf, value...)
	return binary.BigEndian.AppendUint32(buf, frameSum(kind, key, value, revision))
}

// appendCompactFrame is appendFrame with a packed value, unless that saves less than a sixteenth. Readers would copy a large
// value once more for the few bytes that its envelope saves.
func appendCompactFrame(buf []byte, kind byte, key, value []byte, revision uint64) []byte {
	start := len(buf)
	buf = appendPacked(append(buf, kind|flagCompact), key, value)
	packed := buf[start+1:]
	if len(packed) >= len(value)-len(value)/16 {
		return appendFrame(buf[:start], kind, key, value, revision)
	}
	return binary.BigEndian.AppendUint32(buf, frameSum(kind|flagCompact, key, packed, revision))
}

// framer writes the frames of one generation.
type framer struct {
	allows    func(key, value []byte) bool // Options.AllowsCompact
	allowedBy []byte                       // the key of the row that has allowed compact frames; nil until then
}

func (f *framer) append(buf []byte, kind byte, key, value []byte, revision uint64) []byte {
	if f.allowedBy == nil && f.allows != nil && f.allows(key, value) {
		f.allowedBy = bytes.Clone(key)
	}
	if f.allowedBy != nil && !bytes.Equal(key, f.allowedBy) {
		return appendCompactFrame(buf, kind, key, value, revision)
	}
	return appendFrame(buf, kind, key, value, revision)
}

func frameSum(kind byte, key, value []byte, revision uint64) uint32 {
	sum := sumOf(revision, kind)
	sum = crc32.Update(sum, castagnoli, key)
	return crc32.Update(sum, castagnoli, value)
}

// sumOf returns the checksum of revision and kind. It uses the table directly, since
// crc32.Update would allocate its argument.
func sumOf(revision uint64, kind byte) uint32 {
	sum := ^uint32(0)
	for at := 56; at >= 0; at -= 8 {
		sum = castagnoli[byte(sum)^byte(revision>>at)] ^ sum>>8
	}
	return ^(castagnoli[byte(sum)^kind] ^ sum>>8)
}

// openFrame verifies a frame and returns its value. That is a part of the frame, or of *unpacked, whose memory it reuses.
func openFrame(frame, key []byte, revision uint64, unpacked *[]byte) (kind byte, value []byte, err error) {
	if len(frame) < frameOverhead {
		return 0, nil, badFrame(key, revision, "shorter than its frame")
	}
	end := len(frame) - crc32.Size
	kind, value = frame[0], frame[1:end]
	if binary.BigEndian.Uint32(frame[end:]) != frameSum(kind, key, value, revision) {
		return 0, nil, badFrame(key, revision, "checksum does not match")
	}
	compact := kind&flagCompact != 0
	kind &^= flagCompact
	if kind < kindLive || kind > kindVolatile {
		return 0, nil, badFrame(key, revision, "unknown kind")
	}
	if !compact {
		return kind, value, nil
	}
	value, ok := appendUnpacked((*unpacked)[:0], key, value)
	if !ok {
		return 0, nil, badFrame(key, revision, "invalid compact value")
	}
	*unpacked = value
	return kind, value, nil
}

func badFrame(key []byte, revision uint64, what string) error {
	return &storage.Corruption{Where: fmt.Sprintf("value of key %x at revision %d", key, revision), What: what}
}
