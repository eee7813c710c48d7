package raftlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/segment"
	"github.com/hashicorp/raft-wal/types"
)

// A segment is a header and frames, all of whole eight bytes, little-endian:
//
//	header   magic (4) reserved (3) version (1) | first index (8) | id (8) | codec (8)
//	frame    kind (1) reserved (3) length (4) | content, padded
//	commit   kind (1) reserved (3) CRC-32C (4), of all since the commit before it
//
// Entries are written in batches, each of which ends with a commit; an index of the entries,
// before the last commit, closes a segment. The library trusts its files: a changed bit in the
// head of a frame hides all later entries without an error, and a segment that was closed by
// the last write before a crash accepts no more entries. So the library opens only segments
// that were verified here.
const (
	segmentHeader = 32
	frameHead     = 8
	frameEntry    = 1
	frameIndex    = 2
	frameCommit   = 3
)

// recovery prepares the files of a log for the library, which must not be running on them.
type recovery struct {
	dir  string
	meta *bolt
}

// repair verifies all segments. It clears what a crash left of a batch that was never
// acknowledged, and records that a segment is closed if a crash kept the library from recording
// it.
func (r recovery) repair() error {
	list, err := ledger{r.meta}.Load(r.dir)
	if err != nil {
		return err
	}
	tail, err := verifySegments(r.dir, r.meta, list)
	if err != nil {
		return err
	}
	if tail != nil {
		if err := r.clear(tail); err != nil {
			return fmt.Errorf("raftlog: clear what was not finished: %w", err)
		}
		if tail.indexAt > 0 {
			if err := r.finish(list, tail); err != nil {
				return err
			}
		}
	}
	return r.meta.Set([]byte(endKey), nil) // the log is open again, so its end will change
}

// clear overwrites everything after the last complete batch with zeros. It also syncs the segment: a killed process may
// have left a complete batch in the page cache alone, which this process would acknowledge without writing it.
func (r recovery) clear(tail *scanned) (err error) {
	f, err := os.OpenFile(filepath.Join(r.dir, segment.FileName(tail.info)), os.O_RDWR, 0o600)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	if _, err := f.WriteAt(make([]byte, len(tail.rest)), tail.end); err != nil {
		return err
	}
	return f.Sync()
}

// finish records that the tail is closed, and begins the next segment.
func (r recovery) finish(list types.PersistentState, tail *scanned) error {
	now := time.Now()
	info := &list.Segments[len(list.Segments)-1]
	info.SealTime, info.MaxIndex, info.IndexStart = now, tail.last(), uint64(tail.indexAt)
	next := types.SegmentInfo{
		ID: list.NextSegmentID, BaseIndex: info.MaxIndex + 1, MinIndex: info.MaxIndex + 1,
		SizeLimit: uint32(segmentBytes), Codec: wal.CodecBinaryV1, CreateTime: now,
	}
	list.Segments = append(list.Segments, next)
	list.NextSegmentID++
	return ledger{r.meta}.CommitState(list)
}

// verifyWAL reads a log that no process has open, and changes nothing.
func verifyWAL(data string) error {
	dir := filepath.Join(data, DirName)
	found, err := Verify(filepath.Join(dir, FileName))
	if err != nil {
		return within(err)
	}
	meta := &bolt{held: found.held}
	list, err := ledger{meta}.Load(dir)
	if err != nil {
		return err
	}
	_, err = verifySegments(dir, meta, list)
	return err
}

