package state

import (
	"bytes"
	"slices"

	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// The costs of a Walk, in steps of a scan.
const (
	// maxGap is the cost of a point read. A scan ends when it has spent more on the way to one key.
	maxGap = 10
	// bytesPerStep is the size of a skipped value that costs a further step.
	bytesPerStep = 1024
	// minRun is the number of reads after which a scan has repaid its start.
	minRun = 16
	// maxPause is the highest number of point reads between two attempts to scan.
	maxPause = 512
)

// Walk is a View for code that reads many keys in ascending order. It answers from a scan where these keys are close to each other,
// and by point reads elsewhere. It answers as the view below does, for keys in any order. It is not for commands.
type Walk struct {
	View
	spaces []*walkedSpace
}

// walkedSpace is the position of a Walk in one key space.
type walkedSpace struct {
	id uint16
	// history returns the number of earlier revisions of a row; it may be nil.
	history func(value []byte) uint64
	// it is nil, or at the first key from last on. valid is false at the end of the key space.
	it    storage.Iterator
	valid bool
	last  []byte
	// run counts the reads that it has answered.
	run int
	// pause is the number of point reads after the last scan, of which left remain.
	pause, left int
}

// NewWalk returns a Walk that follows no key space yet. It must be closed before v.
func NewWalk(v View) *Walk { return &Walk{View: v} }

// Follow lets the walk scan a key space. A scan passes all revisions of a row, so history estimates their number from its value. It is
// nil for rows that rarely change.
func (w *Walk) Follow(space key.Space, history func(value []byte) uint64) {
	w.spaces = append(w.spaces, &walkedSpace{id: space.ID, history: history})
}

// Close ends the scans.
func (w *Walk) Close() {
	for _, s := range w.spaces {
		s.closeScan()
	}
}

// Raw returns an encoded row. It must not be changed, and is valid until the next read in its key space.
func (w *Walk) Raw(k key.Key) (value []byte, found bool) {
	value, _, found = w.get(k)
	return value, found
}

func (w *Walk) get(k []byte) (value []byte, memo *storage.Memo, found bool) {
	id := key.SpaceID(k)
	i := slices.IndexFunc(w.spaces, func(s *walkedSpace) bool { return s.id == id })
	if i < 0 || !w.spaces[i].seek(w.View, k) {
		return w.View.get(k)
	}
	s := w.spaces[i]
	if !s.valid || !bytes.Equal(s.it.Key(), k) {
		return nil, nil, false
	}
	return s.it.Value(), nil, true
}

// seek moves the scan to the first key from k on. It returns false if a point read is cheaper.
func (s *walkedSpace) seek(v View, k []byte) bool {
	if s.it != nil {
		if bytes.Compare(k, s.last) < 0 {
			return false
		}
		if s.advanceTo(k) {
			s.last = append(s.last[:0], k...)
			s.run++
			return true
		}
		s.closeScan()
		if s.run < minRun {
			s.pause = min(2*s.pause+minRun/4, maxPause)
		} else {
			s.pause = 0
		}
		s.left = s.pause
	}
	if s.left > 0 {
		s.left--
		return false
	}
	_, end := key.Prefix(key.New(key.Space{ID: s.id}))
	s.it = v.scan(bytes.Clone(k), end, false)
	s.last, s.run = append(s.last[:0], k...), 0
	s.step()
	return true
}

// advanceTo steps to the first key from k on, unless that costs more than maxGap.
func (s *walkedSpace) advanceTo(k []byte) bool {
	for cost := uint64(0); s.valid && bytes.Compare(s.it.Key(), k) < 0; s.step() {
		cost++
		if !bytes.Equal(s.it.Key(), s.last) { // a point read would not have copied this value
			cost += uint64(len(s.it.Value()) / bytesPerStep)
		}
		if s.history != nil {
			cost += s.history(s.it.Value()) / 2
		}
		if cost > maxGap {
			return false
		}
	}
	return true
}

func (s *walkedSpace) step() {
	s.valid = s.it.Next()
	if !s.valid && s.it.Err() != nil {
		panic(&EngineError{s.it.Err()})
	}
}

func (s *walkedSpace) closeScan() {
	if s.it != nil {
		s.it.Close()
		s.it = nil
	}
}
