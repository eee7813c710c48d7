package search

import (
	"slices"

	"github.com/weir-store/weir/core/rules/redaction"
)

// place is a position in the data of the objects of a block: a member of the map at its parent, or the elements of the list there.
type place struct {
	parent  uint32
	element bool
	name    string
}

// places form a tree. The first one is the whole data, and each other one follows its parent.
type places []place

func (all places) bytes() int {
	const placeSize = 24
	n := cap(all) * placeSize
	for i := range all {
		n += len(all[i].name)
	}
	return n
}

// searched reports for each place whether a search covers it: a mask does not hide it, and it is in one of the paths, if there are any.
func (all places) searched(mask *redaction.Mask, paths []Path) []bool {
	type state struct {
		at redaction.Position
		// depth is the length of the path of the place. candidates has a bit for each of the paths that agree with it.
		depth, candidates int
		inside            bool
	}
	states, searched := make([]state, len(all)), make([]bool, len(all))
	for i, p := range all {
		s := states[p.parent]
		switch {
		case i == 0:
			s = state{at: mask.Root(), depth: 1, candidates: 1<<len(paths) - 1, inside: len(paths) == 0}
		case p.element:
			s.at = s.at.Element()
		default:
			for j, path := range paths {
				if s.inside || s.candidates&(1<<j) == 0 || path[s.depth] != p.name {
					s.candidates &^= 1 << j
				} else if len(path) == s.depth+1 {
					s.inside = true
				}
			}
			s.at, s.depth = s.at.Member(p.name), s.depth+1
		}
		states[i], searched[i] = s, s.inside && !s.at.Hidden()
	}
	return searched
}

// placesBuilder numbers places.
type placesBuilder struct {
	places  places
	numbers map[place]uint32
}

func newPlacesBuilder() placesBuilder {
	return placesBuilder{places: places{{}}, numbers: map[place]uint32{}}
}

// below returns the number of a member of a place, or of its elements.
func (b *placesBuilder) below(parent uint32, element bool, name []byte) uint32 {
	number, known := b.numbers[place{parent, element, string(name)}]
	if !known {
		p := place{parent, element, string(name)}
		number, b.places = uint32(len(b.places)), append(b.places, p)
		b.numbers[p] = number
	}
	return number
}

// copyOf returns the number for a place of another tree. copied has the numbers that it has returned for that tree.
func (b *placesBuilder) copyOf(from places, number uint32, copied []uint32) uint32 {
	if number != 0 && copied[number] == 0 {
		p := &from[number]
		copied[number] = b.below(b.copyOf(from, p.parent, copied), p.element, []byte(p.name))
	}
	return copied[number]
}

func (b *placesBuilder) build() places { return slices.Clone(b.places) }
