// Package catchup copies the whole state of a member to a node whose log is too old to be
// continued, before Raft starts there: Raft's own transfer occupies the main loop of the
// receiver until it is complete.
//
// The receiver pulls. A source pins its state at one index and offers a manifest with the digest
// of each chunk. It reads a chunk from its engine when it is requested, and the receiver writes it
// to its own, which switches to the new state after all of it was verified. Meanwhile the members
// hold their logs at that index. Earlier releases use the same calls, with a file on each side.
package catchup

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"

	"github.com/weir-store/weir/cluster/snapshot"
)

// Protocol is the protocol of the connections that carry only copies, so that chunks do not
// delay other calls.
const Protocol = "weir-copy/1"

// The methods of the protocol.
const (
	methodOffer = "offer"
	methodChunk = "chunk"
)

// maxChunks bounds the memory that a manifest can make this node allocate: 4 TiB of state.
const maxChunks = 1 << 20

// ErrManifest reports that a manifest contradicts itself.
var ErrManifest = errors.New("catchup: the manifest of a state is wrong")

// Manifest describes a state that is copied.
type Manifest struct {
	// Index and Term are the position of the state in the log, Configuration is the newest one
	// in it, in Raft's encoding.
	Index              uint64 `json:"index"`
	Term               uint64 `json:"term"`
	Configuration      []byte `json:"configuration"`
	ConfigurationIndex uint64 `json:"configuration_index"`
	// Size is the size of the whole stream in bytes.
	Size       int64 `json:"size"`
	ChunkBytes int64 `json:"chunk_bytes"`
	// Chunks are the SHA-256 digests of the chunks in order.
	Chunks [][]byte `json:"chunks"`
	// Footprint is the disk space of the state at the source. Earlier releases omit it.
	Footprint int64 `json:"footprint,omitempty"`
}

// spaceAfter returns the disk space that the rest of the stream needs. An engine may store rows in fewer bytes than the stream has.
func (m *Manifest) spaceAfter(received int64) int64 {
	if m.Footprint <= 0 || m.Footprint >= m.Size {
		return m.Size - received
	}
	return int64(float64(m.Footprint) * float64(m.Size-received) / float64(m.Size))
}

// ID identifies the exact bytes that the manifest describes, and their position in the log.
func (m *Manifest) ID() string {
	h := sha256.New()
	_, _ = fmt.Fprintf(h, "%d %d %d %d %d %x\n", m.Index, m.Term, m.ConfigurationIndex, m.Size, m.ChunkBytes, m.Configuration) // a hash never fails
	_, _ = h.Write(bytes.Join(m.Chunks, nil))
	return hex.EncodeToString(h.Sum(nil))
}

// length returns the number of bytes in chunk n.
func (m *Manifest) length(n int) int64 { return min(m.ChunkBytes, m.Size-int64(n)*m.ChunkBytes) }

// matches reports whether b is chunk n.
func (m *Manifest) matches(n int, b []byte) bool {
	digest := sha256.Sum256(b)
	return int64(len(b)) == m.length(n) && bytes.Equal(digest[:], m.Chunks[n])
}

func (m *Manifest) check() error {
	if m.Index == 0 || m.Size <= 0 || m.ChunkBytes <= 0 || m.ChunkBytes > snapshot.ChunkBytes || len(m.Chunks) > maxChunks {
		return fmt.Errorf("%w: index %d, %d bytes in %d chunks", ErrManifest, m.Index, m.Size, len(m.Chunks))
	}
	if n := (m.Size + m.ChunkBytes - 1) / m.ChunkBytes; n != int64(len(m.Chunks)) {
		return fmt.Errorf("%w: %d bytes in %d chunks", ErrManifest, m.Size, len(m.Chunks))
	}
	for _, digest := range m.Chunks {
		if len(digest) != sha256.Size {
			return fmt.Errorf("%w: a digest of %d bytes", ErrManifest, len(digest))
		}
	}
	return nil
}

// offerRequest asks for a state as of the index After or later.
type offerRequest struct {
	After uint64 `json:"after"`
}

// offer contains a manifest, or the reason why there is none yet.
type offer struct {
	Manifest *Manifest `json:"manifest,omitempty"`
	// Behind reports that this node has not applied the requested index itself.
	Behind bool `json:"behind,omitempty"`
}

// chunkRequest asks for a chunk of the state with a manifest.
type chunkRequest struct {
	ID     string `json:"id"`
	Number int    `json:"number"`
}
