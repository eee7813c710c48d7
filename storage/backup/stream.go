// Package backup contains the formats of backups: a stream of all kept versions as of one
// revision, or of the changes since an earlier one, and the files in which such a stream is
// stored. It does not interpret keys and values.
package backup

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/weir-store/weir/internal/failpoint"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// A stream consists of magic ‖ header ‖ records ‖ end ‖ SHA-256 of everything before. Header
// and end are JSON, preceded by their length in 4 bytes. A record is one byte for its kind,
// followed by
//
//	version   flags, revision in 8 bytes, key, value
//	kept      first key, number of keys in 8 bytes
//
// where key and value are each preceded by their length in 4 bytes. Records are sorted by key
// and then by descending revision. All numbers are big endian.
//
// A stream of changes contains the versions above Since. Rows of some spaces can disappear
// without a deletion (key.Loses). For these spaces it also lists the keys whose earlier
// versions still exist. One record lists a run of consecutive keys. Rows that are not listed
// are gone.
const magic = "weir-backup-1\n"

const (
	recordVersion = 'V'
	recordKept    = 'K'
	recordEnd     = 'E'

	flagDelete   = 1
	flagVolatile = 2
)

const (
	// maxPart limits the length fields.
	maxPart = 16 << 20
	// buffer is the size of read and write buffers.
	buffer = 256 << 10
)

// ErrFormat is returned for a stream that is damaged or incomplete.
var ErrFormat = errors.New("backup: not a complete backup stream")

// Header describes the origin of a stream.
type Header struct {
	// ClusterID and Incarnation identify the cluster.
	ClusterID   string `json:"cluster_id"`
	Incarnation uint64 `json:"incarnation"`
	// Node is the node that created the stream, Program its version.
	Node    string `json:"node"`
	Program string `json:"program"`
	// Revision is the revision of the state. Since is the revision after which the changes
	// begin; 0 for a full stream.
	Revision uint64 `json:"revision"`
	Since    uint64 `json:"since_revision"`
	// SinceHead is the Head as of Since. A cluster that was recovered without its newest
	// changes reaches the same revisions again, with another head.
	SinceHead string `json:"since_head,omitempty"`
	// Index and Term identify the newest log entry in the state, Time is its newest time
	// in RFC 3339.
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Time  string `json:"time"`
	// Sequence is the number of entries in the audit trail, Head the hash of the last one, and
	// Root the root of the Merkle tree over all, both in hex.
	Sequence uint64 `json:"audit_sequence"`
	Head     string `json:"audit_head"`
	Root     string `json:"audit_root"`
	// Level is the feature level, Format the layout of rows.
	Level  uint64 `json:"feature_level"`
	Format uint64 `json:"state_format"`
	// Erasures is set in a stream of changes if an erasure has begun. It then also lists the keys for which key.Erases is true.
	Erasures bool `json:"erasures,omitempty"`
	// Keyring is a fingerprint of the cluster's keyring. The keyring itself is never in a
	// backup.
	Keyring string `json:"keyring_fingerprint"`
}

// loses reports whether a stream of changes lists a key if it still exists.
func (h *Header) loses(k []byte) bool { return key.Loses(k) || h.Erasures && key.Erases(k) }

// State describes a whole state, also for a stream of changes.
type State struct {
	// Digest is the SHA-256, in hex, over all kept versions in the encoding of a full stream.
	Digest string `json:"digest"`
	// Versions is the number of kept versions.
	Versions uint64  `json:"versions"`
	Tables   []Table `json:"tables"`
}

// Table counts the rows of a key space.
type Table struct {
	Space string `json:"space"`
	// Rows is the number of keys whose newest version is not a deletion.
	Rows     uint64 `json:"rows"`
	Versions uint64 `json:"versions"`
}

// end is the last part of a stream.
type end struct {
	// Records is the number of records in the stream.
	Records uint64 `json:"records"`
	State   State  `json:"state"`
}

// stateSummary computes the State from versions in the order of Dump.
type stateSummary struct {
	hash   hash.Hash
	buf    []byte
	last   []byte
	tables []Table
	space  uint16 // of the last table
	count  uint64
}

func newSummary() *stateSummary { return &stateSummary{hash: sha256.New()} }

// add returns the version in the encoding of a stream.
func (s *stateSummary) add(v *storage.Version) []byte {
	s.buf = appendVersion(s.buf[:0], v)
	s.hash.Write(s.buf)
	s.count++
	if len(v.Key) == 0 {
		return s.buf
	}
	t := s.table(v.Key)
	t.Versions++
	if !bytes.Equal(v.Key, s.last) {
		s.last = append(s.last[:0], v.Key...)
		if !v.Delete {
			t.Rows++
		}
	}
	return s.buf
}

// table returns the counts of a key's space. Keys are sorted, so it is the last one or new.
func (s *stateSummary) table(k []byte) *Table {
	if id := key.SpaceID(k); len(s.tables) == 0 || id != s.space {
		name := fmt.Sprintf("%02x", id)
		if space, known := key.SpaceOf(k); known {
			name = space.Name
		}
		s.tables, s.space = append(s.tables, Table{Space: name}), id
	}
	return &s.tables[len(s.tables)-1]
}

