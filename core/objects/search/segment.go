package search

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sort"
	"strings"
)

// segment has the words of consecutive rows of a table. It never changes, and contains no pointers.
type segment struct {
	rows int
	// entries are sorted by their words. An entry is the length of a word, the word, and its postings. starts has the position of each.
	entries []byte
	starts  []uint32
}

const (
	// postingSize is the size of a posting: two bytes for the row in its segment, and one for the length of the shortest field with the word.
	postingSize = 3
	// Segments are merged up to these sizes.
	maxSegmentRows  = 16 << 10
	maxSegmentBytes = 4 << 20
)

func (s *segment) entry(i int) (word, postings []byte) {
	e := s.entries[s.starts[i]:]
	if i+1 < len(s.starts) {
		e = s.entries[s.starts[i]:s.starts[i+1]]
	}
	return e[1 : 1+e[0]], e[1+e[0]:]
}

// add appends an entry unless it has no postings.
func (s *segment) add(word, postings []byte) {
	if len(postings) > 0 {
		s.starts = append(s.starts, uint32(len(s.entries)))
		s.entries = append(append(append(s.entries, byte(len(word))), word...), postings...)
	}
}

// clipped returns the segment without spare capacity.
func (s *segment) clipped() *segment {
	return &segment{rows: s.rows, entries: slices.Clone(s.entries), starts: slices.Clone(s.starts)}
}

// find sets the length of the shortest field with a word for each row, and 0 for the rows without it.
func (s *segment) find(w *word, lengths []byte) {
	clear(lengths)
	first := sort.Search(len(s.starts), func(i int) bool {
		letters, _ := s.entry(i)
		return bytes.Compare(letters, w.letters) >= 0
	})
	for i := first; i < len(s.starts); i++ {
		letters, postings := s.entry(i)
		if !w.accepts(letters) {
			return
		}
		for ; len(postings) > 0; postings = postings[postingSize:] {
			if n := &lengths[binary.BigEndian.Uint16(postings)]; *n == 0 || postings[2] < *n {
				*n = postings[2]
			}
		}
	}
}

func appendPosting(b []byte, row int, length byte) []byte {
	return append(b, byte(row>>8), byte(row), length)
}

// appendMoved appends postings with the rows that to returns, and omits those for which it returns -1.
func appendMoved(b, postings []byte, to func(row int) int) []byte {
	for ; len(postings) > 0; postings = postings[postingSize:] {
		if row := to(int(binary.BigEndian.Uint16(postings))); row >= 0 {
			b = appendPosting(b, row, postings[2])
		}
	}
	return b
}

// merge returns a segment with the rows of a, followed by the rows of b.
func merge(a, b *segment) *segment {
	both := segment{rows: a.rows + b.rows, entries: make([]byte, 0, len(a.entries)+len(b.entries))}
	var postings []byte
	for i, j := 0, 0; i < len(a.starts) || j < len(b.starts); {
		var wordA, wordB, inA, inB []byte
		if i < len(a.starts) {
			wordA, inA = a.entry(i)
		}
		if j < len(b.starts) {
			wordB, inB = b.entry(j)
		}
		switch order := bytes.Compare(wordA, wordB); {
		case inB == nil, inA != nil && order < 0:
			inB, i = nil, i+1
		case inA == nil, order > 0:
			wordA, inA, j = wordB, nil, j+1
		default:
			i, j = i+1, j+1
		}
		postings = appendMoved(append(postings[:0], inA...), inB, func(row int) int { return a.rows + row })
		both.add(wordA, postings)
	}
	return both.clipped()
}

// keep returns a segment with the rows for which kept returns true.
func (s *segment) keep(kept func(row int) bool) *segment {
	var rest segment
	to := make([]int, s.rows)
	for row := range to {
		to[row] = -1
		if kept(row) {
			to[row] = rest.rows
			rest.rows++
		}
	}
	var postings []byte
	for i := range s.starts {
		word, old := s.entry(i)
		postings = appendMoved(postings[:0], old, func(row int) int { return to[row] })
		rest.add(word, postings)
	}
	return rest.clipped()
}

// appendSegment appends a segment to a copy of a list. It merges segments of similar sizes, so each posting is copied a few times.
func appendSegment(list []*segment, s *segment) []*segment {
	for ; len(list) > 0; list = list[:len(list)-1] {
		last := list[len(list)-1]
		if last.rows > 2*s.rows || last.rows+s.rows > maxSegmentRows || len(last.entries)+len(s.entries) > maxSegmentBytes {
			break
		}
		s = merge(last, s)
	}
	return append(slices.Clip(list), s)
}

// segmentBuilder collects the words of consecutive rows.
type segmentBuilder struct {
	splitter
	rows     int
	position map[string]int
	entries  []builtEntry
}

type builtEntry struct {
	word     string
	postings []byte
}

// addRow adds the words of a document, or nothing for nil. If its data cannot be read, the row gets the empty word.
func (b *segmentBuilder) addRow(d *Document) {
	switch {
	case d == nil:
	case d.Data == nil:
		b.post(nil, 1)
	default:
		eachField(d.data(), dataPath(), func(_ Path, text string) {
			length := byte(min(len(b.split(text)), maxLength))
			for word := range b.words() {
				b.post(word, length)
			}
		})
	}
	b.rows++
}

func (b *segmentBuilder) post(word []byte, length byte) {
	i, known := b.position[string(word)]
	if !known {
		i, b.entries = len(b.entries), append(b.entries, builtEntry{word: string(word)})
		b.position[b.entries[i].word] = i
	}
	e := &b.entries[i]
	if n := len(e.postings); n > 0 && int(binary.BigEndian.Uint16(e.postings[n-postingSize:])) == b.rows {
		e.postings[n-1] = min(e.postings[n-1], length)
	} else {
		e.postings = appendPosting(e.postings, b.rows, length)
	}
}

func (b *segmentBuilder) segment() *segment {
	slices.SortFunc(b.entries, func(x, y builtEntry) int { return strings.Compare(x.word, y.word) })
	s := segment{rows: b.rows}
	for _, e := range b.entries {
		s.add([]byte(e.word), e.postings)
	}
	return s.clipped()
}