// verifySegments reads every segment and returns the one that is written to. It returns damage
// as a Corruption.
func verifySegments(dir string, meta *bolt, list types.PersistentState) (tail *scanned, err error) {
	if len(list.Segments) == 0 {
		if found, _ := fs.Glob(os.DirFS(dir), "*.wal"); len(found) > 0 {
			return nil, segmentDamaged("the list of its segments is gone")
		}
	}
	last := uint64(0)
	for i, info := range list.Segments {
		open := info.SealTime.IsZero()
		name := segment.FileName(info)
		b, err := os.ReadFile(filepath.Join(dir, name))
		if errors.Is(err, os.ErrNotExist) && open {
			continue // a crash came between the list and the file
		}
		if errors.Is(err, os.ErrNotExist) {
			return nil, segmentDamaged("%s is gone", name)
		}
		if err != nil {
			return nil, fmt.Errorf("raftlog: %w", err)
		}
		s, err := scan(info, b)
		switch {
		case err != nil:
			return nil, err
		case open && i == len(list.Segments)-1:
			tail = s
		case open || s.last() < info.MaxIndex || uint64(s.indexAt) != info.IndexStart:
			return nil, segmentDamaged("%s ends at entry %d; entry %d was written", name, s.last(), info.MaxIndex)
		}
		if s.count > 0 {
			last = s.last()
		}
		if !open {
			last = info.MaxIndex
		}
	}
	if end, err := meta.GetUint64([]byte(endKey)); err == nil && last < end {
		return nil, segmentDamaged("it ends at entry %d; entry %d was written", last, end)
	}
	return tail, nil
}

// scanned is the result of reading a segment.
type scanned struct {
	info    types.SegmentInfo
	count   uint64 // entries in complete batches
	end     int64  // end of the last complete batch
	indexAt int64  // start of the index, if the segment is closed
	rest    []byte // the bytes after that, up to the last one that is not zero
}

// last returns the index of the last entry; if there is none, the index before the first one.
func (s *scanned) last() uint64 { return s.info.BaseIndex + s.count - 1 }

// scan reads the batches of a segment. Everything after the last complete one belongs to a
// write that was interrupted and never acknowledged; unless another complete batch follows,
// because a batch is written only when the one before is on disk.
func scan(info types.SegmentInfo, b []byte) (*scanned, error) {
	s := &scanned{info: info}
	at := int64(segmentHeader)
	if len(b) < segmentHeader {
		at = int64(len(b))
	}
	for from := int64(0); ; from = s.end {
		batch, ok := readBatch(b, from, at)
		if !ok {
			break
		}
		for _, e := range batch.entries {
			s.count++
			if l, ok := decodeSealed(e); !ok || l.Index != s.last() {
				return nil, segmentDamaged("entry %d does not match its checksum", s.last())
			}
		}
		s.end, s.indexAt, at = batch.end, batch.indexAt, batch.end
	}
	rest := b[s.end:]
	for len(rest) > 0 && rest[len(rest)-1] == 0 {
		rest = rest[:len(rest)-1]
	}
	s.rest = rest
	for at := s.end + frameHead; at < s.end+int64(len(rest)); at += frameHead {
		if batch, ok := readBatch(b, at, at); ok && len(batch.entries) > 0 {
			if l, ok := decodeSealed(batch.entries[0]); ok && l.Index > s.last()+1 {
				return nil, segmentDamaged("entry %d or one that follows does not match its checksum; entry %d was written", s.last()+1, l.Index)
			}
		}
	}
	return s, nil
}

// batch is the result of one write.
type batch struct {
	entries [][]byte
	indexAt int64
	end     int64
}

// readBatch reads frames from at on, up to a commit whose checksum covers all bytes from a
// position on.
func readBatch(b []byte, from, at int64) (out batch, ok bool) {
	for at+frameHead <= int64(len(b)) {
		head, word := b[at:at+4], binary.LittleEndian.Uint32(b[at+4:])
		at += frameHead
		size := (int64(word) + frameHead - 1) / frameHead * frameHead
		if head[1]|head[2]|head[3] != 0 {
			return out, false
		}
		switch head[0] {
		case frameCommit:
			out.end = at
			return out, crc32.Checksum(b[from:at-frameHead], castagnoli) == word
		case frameEntry:
			if at+size > int64(len(b)) {
				return out, false
			}
			out.entries = append(out.entries, b[at:at+int64(word)])
		case frameIndex:
			out.indexAt = at
		default:
			return out, false
		}
		at += size
	}
	return out, false
}

// decodeSealed decodes an entry and verifies its checksum.
func decodeSealed(b []byte) (l raft.Log, ok bool) {
	defer func() {
		if recover() != nil { // the library does not check lengths
			ok = false
		}
	}()
	err := (&wal.BinaryCodec{}).Decode(b, &l)
	return l, err == nil && open(&l)
}
