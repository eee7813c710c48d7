package grants

import (
	"bytes"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ReceiverSpace is the key space of the index from which lists take their sources.
var ReceiverSpace = space(0xE3E2, "grant_receiver", false)

// byReceiver has the receiver, the organization, the type, the declaration, whether it is an offer, and the object.
var byReceiver = &state.Index[row]{
	Space: ReceiverSpace,
	Keys: func(r *row, add func(key.Key)) {
		for e, to := range r.active {
			var offered uint64
			if to.Offered {
				offered = 1
			}

			add(state.Key(ReceiverSpace, string(to.ID), string(r.OrgID), r.Type, e.Since, e.Name, offered, r.ObjectID))
		}
	},
}

// Source has the objects that one declaration gives to one receiver in one organization, deleted ones included.
type Source struct {
	*Declaration
	Type string
	// Offered reports that they were stored as offers.
	Offered bool
	// Prefix is followed by the ID of an object in each key.
	Prefix key.Key
}

const idBytes = 16

var lastID = bytes.Repeat([]byte{0xFF}, idBytes)

// Sources returns the sources with objects that a receiver has in an organization, or in none. An empty type stands
// for all. It costs one seek, and another for each source.
func Sources(v state.View, receiver, org urn.ID, typ string) (found []Source) {
	own := state.Key(ReceiverSpace, string(receiver), string(org))
	r := state.Range{Prefix: own}
	if typ != "" {
		r.Prefix = slices.Clip(own).String(typ)
	}

	for {
		prefix, ok := firstPrefix(v, r)
		if !ok {
			return found
		}

		r.After = slices.Concat(prefix, lastID)
		if s, ok := sourceAt(v, prefix, len(own)); ok {
			found = append(found, s)
		}
	}
}

// firstPrefix returns the first key of a range without its object.
func firstPrefix(v state.View, r state.Range) (key.Key, bool) {
	state.Charge(v, state.RecordWork)
	keys := byReceiver.Open(v, r)
	defer keys.Close()

	if !keys.Next() {
		return nil, false
	}

	return slices.Clone(keys.Key()[:len(keys.Key())-idBytes]), true
}

// sourceAt returns the source with a prefix, unless its declaration has ended. The type begins at typeAt.
func sourceAt(v state.View, prefix key.Key, typeAt int) (s Source, ok bool) {
	parts := key.DecodeParts(prefix[typeAt:])
	s = Source{Type: parts.String(), Prefix: prefix}
	since := parts.Uint64()
	name := parts.String()
	s.Offered = parts.Uint64() != 0

	if p, known := PolicyOf(v, s.Type); known {
		s.Declaration, ok = p.find(name, since)
	}

	return s, ok
}

// Cursor is a scan of the keys of a source.
type Cursor interface {
	Next() bool
	Key() key.Key
	Close()
}

// Open returns the keys of the source after an object, which may be empty.
func (s *Source) Open(v state.View, after urn.ID, reverse bool) Cursor {
	r := state.Range{Prefix: s.Prefix, Reverse: reverse}
	if id, ok := after.Bytes(); ok {
		r.After = slices.Clip(s.Prefix).Fixed16(id)
	}

	return byReceiver.Open(v, r)
}

// Objects returns the personal objects of a type that grants give to a scope, once for each grant.
func Objects(v state.View, scope urn.ID, typ string) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		each := func(keys Cursor) bool {
			defer keys.Close()

			for keys.Next() {
				if !yield(state.TailID(urn.PrefixObject, keys.Key())) {
					return false
				}
			}

			return true
		}

		for _, s := range Sources(v, scope, "", typ) {
			if !each(s.Open(v, "", false)) {
				return
			}
		}
	}
}
