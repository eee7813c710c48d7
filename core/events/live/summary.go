package live

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/objects/search"
)

// Summary describes the changes that may concern a stream more coarsely than its Follower, in little and contiguous
// memory. With a thousand streams, fetching their followers into the caches of the processor would be most of the work.
type Summary struct {
	// Position is the last entry that the stream has read or skipped.
	Position audit.Position

	clues []clue
	// ids has the objects that concern the stream whatever they are.
	ids bitset
	// wantsEvents reports that any event may concern it, except a write or a share.
	wantsEvents bool
}

// clue describes some objects by their type and their holders, and perhaps by the values at one path.
type clue struct {
	typ     token
	holders bitset
	// path is nil if the data do not count. pathToken is its token.
	path      search.Path
	pathToken token
	values    bitset
}

// bitset is a set of tokens that can seem to have further ones.
type bitset [4]uint64

var fullBitset = bitset{^uint64(0), ^uint64(0), ^uint64(0), ^uint64(0)}

func (b *bitset) add(all ...token) {
	for _, t := range all {
		b[t>>6&3] |= 1 << (t & 63)
	}
}

func (b *bitset) has(t token) bool { return b[t>>6&3]&(1<<(t&63)) != 0 }

func (b *bitset) meets(other *bitset) bool {
	return b[0]&other[0]|b[1]&other[1]|b[2]&other[2]|b[3]&other[3] != 0
}

func (b *bitset) addValues(values []search.Value) {
	for _, v := range values {
		b.add(hash(string(v)))
	}
}

// Skip is Follower.Skip, but can return false for a batch that the follower skips.
func (s *Summary) Skip(b *Batch) bool { return b.skip(&s.Position, s.mayConcern) }

func (s *Summary) mayConcern(c *change) bool {
	if len(c.subjects) > 0 || (s.wantsEvents && !c.isWriteOrShare()) {
		return true
	}

	for _, o := range c.objects {
		if s.ids.has(o.token) || s.ids.has(o.origin) {
			return true
		}

		for i := range s.clues {
			if s.clues[i].fits(o) {
				return true
			}
		}
	}

	return false
}

func (c *clue) fits(o *changedObject) bool {
	if !o.hasType(c.typ) || !c.holders.meets(&o.holders().bits) {
		return false
	}

	return c.path == nil || c.values.meets(o.valuesAt(c.path, c.pathToken))
}

// summarize adds the interest of a list to a summary.
func (i *interest) summarize(s *Summary) {
	s.ids.add(slices.Concat(i.reached, i.links)...)

	for _, typ := range i.reachedTypes {
		s.clues = append(s.clues, clue{typ: typ, holders: fullBitset})
	}

	for _, d := range i.dependencies {
		c := clue{typ: d.typ}
		c.holders.add(d.holders...)
		if d.readsAll {
			c.holders.add(i.caller.reach.holders...)
		}

		if path, values := d.Equality(); path != nil && !i.inBranch && !path.MayBeHidden(d.mask) {
			c.path = path
			c.pathToken = hash(path.String())
			c.values.addValues(values)
		}

		s.clues = append(s.clues, c)
	}
}
