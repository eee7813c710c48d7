package search

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/weir-store/weir/core/canon"
)

// segment has the words of the rows of a block. It never changes.
type segment struct {
	// entries are sorted by their words. An entry is the length of a word, the word, and its postings. starts has the position of each.
	entries []byte
	starts  []uint32
	places  places
}

// posting is an occurrence of a word in a field. It is encoded as two bytes for the row, one for the length, and a varint for the place.
type posting struct {
	row uint16
	// length is the number of words in the field.
	length byte
	place  uint32
}

func (p posting) append(b []byte) []byte {
	return binary.AppendUvarint(append(b, byte(p.row>>8), byte(p.row), p.length), uint64(p.place))
}

// cutPosting returns the first posting, and those after it.
func cutPosting(b []byte) (p posting, rest []byte) {
	p = posting{row: uint16(b[0])<<8 | uint16(b[1]), length: b[2], place: uint32(b[3])}
	if p.place < 0x80 {
		return p, b[4:]
	}
	place, size := binary.Uvarint(b[3:])
	p.place = uint32(place)
	return p, b[3+size:]
}

func (s *segment) bytes() int { return cap(s.entries) + cap(s.starts)*4 + s.places.bytes() }

func (s *segment) entry(i int) (word, postings []byte) {
	e := s.entries[s.starts[i]:]
	if i+1 < len(s.starts) {
		e = s.entries[s.starts[i]:s.starts[i+1]]
	}
	return e[1 : 1+e[0]], e[1+e[0]:]
}

// begin appends an entry, whose postings must follow.
func (s *segment) begin(word []byte) {
	s.starts = append(s.starts, uint32(len(s.entries)))
	s.entries = append(append(s.entries, byte(len(word))), word...)
}

// find sets the length of the shortest field with a word for each row, and 0 for the rows without it. It looks only at the searched
// places, unless that is nil. It returns false if no row has the word.
func (s *segment) find(w *word, searched []bool, lengths []byte) (found bool) {
	clear(lengths)
	first := sort.Search(len(s.starts), func(i int) bool {
		letters, _ := s.entry(i)
		return bytes.Compare(letters, w.letters) >= 0
	})
	for i := first; i < len(s.starts); i++ {
		letters, postings := s.entry(i)
		if !w.accepts(letters) {
			break
		}
		for len(postings) > 0 {
			var p posting
			p, postings = cutPosting(postings)
			if n := &lengths[p.row]; (len(searched) == 0 || searched[p.place]) && (*n == 0 || p.length < *n) {
				*n, found = p.length, true
			}
		}
	}
	return found
}

// segmentReader reads the entries of a segment in order, for a segment in which the rows have other numbers.
type segmentReader struct {
	*segment
	next int
	// rows has the new number of each row, or -1 for a row that is left out. copied is for placesBuilder.copyOf.
	rows   []int32
	copied []uint32
}

// joinSegments returns a segment with the rows that remain of others. It has no word and no name of the rows that are left out.
func joinSegments(from []segmentReader) *segment {
	joined, places, size := &segment{}, newPlacesBuilder(), 0
	for i := range from {
		from[i].copied = make([]uint32, len(from[i].places))
		size += len(from[i].entries)
	}
	joined.entries = make([]byte, 0, size)
	for {
		var first []byte
		for i := range from {
			if r := &from[i]; r.next < len(r.starts) {
				if word, _ := r.entry(r.next); first == nil || bytes.Compare(word, first) < 0 {
					first = word
				}
			}
		}
		if first == nil {
			return &segment{entries: slices.Clone(joined.entries), starts: slices.Clone(joined.starts), places: places.build()}
		}
		before := len(joined.entries)
		joined.begin(first)
		for i := range from {
			joined.entries = from[i].appendPostings(joined.entries, first, &places)
		}
		if len(joined.entries) == before+1+len(first) {
			joined.entries, joined.starts = joined.entries[:before], joined.starts[:len(joined.starts)-1]
		}
	}
}

// appendPostings moves past the next entry if it has a word, and appends its remaining postings.
func (r *segmentReader) appendPostings(b, word []byte, places *placesBuilder) []byte {
	if r.next == len(r.starts) {
		return b
	}
	letters, postings := r.entry(r.next)
	if !bytes.Equal(letters, word) {
		return b
	}
	r.next++
	for len(postings) > 0 {
		var p posting
		p, postings = cutPosting(postings)
		if row := r.rows[p.row]; row >= 0 {
			b = posting{uint16(row), p.length, places.copyOf(r.places, p.place, r.copied)}.append(b)
		}
	}
	return b
}

// segmentBuilder collects the words of the rows of a block.
type segmentBuilder struct {
	splitter
	dictionary dictionary
	places     placesBuilder
	// postings form a list for each word, from the newest one. last has the position of that for each word, counted from 1.
	postings []linkedPosting
	last     []uint32
}

type linkedPosting struct {
	posting
	earlier uint32
}

// addRow adds the words of a document. If its data cannot be read, the row gets the empty word.
func (b *segmentBuilder) addRow(row int, d *Document) {
	if d.Data == nil {
		b.post(nil, posting{row: uint16(row), length: 1})
	}
	for _, m := range d.topMembers() {
		b.addValue(row, b.places.below(0, false, m.name), canon.NewCursor(m.text))
	}
	d.Work, b.work = d.Work+b.work, 0
}

// addValue adds the words of the next value.
func (b *segmentBuilder) addValue(row int, place uint32, in *canon.Cursor) {
	switch {
	case in.Enter('['):
		elements := b.places.below(place, true, nil)
		for in.More() {
			b.addValue(row, elements, in)
		}
	case in.Enter('{'):
		for in.More() {
			_, name := in.Name()
			b.addValue(row, b.places.below(place, false, name), in)
		}
	default:
		length := byte(min(len(b.split(searchedText(in.Skip()))), maxLength))
		for word := range b.words() {
			b.post(word, posting{uint16(row), length, place})
		}
	}
}

// searchedText returns the content of a JSON string or a number, and nothing for other scalars.
func searchedText(scalar []byte) string {
	switch {
	case scalar[0] == 't', scalar[0] == 'f', scalar[0] == 'n':
		return ""
	case scalar[0] != '"':
		return string(scalar)
	case bytes.IndexByte(scalar, '\\') < 0:
		return string(scalar[1 : len(scalar)-1])
	}
	text, _ := canon.Unquote(scalar)
	return text
}

func (b *segmentBuilder) post(word []byte, p posting) {
	number := b.dictionary.add(word)
	if number == len(b.last) {
		b.last = append(b.last, 0)
	} else if last := &b.postings[b.last[number]-1]; last.row == p.row && last.place == p.place {
		last.length = min(last.length, p.length)
		return
	}
	b.postings = append(b.postings, linkedPosting{p, b.last[number]})
	b.last[number] = uint32(len(b.postings))
}

func (b *segmentBuilder) build() *segment {
	const usualPosting = 4
	words := b.dictionary.len()
	s := &segment{
		entries: make([]byte, 0, words+len(b.dictionary.texts)+usualPosting*len(b.postings)),
		starts:  make([]uint32, 0, words),
		places:  b.places.build(),
	}
	for _, number := range sortTexts(words, b.dictionary.text) {
		s.begin(b.dictionary.text(int(number)))
		for at := b.last[number]; at != 0; at = b.postings[at-1].earlier {
			s.entries = b.postings[at-1].append(s.entries)
		}
	}
	return s
}
