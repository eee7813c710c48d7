package objects

import (
	"bytes"
	"cmp"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Each object except a file is in one of two indexes: byOwner, or byOrg if it belongs to an organization. Their
// keys begin with the owner and end with type and id, so the objects of one type are found directly; a list in order
// of id merges one walk for each type. A principal that leaves an organization loses the objects
// there without a change of their rows. The objects of an environment are in byOwner, with their home in the place of the owner.
var (
	byOwner = &state.Index[Header]{
		Space: key.ObjectOwner,
		Keys: func(h *Header, add func(key.Key)) {
			if h.Position().OrgID == "" && !h.IsFile() {
				add(state.Key(key.ObjectOwner, string(h.holder()), h.Type, h.ID))
			}
		},
	}
	byOrg = &state.Index[Header]{
		Space: key.ObjectOrg,
		Keys: func(h *Header, add func(key.Key)) {
			if org := h.Position().OrgID; org != "" {
				add(state.Key(key.ObjectOrg, string(h.OwnerID), org, h.Type, h.ID))
			}
		},
	}
)

// holder returns the owner of the object, or the name that takes its place in the index.
func (h *Header) holder() urn.ID {
	if h.IsDraft() {
		return DraftHolder(h.HomeID)
	}
	return cmp.Or(h.HomeID, h.OwnerID)
}

// holding is the part of an index with the objects that a principal owns in one organization, or
// without any.
type holding struct{ owner, org urn.ID }

// newHolding returns the holding of a query. Only one that names an organization has its objects.
func newHolding(g op.ObjectQuery) holding {
	if g.OrgID == op.Personal {
		g.OrgID = ""
	}
	return holding{g.Principal, g.OrgID}
}

// key returns the key with the parts after owner and organization.
func (o holding) key(parts ...any) key.Key {
	if o.org == "" {
		return state.Key(key.ObjectOwner, append([]any{string(o.owner)}, parts...)...)
	}
	return state.Key(key.ObjectOrg, append([]any{string(o.owner), o.org}, parts...)...)
}

func (o holding) scan(v state.View, r state.Range) *state.Rows[Header] {
	if o.org == "" {
		return byOwner.Open(v, r)
	}
	return byOrg.Open(v, r)
}

// Owned returns walks that together cover the objects that a principal owns in the organization of
// the query, or without one, in the order of the query: one walk if the query is for a type or
// sorts by type, otherwise one for each type.
func Owned(v state.View, g op.ObjectQuery) []*state.Rows[Header] {
	o := newHolding(g)
	if g.ByType && g.Type == "" {
		r := state.Range{Prefix: o.key(), Reverse: g.Reverse}
		if g.After != "" {
			r.After = o.key(TypeOfLast(v, g), g.After)
		}
		return []*state.Rows[Header]{o.scan(v, r)}
	}
	types := []string{g.Type}
	if g.Type == "" {
		types = TypesUnder(v, o.key())
	}
	walks := make([]*state.Rows[Header], len(types))
	for i, typ := range types {
		r := state.Range{Prefix: o.key(typ), Reverse: g.Reverse}
		if g.After != "" {
			r.After = o.key(typ, g.After)
		}
		walks[i] = o.scan(v, r)
	}
	return walks
}

// Position is the place of an object among the objects of its owner. The zero value is the beginning.
type Position struct {
	OrgID urn.ID
	Type  string
	ID    urn.ID
}

// OwnedAfter calls fn with the objects of a principal after a position, including deleted ones, until
// fn returns false. org selects them like op.ObjectQuery.OrgID. Personal objects come first.
func OwnedAfter(v state.View, owner, org urn.ID, after Position, fn func(h *Header) bool) {
	more := true
	scan := func(index *state.Index[Header], prefix key.Key) {
		r := state.Range{Prefix: prefix}
		if after.ID != "" {
			if k := (holding{owner, after.OrgID}).key(after.Type, after.ID); bytes.HasPrefix(k, prefix) {
				r.After = k
			}
		}
		index.Open(v, r).Each(func(h *Header) bool { more = fn(h); return more })
	}
	if org != "" && org != op.Personal {
		scan(byOrg, holding{owner, org}.key())
		return
	}
	if after.OrgID == "" {
		scan(byOwner, holding{owner: owner}.key())
	}
	if more && org == "" {
		scan(byOrg, state.Key(key.ObjectOrg, string(owner)))
	} else if more && (after.OrgID == "" || after.OrgID == OfferedOrg) {
		scan(byOrg, holding{owner, OfferedOrg}.key())
	}
}

// TypeOfLast returns the type of the object after which a query continues.
func TypeOfLast(v state.View, g op.ObjectQuery) string {
	if g.Type != "" {
		return g.Type
	}
	h, ok := Find(v, g.After)
	if !ok {
		return ""
	}
	return h.Type
}

// lastID sorts after every id.
var lastID = [16]byte(bytes.Repeat([]byte{0xFF}, 16))

// OwnedType returns the type in a key of a walk of Owned.
func OwnedType(k key.Key) string {
	space, d := key.Decode(k)
	_ = d.String()
	if space == key.ObjectOrg.ID {
		d.Fixed16()
	}
	return d.String()
}
