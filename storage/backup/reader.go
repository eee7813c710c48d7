package backup

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Source returns versions in the order of storage.Engine's Dump, and io.EOF after the last.
// The caller may keep the bytes.
type Source interface {
	Next() (storage.Version, error)
}

// Reader reads a stream. The content is verified only when the end of the stream has been
// read.
type Reader struct {
	Header Header
	// State describes the whole state; it is set after io.EOF.
	State State

	in       *bufio.Reader
	sum      hash.Hash
	at       int64 // number of bytes read
	records  uint64
	done     bool
	manifest *Manifest // of the files that contain the stream, or nil
}

// NewReader reads the header of a stream.
func NewReader(r io.Reader) (*Reader, error) {
	s := &Reader{in: bufio.NewReaderSize(r, buffer), sum: sha256.New()}
	begin := make([]byte, len(magic))
	if err := s.read(begin); err != nil {
		return nil, err
	}
	if string(begin) != magic {
		return nil, ErrFormat
	}
	if err := s.document(&s.Header); err != nil {
		return nil, err
	}
	if s.Header.Revision == 0 || s.Header.Since >= s.Header.Revision {
		return nil, ErrFormat
	}
	return s, nil
}

// record is a version, or a run of keys whose earlier versions still exist.
type record struct {
	version storage.Version
	kept    keyRun
}

// Drain reads and verifies the rest of the stream.
func (s *Reader) Drain() error {
	for {
		if _, err := s.record(); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// Next implements Source. It skips records of kept keys.
func (s *Reader) Next() (storage.Version, error) {
	for {
		r, err := s.record()
		if err != nil || r.kept.count == 0 {
			return r.version, err
		}
	}
}

// record returns the next record, or io.EOF.
func (s *Reader) record() (record, error) {
	r, err := s.parse()
	if errors.Is(err, ErrFormat) {
		err = s.damaged("is damaged or incomplete")
	}
	return r, err
}

// damaged returns a Damage for the file that was read last, if the stream comes from files.
func (s *Reader) damaged(what string) error {
	if s.manifest == nil {
		return fmt.Errorf("%w: it %s", ErrFormat, what)
	}
	return &Damage{s.manifest.fileAt(s.at - 1), what}
}

func (s *Reader) parse() (record, error) {
	if s.done {
		return record{}, io.EOF
	}
	kind, err := s.byte()
	if err != nil {
		return record{}, err
	}
	s.records++
	switch kind {
	case recordVersion:
		return s.version()
	case recordKept:
		return s.kept()
	case recordEnd:
		s.records--
		return record{}, s.finish()
	}
	return record{}, ErrFormat
}

func (s *Reader) version() (r record, err error) {
	v := &r.version
	flags, err := s.byte()
	if err != nil {
		return r, err
	}
	v.Delete, v.Volatile = flags&flagDelete != 0, flags&flagVolatile != 0
	if v.Revision, err = s.number(); err != nil {
		return r, err
	}
	if v.Key, err = s.part(); err != nil {
		return r, err
	}
	v.Value, err = s.part()
	if err == nil && (v.Revision <= s.Header.Since || v.Revision > s.Header.Revision || len(v.Key) == 0) {
		err = ErrFormat
	}
	return r, err
}

func (s *Reader) kept() (r record, err error) {
	if r.kept.first, err = s.part(); err != nil {
		return r, err
	}
	if r.kept.count, err = s.number(); err != nil {
		return r, err
	}
	last, ok := advance(r.kept.first, r.kept.count)
	if !ok || !s.Header.loses(r.kept.first) || key.SpaceID(last) != key.SpaceID(r.kept.first) {
		return r, ErrFormat
	}
	r.kept.last = last
	return r, nil
}

// advance returns the last of count consecutive keys.
func advance(first []byte, count uint64) (last []byte, ok bool) {
	if count == 0 || len(first) == 0 {
		return nil, false
	}
	last = bytes.Clone(first)
	carry := count - 1
	for i := len(last) - 1; i > 0 && carry > 0; i-- {
		carry += uint64(last[i])
		last[i] = byte(carry)
		carry >>= 8
	}
	return last, carry == 0
}

// finish verifies the end of the stream. It returns io.EOF if everything is correct.
func (s *Reader) finish() error {
	var e end
	if err := s.document(&e); err != nil {
		return err
	}
	want := s.sum.Sum(nil)
	got := make([]byte, len(want))
	if _, err := io.ReadFull(s.in, got); err != nil {
		return readError(err)
	}
	if !bytes.Equal(got, want) || e.Records != s.records {
		return ErrFormat
	}
	if _, err := s.in.ReadByte(); !errors.Is(err, io.EOF) {
		return ErrFormat // trailing data
	}
	s.State, s.done = e.State, true
	return io.EOF
}

func (s *Reader) read(b []byte) error {
	n, err := io.ReadFull(s.in, b)
	s.at += int64(n)
	if err != nil {
		return readError(err)
	}
	s.sum.Write(b)
	return nil
}

// readError wraps an error of a connection or file. An early end is a format error.
func readError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrFormat
	}
	return fmt.Errorf("backup: read: %w", err)
}

