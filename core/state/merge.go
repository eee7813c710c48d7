package state

import (
	"bytes"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Section is an input of Merge: the keys of a table or index that consist of a prefix and an ID.
type Section[R any] struct {
	prefix key.Key
	source source
}

// Section returns the section of the keys that begin with the given parts.
func (t *Table[R]) Section(parts ...any) Section[R] { return Section[R]{t.Key(parts...), t.untyped} }

// Section returns the section of the keys that begin with the given parts.
func (x *Index[R]) Section(parts ...any) Section[R] {
	return Section[R]{Key(x.Space, parts...), x.untyped}
}

// Merge returns the rows of several sections in the order of their IDs, above after, which can be
// empty. A row that is in several sections is decoded and returned once. Merge takes sections, not
// sequences, because iter.Pull would start a goroutine for each.
func Merge[R any](v View, after urn.ID, sections ...Section[R]) iter.Seq[*R] {
	return func(yield func(*R) bool) {
		heads := make([]*mergeHead, len(sections))
		for i, s := range sections {
			heads[i] = &mergeHead{prefix: s.prefix, source: s.source}
		}
		merge(v, after, heads, func(row any) bool { return yield(row.(*R)) })
	}
}

// mergeHead is the position of a merge in one section.
type mergeHead struct {
	prefix key.Key
	source source
	scan   cursor
	// id is the current key without its prefix; nil before the first.
	id []byte
}

// merge calls yield with the row that has the lowest ID, once for each ID.
func merge(v View, after urn.ID, heads []*mergeHead, yield func(row any) bool) {
	var opened []*cursor
	defer func() {
		for _, scan := range opened {
			scan.Close()
		}
	}()
	for _, h := range heads {
		h.scan = openCursor(v, rangeAfter(h.prefix, after), h.source)
		opened = append(opened, &h.scan)
	}
	var done []byte
	for {
		heads = slices.DeleteFunc(heads, func(h *mergeHead) bool {
			if !bytes.Equal(h.id, done) {
				return false
			}
			if !h.scan.Next() {
				return true
			}
			h.id = h.scan.Key()[len(h.prefix):]
			return false
		})
		if len(heads) == 0 {
			return
		}
		lowest := slices.MinFunc(heads, func(a, b *mergeHead) int { return bytes.Compare(a.id, b.id) })
		done = lowest.id
		if !yield(lowest.scan.current()) {
			return
		}
	}
}
