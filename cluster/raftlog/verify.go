package raftlog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"github.com/hashicorp/go-msgpack/v2/codec"
	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/storage"
)

// Found describes the content of a file.
type Found struct {
	held
	state
}

// Verify reads a log file that no process has open: each page that is in use, each entry, and
// whether everything is present that was written. It returns damage as a Corruption, and nil
// for a missing file.
func Verify(path string) (found Found, err error) {
	found.stable = map[string][]byte{}
	f, err := os.Open(path)
	if errors.Is(err, os.ErrNotExist) {
		return found, nil
	}
	if err != nil {
		return found, fmt.Errorf("raftlog: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	unlock, err := lockFile(f)
	if err != nil {
		return found, err
	}
	defer unlock()
	if info, err := f.Stat(); err != nil || info.Size() == 0 {
		return found, err
	}
	p, err := openPages(f)
	if err != nil {
		return found, err
	}
	v := verifier{pages: p, found: &found}
	return found, v.verify()
}

// verifier checks that a file contains everything that was written.
type verifier struct {
	*pages
	found  *Found
	term   uint64 // of the newest entry
	seal   []byte // the closedSeal
	open   *openSeal
	sealed bool // the file must have a closedSeal
	parts  int
}

// firstWritten is the newest transaction of an empty file.
const firstWritten = 1

func (v *verifier) verify() error {
	root := binary.NativeEndian.AppendUint64(nil, v.root)
	err := v.bucket(append(root, make([]byte, 8)...), func(bucket bool, key, value []byte) error {
		v.parts++
		switch {
		case bucket && bytes.Equal(key, entriesBucket):
			if len(value) >= bucketHeader {
				v.sealed = native.Uint64(value[8:]) == sealedSequence
			}
			return v.bucket(value, v.entry)
		case bucket && bytes.Equal(key, stableBucket):
			return v.bucket(value, v.own)
		}
		return damaged("unknown bucket %q", key)
	})
	if err != nil {
		return err
	}
	if v.parts < 2 && v.written > firstWritten {
		return damaged("a bucket is gone")
	}
	return v.judge()
}

// entry checks an entry of the log.
func (v *verifier) entry(bucket bool, key, value []byte) error {
	if bucket || len(key) != 8 {
		return damaged("the entries have a key %x", key)
	}
	index, l := binary.BigEndian.Uint64(key), raft.Log{}
	if err := decodeEntry(value, &l); err != nil || !open(&l) || l.Index != index {
		return entryDamaged(FileName, index)
	}
	if index == sealIndex {
		v.open = &openSeal{}
		if err := codec.NewDecoderBytes(l.Data, &sealEncoding).Decode(v.open); err != nil {
			return damaged("the seal cannot be decoded: %v", err)
		}
		return nil
	}
	v.found.entries, v.term = v.found.entries.add(index), l.Term
	return nil
}

// own checks one of Raft's own values, or the seal.
func (v *verifier) own(bucket bool, key, value []byte) error {
	switch {
	case bucket:
		return damaged("a value of Raft's is a bucket")
	case bytes.Equal(key, sealKey):
		v.seal = bytes.Clone(value)
	default:
		v.found.stable[string(key)] = bytes.Clone(value)
	}
	return nil
}

// judge compares the content with the seals.
func (v *verifier) judge() error {
	v.found.written = v.written
	s, ok := decodeClosedSeal(v.seal)
	if (v.seal == nil && v.sealed) || (v.seal != nil && !ok) {
		return damaged("the seal is gone or does not match its checksum")
	}
	var err error
	if v.open != nil {
		err = v.judgeOpen(s)
	} else {
		err = v.judgeClosed(s)
	}
	if err != nil {
		return err
	}
	if term := v.found.stable["CurrentTerm"]; v.term > 0 && (len(term) != 8 || binary.BigEndian.Uint64(term) < v.term) {
		return damaged("the term of Raft is older than the newest entry")
	}
	return nil
}

// judgeClosed judges a file without an openSeal. Versions without seals wrote the
// transactions after the closedSeal, if there are any.
func (v *verifier) judgeClosed(s closedSeal) error {
	written, inUse := s.written&^fileInUse, s.written&fileInUse != 0
	switch {
	case written > v.written, inUse && written < v.written:
		return errNewestGone()
	case written < v.written:
		v.found.form = unsealed
		return nil
	case s != closedSealOf(v.found.held, s.written):
		return v.errContent(s.bounds)
	case inUse:
		v.found.form = openForm
	default:
		v.found.form = closedForm
	}
	return nil
}

// judgeOpen judges a file with an openSeal, which must belong to the newest
// transaction or have announced it.
func (v *verifier) judgeOpen(s closedSeal) error {
	want := v.open.Now
	switch {
	case v.open.Written == v.written:
		v.found.announced = v.open.Next != nil
	case v.open.Written+1 == v.written && v.open.Next != nil:
		want = *v.open.Next
	default:
		return errNewestGone()
	}
	if v.found.entries.bounds() != want {
		return v.errContent(want)
	}
	switch {
	case s.written&fileInUse != 0:
		v.found.form = openForm
	case s == closedSealOf(v.found.held, v.written+1):
		v.found.form = closing
	default:
		return damaged("the seal does not belong to an open file")
	}
	v.found.stable = v.open.Stable
	return nil
}

func errNewestGone() error { return damaged("the newest transaction is gone") }

func (v *verifier) errContent(want bounds) error {
	return damaged("it ends at entry %d, or with another vote than was written; entry %d was written", v.found.entries.bounds().Last, want.Last)
}

func entryDamaged(file string, index uint64) error {
	return &storage.Corruption{Where: fmt.Sprintf("%s, entry %d", file, index), What: "does not match its checksum"}
}

func decodeEntry(value []byte, out *raft.Log) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
		}
		if err != nil {
			err = damaged("an entry cannot be decoded: %v", err)
		}
	}()
	return codec.NewDecoderBytes(value, &codec.MsgpackHandle{}).Decode(out)
}
