// Package blobfs stores the bytes of files as encrypted chunks. An upload is a list of parts, and a part is a row of chunks that
// never change. A Store sees only ciphertext.
package blobfs

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"hash/crc32"
	"strconv"
)

// Sizes in bytes. They are part of the stored format.
const (
	// ChunkSize is the plain size of each chunk of a part but the last.
	ChunkSize = 1 << 20
	// MaxPartSize is the largest plain size of a part.
	MaxPartSize = 64 * ChunkSize
	// Overhead is the number of bytes that a stored chunk adds to its plain size: the tag of AES-GCM and a CRC-32C.
	Overhead = 16 + crc32.Size
)

// Local is the Name of a Store that needs no other service.
const Local = "local"

// Errors of a Store. Any other error means that the store is unavailable.
var (
	ErrMissing = errors.New("the chunk is missing")
	ErrDamaged = errors.New("the chunk is damaged")
	ErrNoRoom  = errors.New("the disk has no room for files")
)

// Store keeps chunks. It is safe for concurrent use.
type Store interface {
	// Name identifies the backend: Local, or s3://BUCKET/PREFIX.
	Name() string
	// Room returns ErrNoRoom if the store cannot take size more bytes.
	Room(size int64) error
	// Put returns when the chunk is durable. It takes over the slice, and may keep it or pass it to buffer.Release.
	Put(ctx context.Context, id ChunkID, chunk []byte) error
	// Get returns a chunk that is Valid. It belongs to the caller.
	Get(ctx context.Context, id ChunkID) ([]byte, error)
	// Delete removes the chunks of a part that exist.
	Delete(ctx context.Context, part Part) error
}

// PartID is the random name of a part.
type PartID [16]byte

func (id PartID) String() string { return hex.EncodeToString(id[:]) }

// MarshalText implements encoding.TextMarshaler.
func (id PartID) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, id[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (id *PartID) UnmarshalText(text []byte) error {
	b, err := hex.AppendDecode(nil, text)
	if err != nil || len(b) != len(id) {
		return errors.New("must be 32 hexadecimal digits")
	}
	*id = PartID(b)
	return nil
}

// Part is a piece of an upload. Size counts plain bytes.
type Part struct {
	ID   PartID
	Size int64
}

// Chunks returns the number of chunks in the part.
func (p Part) Chunks() int { return int((p.Size + ChunkSize - 1) / ChunkSize) }

// ChunkID names a chunk. Numbers begin at 0.
type ChunkID struct {
	Part   PartID
	Number int
}

func (id ChunkID) String() string { return id.Part.String() + "." + strconv.Itoa(id.Number) }

// binding returns the bytes that tie a chunk to its name and its stored length.
func (id ChunkID) binding(length int) []byte {
	b := append(make([]byte, 0, len(id.Part)+8), id.Part[:]...)
	return binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(b, uint32(id.Number)), uint32(length))
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func checksum(id ChunkID, sealed []byte) uint32 {
	return crc32.Update(crc32.Checksum(id.binding(len(sealed)+crc32.Size), castagnoli), castagnoli, sealed)
}

// Valid reports whether a chunk has the checksum for its bytes and its name. It needs no key.
func Valid(id ChunkID, chunk []byte) bool {
	end := len(chunk) - crc32.Size
	return len(chunk) > Overhead && len(chunk) <= ChunkSize+Overhead && binary.BigEndian.Uint32(chunk[end:]) == checksum(id, chunk[:end])
}
