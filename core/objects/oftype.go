package objects

import (
	"bytes"
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// OfType returns the objects of a type, including deleted ones, each with a position after which another walk at the same
// revision can continue. If org is not empty, it selects the objects of that organization.
//
// The indexes begin with the owner, so the walk seeks from one owner to the next. It yields a nil header for each seek, which
// lets the caller limit its work.
func OfType(v state.View, typ string, org urn.ID, after key.Key) iter.Seq2[key.Key, *Header] {
	return ofType(v, typ, org, after, (*state.Rows[Header]).Row)
}

// ofType is OfType with a function that returns the header of the current row of an index.
func ofType(v state.View, typ string, org urn.ID, after key.Key, load loadFunc) iter.Seq2[key.Key, *Header] {
	return func(yield func(key.Key, *Header) bool) {
		for _, index := range []*state.Index[Header]{byOwner, byOrg} {
			r := state.Range{Prefix: state.Key(index.Space)}
			if bytes.Compare(after, r.Prefix) > 0 {
				r.After = after
			}
			for more := org == "" || index == byOrg; more; {
				if r.After, more = walkType(index.Open(v, r), typ, org, load, yield); !more && r.After != nil {
					return
				}
			}
		}
	}
}

type loadFunc func(rows *state.Rows[Header]) *Header

// walkType yields rows as long as they have the type, and returns the position of the next seek. more is false if yield
// ended the walk, or with a nil position at the end of the index.
func walkType(
	rows *state.Rows[Header], typ string, org urn.ID, load loadFunc, yield func(key.Key, *Header) bool,
) (position key.Key, more bool) {
	defer rows.Close()
	for rows.Next() {
		k := rows.Key()
		at := holdingOf(k)
		wanted := holding{at.owner, cmp.Or(org, at.org)}.key(typ)
		if !bytes.HasPrefix(k, wanted) {
			if bytes.Compare(k, wanted) > 0 {
				wanted = append(at.key(), 0xFF) // after all types
			}
			return wanted, yield(wanted, nil)
		}
		if !yield(k, load(rows)) {
			return k, false
		}
	}
	return nil, false
}

// holdingOf returns the holding in a key of byOwner or byOrg.
func holdingOf(k key.Key) holding {
	space, d := key.Decode(k)
	o := holding{owner: urn.ID(d.String())}
	if space == key.ObjectOrg.ID {
		o.org = urn.FromBytes(urn.PrefixOrg, d.Fixed16())
	}
	return o
}

// LastDeletion returns the ID of the newest tombstone of an object; empty if it was never deleted.
func LastDeletion(v state.View, object urn.ID) urn.ID {
	if t, ok := lastTombstone(v, object); ok {
		return t.ID
	}
	return ""
}
