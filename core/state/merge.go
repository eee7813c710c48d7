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
	open   func(View, Range) *Rows[R]
}

// Section returns the section of the keys that begin with the given parts.
func (t *Table[R]) Section(parts ...any) Section[R] { return Section[R]{t.Key(parts...), t.Open} }

// Section returns the section of the keys that begin with the given parts.
func (x *Index[R]) Section(parts ...any) Section[R] {
	return Section[R]{Key(x.Space, parts...), x.Open}
}

// Merge returns the rows of several sections in the order of their IDs, above after, which can be
// empty. A row that is in several sections is decoded and returned once. Merge takes sections, not
// sequences, because iter.Pull would start a goroutine for each.
func Merge[R any](v View, after urn.ID, sections ...Section[R]) iter.Seq[*R] {
	return func(yield func(*R) bool) {
		var heads []*mergeHead
		var scans []*Rows[R]
		defer func() {
			for _, rows := range scans {
				rows.Close()
			}
		}()
		for i, s := range sections {
			r := Range{Prefix: s.prefix}
			if after != "" {
				r.After = appendParts(slices.Clip(s.prefix), after)
			}
			scans = append(scans, s.open(v, r))
			heads = append(heads, &mergeHead{scan: scans[i], section: i, prefix: len(s.prefix)})
		}
		merge(heads, func(section int) bool { return yield(scans[section].Row()) })
	}
}

// mergeHead is the position of a merge in one section.
type mergeHead struct {
	scan interface {
		Next() bool
		Key() key.Key
	}
	section, prefix int
	// id is the current key without its prefix; nil before the first.
	id []byte
}

// merge calls yield with the section that is at the lowest ID, once for each ID.
func merge(heads []*mergeHead, yield func(section int) bool) {
	var done []byte
	for {
		heads = slices.DeleteFunc(heads, func(h *mergeHead) bool {
			if !bytes.Equal(h.id, done) {
				return false
			}
			if !h.scan.Next() {
				return true
			}
			h.id = h.scan.Key()[h.prefix:]
			return false
		})
		if len(heads) == 0 {
			return
		}
		lowest := slices.MinFunc(heads, func(a, b *mergeHead) int { return bytes.Compare(a.id, b.id) })
		done = lowest.id
		if !yield(lowest.section) {
			return
		}
	}
}