func (s *stateSummary) state() State {
	tables := append([]Table{}, s.tables...)
	return State{Digest: hex.EncodeToString(s.hash.Sum(nil)), Versions: s.count, Tables: tables}
}

// Sum returns the State of an engine as of a revision.
func Sum(ctx context.Context, engine storage.Engine, revision uint64) (State, error) {
	s := newSummary()
	err := engine.Dump(ctx, revision, nil, func(v storage.Version) error {
		s.add(&v)
		return nil
	})
	if err != nil {
		return State{}, fmt.Errorf("backup: sum up revision %d: %w", revision, err)
	}
	return s.state(), nil
}

func appendVersion(b []byte, v *storage.Version) []byte {
	flags := byte(0)
	if v.Delete {
		flags |= flagDelete
	}
	if v.Volatile {
		flags |= flagVolatile
	}
	b = append(b, recordVersion, flags)
	b = binary.BigEndian.AppendUint64(b, v.Revision)
	return appendPart(appendPart(b, v.Key), v.Value)
}

func appendPart(b, part []byte) []byte {
	return append(binary.BigEndian.AppendUint32(b, uint32(len(part))), part...)
}

var pointRead = failpoint.New("backup.read")

// Write streams the state of an engine as of h.Revision, or the changes since h.Since. It does
// not block writers.
func Write(ctx context.Context, w io.Writer, engine storage.Engine, h *Header) error {
	if err := h.findErasures(engine); err != nil {
		return fmt.Errorf("backup: look for erasures: %w", err)
	}
	out := &streamWriter{sum: sha256.New(), header: h}
	out.to = bufio.NewWriterSize(io.MultiWriter(w, out.sum), buffer)
	if _, err := out.to.WriteString(magic); err != nil {
		return fmt.Errorf("backup: write: %w", err)
	}
	if err := out.document(h); err != nil {
		return err
	}
	state := newSummary()
	err := engine.Dump(ctx, h.Revision, nil, func(v storage.Version) error {
		return out.version(&v, state.add(&v))
	})
	if err == nil {
		err = pointRead.Hit()
	}
	if err == nil {
		err = out.flushRun()
	}
	if err != nil {
		return fmt.Errorf("backup: write: %w", err)
	}
	if err := out.to.WriteByte(recordEnd); err != nil {
		return fmt.Errorf("backup: write: %w", err)
	}
	if err := out.document(end{Records: out.records, State: state.state()}); err != nil {
		return err
	}
	if err := out.to.Flush(); err != nil {
		return fmt.Errorf("backup: write: %w", err)
	}
	if _, err := w.Write(out.sum.Sum(nil)); err != nil {
		return fmt.Errorf("backup: write: %w", err)
	}
	return nil
}

// findErasures sets h.Erasures.
func (h *Header) findErasures(engine storage.Engine) error {
	if h.Since == 0 {
		return nil
	}
	snapshot, err := engine.Snapshot(h.Revision)
	if err != nil {
		return err
	}
	defer snapshot.Close()
	start, end := key.Prefix(key.New(key.ErasedID))
	marks := snapshot.Scan(start, end, false)
	defer marks.Close()
	h.Erasures = marks.Next()
	return marks.Err()
}

// streamWriter writes the records of a stream.
type streamWriter struct {
	to      *bufio.Writer
	sum     hash.Hash
	header  *Header
	records uint64
	run     keyRun
}

// keyRun is a run of consecutive keys whose versions all still exist.
type keyRun struct {
	first, last []byte
	count       uint64
}

func (s *streamWriter) document(v any) error {
	text, err := json.Marshal(v)
	if err == nil {
		_, err = s.to.Write(appendPart(nil, text))
	}
	if err != nil {
		return fmt.Errorf("backup: write: %w", err)
	}
	return nil
}

// version writes a version, or records that it still exists.
func (s *streamWriter) version(v *storage.Version, encoded []byte) error {
	if v.Revision > s.header.Since {
		if err := s.flushRun(); err != nil {
			return err
		}
		s.records++
		_, err := s.to.Write(encoded)
		return err
	}
	if !s.header.loses(v.Key) || s.run.count > 0 && bytes.Equal(s.run.last, v.Key) {
		return nil
	}
	if s.run.count > 0 && key.SpaceID(s.run.last) == key.SpaceID(v.Key) && follows(s.run.last, v.Key) {
		s.run.last = append(s.run.last[:0], v.Key...)
		s.run.count++
		return nil
	}
	if err := s.flushRun(); err != nil {
		return err
	}
	s.run.first, s.run.last, s.run.count = append(s.run.first[:0], v.Key...), append(s.run.last[:0], v.Key...), 1
	return nil
}

func (s *streamWriter) flushRun() error {
	if s.run.count == 0 {
		return nil
	}
	b := appendPart([]byte{recordKept}, s.run.first)
	b = binary.BigEndian.AppendUint64(b, s.run.count)
	s.run.count = 0
	s.records++
	_, err := s.to.Write(b)
	return err
}

// follows reports whether b is the next key after a among those with the same length.
func follows(a, b []byte) bool {
	if len(a) != len(b) {
		return false
	}
	i := len(a) - 1
	for i >= 0 && a[i] == 0xFF && b[i] == 0 {
		i--
	}
	return i >= 0 && b[i] == a[i]+1 && a[i] != 0xFF && bytes.Equal(a[:i], b[:i])
}