func (s *Reader) byte() (byte, error) {
	var b [1]byte
	err := s.read(b[:])
	return b[0], err
}

func (s *Reader) number() (uint64, error) {
	var b [8]byte
	err := s.read(b[:])
	return binary.BigEndian.Uint64(b[:]), err
}

func (s *Reader) part() ([]byte, error) {
	var b [4]byte
	if err := s.read(b[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(b[:])
	if n > maxPart {
		return nil, ErrFormat
	}
	out := make([]byte, n)
	return out, s.read(out)
}

func (s *Reader) document(v any) error {
	text, err := s.part()
	if err != nil {
		return err
	}
	if json.Unmarshal(text, v) != nil {
		return ErrFormat
	}
	return nil
}

// mergedSource is a state with the changes of a stream applied.
type mergedSource struct {
	base    Source
	changes *Reader

	held    storage.Version // the next version of the base
	hasHeld bool
	ended   bool // the base

	next    record
	hasNext bool
	last    []byte // the last visited key of the current run
	count   uint64 // the number of its visited keys
	closed  bool   // the changes

	replaced []byte // the last key whose history the changes discard
}

// Merge applies the changes of a stream to the state that they are based on.
func Merge(base Source, changes *Reader) Source { return &mergedSource{base: base, changes: changes} }

// Next implements Source.
func (m *mergedSource) Next() (storage.Version, error) {
	for {
		if err := m.fill(); err != nil {
			return storage.Version{}, err
		}
		switch {
		case !m.hasNext && !m.hasHeld:
			return storage.Version{}, io.EOF
		case !m.hasNext:
			if v, stays := m.take(!m.changes.Header.loses(m.held.Key)); stays {
				return v, nil
			}
		case m.next.kept.count > 0:
			v, given, err := m.keep()
			if given || err != nil {
				return v, err
			}
		case m.hasHeld && bytes.Compare(m.held.Key, m.next.version.Key) < 0:
			if v, stays := m.take(!m.changes.Header.loses(m.held.Key)); stays {
				return v, nil
			}
		default:
			m.hasNext = false
			if m.next.version.Volatile {
				m.replaced = append(m.replaced[:0], m.next.version.Key...)
			}
			return m.next.version, nil
		}
	}
}

// take returns the next version of the base if it still exists.
func (m *mergedSource) take(stays bool) (storage.Version, bool) {
	m.hasHeld = false
	return m.held, stays && !bytes.Equal(m.held.Key, m.replaced)
}

// keep returns the versions for a run of kept keys, all of which the base must have.
func (m *mergedSource) keep() (v storage.Version, given bool, err error) {
	k := &m.next.kept
	if !m.hasHeld || bytes.Compare(m.held.Key, k.last) > 0 {
		m.hasNext = false
		return v, false, m.checkKept(m.count == k.count)
	}
	if bytes.Compare(m.held.Key, k.first) < 0 || len(m.held.Key) != len(k.first) {
		v, stays := m.take(!m.changes.Header.loses(m.held.Key))
		return v, stays, nil
	}
	if m.count == 0 || !bytes.Equal(m.held.Key, m.last) {
		next := m.count == 0 && bytes.Equal(m.held.Key, k.first) || m.count > 0 && follows(m.last, m.held.Key)
		if err := m.checkKept(next); err != nil {
			return v, false, err
		}
		m.count++
		m.last = append(m.last[:0], m.held.Key...)
	}
	v, _ = m.take(true)
	return v, true, nil
}

// checkKept returns a Damage if the base lacks the next row of a run.
func (m *mergedSource) checkKept(has bool) error {
	if has {
		return nil
	}
	row, _ := advance(m.next.kept.first, m.count+1)
	return m.changes.damaged(fmt.Sprintf("depends on the row with key %x, which the base does not contain", row))
}

// fill reads ahead one version and one record.
func (m *mergedSource) fill() (err error) {
	if !m.hasHeld && !m.ended {
		m.held, err = m.base.Next()
		if m.ended = errors.Is(err, io.EOF); err != nil && !m.ended {
			return err
		}
		m.hasHeld = !m.ended
	}
	if !m.hasNext && !m.closed {
		m.next, err = m.changes.record()
		if m.closed = errors.Is(err, io.EOF); err != nil && !m.closed {
			return err
		}
		m.hasNext = !m.closed
		m.count = 0
	}
	return nil
}

// SummingSource computes the State of a source while it is read.
type SummingSource struct {
	Source
	sum *stateSummary
}

// NewSummingSource returns a SummingSource for s.
func NewSummingSource(s Source) *SummingSource { return &SummingSource{s, newSummary()} }

// Next implements Source.
func (s *SummingSource) Next() (storage.Version, error) {
	v, err := s.Source.Next()
	if err == nil {
		s.sum.add(&v)
	}
	return v, err
}

// State returns the state read so far.
func (s *SummingSource) State() State { return s.sum.state() }
