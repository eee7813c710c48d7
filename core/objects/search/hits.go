package search

import "github.com/weir-store/weir/core/rules/redaction"

// unreadable is the verdict of a search for a row whose content could not be read.
const unreadable = yes + 1

// hits is the result of a search in a block.
type hits struct {
	// verdicts and ranks have an element for each row.
	verdicts []verdict
	ranks    []uint16
	// lengths and lacks are reused. lacks marks the rows that lack a word of the current term.
	lengths []byte
	lacks   []bool
}

// search sets the hits of a block for a reader with a mask, which may be nil.
func (r *Run) search(h *hits, b *block, mask *redaction.Mask) {
	rows := len(b.ids)
	h.verdicts, h.ranks, h.lengths, h.lacks = zeros(h.verdicts, rows), zeros(h.ranks, rows), zeros(h.lengths, rows), zeros(h.lacks, rows)
	var searched []bool
	if mask != nil || len(r.searchIn) > 0 {
		searched = b.words.places.searched(mask, r.searchIn)
		r.spent += workPerByte * len(searched)
	}
	for row := range h.verdicts {
		h.verdicts[row] = yes
	}
	for i := range r.terms {
		r.spend(rows * len(r.terms[i].words))
		if !h.addTerm(&r.terms[i], b.words, searched) {
			clear(h.verdicts)
			break
		}
	}
	if b.words.find(&word{}, nil, h.lengths) {
		for row, n := range h.lengths {
			if n != 0 {
				h.verdicts[row] = unreadable
			}
		}
	}
}

// addTerm restricts the hits to the rows that satisfy a term. It returns false instead if there are none.
func (h *hits) addTerm(t *term, words *segment, searched []bool) bool {
	clear(h.lacks)
	for i := range t.words {
		if !words.find(&t.words[i], searched, h.lengths) {
			return t.excluded
		}
		for row, n := range h.lengths {
			if n == 0 {
				h.lacks[row] = true
			} else if !t.excluded {
				h.ranks[row] += uint16(n)
			}
		}
	}
	with, without := max(verdictOf(len(t.words) == 1), unknown), no
	if t.excluded {
		with, without = yes-with, yes
	}
	for row, lacks := range h.lacks {
		found := with
		if lacks {
			found = without
		}
		h.verdicts[row] = min(h.verdicts[row], found)
	}
	return true
}

func zeros[T any](s []T, n int) []T { return append(s[:0], make([]T, n)...) }
