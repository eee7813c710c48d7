package grants

import (
	"iter"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// row has the results of the declarations for one object. It stays when the object is deleted, as shares do.
type row struct {
	ObjectID urn.ID  `cbor:"1,keyasint"`
	Type     string  `cbor:"2,keyasint"`
	OrgID    urn.ID  `cbor:"3,keyasint,omitempty"`
	Entries  []entry `cbor:"4,keyasint"`
	// AcceptedUnbuilt reports that a new owner has accepted the object while the row could lack some IDs of its data.
	// A build suspends the IDs that it finds for the first time.
	AcceptedUnbuilt bool `cbor:"5,keyasint,omitempty"`
}

// entry is the result of one declaration.
type entry struct {
	Name  string `cbor:"1,keyasint,omitempty"`
	Since uint64 `cbor:"2,keyasint,omitempty"`
	// Holds reports whether the object matches when, or the target is admitted. Principals stay in an entry that does
	// not hold, so that their answers to the offers last. A target stays, so that a step can admit it.
	Holds     bool       `cbor:"3,keyasint,omitempty"`
	Receivers []Receiver `cbor:"4,keyasint"`
}

// Receiver is a principal or a scope that gets access, or the target of the reference with inherit.
type Receiver struct {
	ID urn.ID `cbor:"1,keyasint"`
	// The other fields are only for principals. GivenBy has added the ID.
	GivenBy urn.ID     `cbor:"2,keyasint,omitempty"`
	GivenAt state.Time `cbor:"3,keyasint,omitempty"`
	// Offered reports that the grant was stored as an offer, and was not accepted since.
	Offered bool `cbor:"4,keyasint,omitempty"`
	// Suspended reports that the receiver has declined, or that a new owner has accepted the object.
	Suspended bool `cbor:"5,keyasint,omitempty"`
}

// OfferedBy returns consent.Grant.OfferedBy.
func (r *Receiver) OfferedBy() urn.ID {
	if r.Offered {
		return r.GivenBy
	}

	return ""
}

var rowSpace = space(0xE3E1, "grant", true)

var rows = state.NewTable(state.Spec[row]{
	Space:      rowSpace,
	Key:        func(r *row) key.Key { return rowKey(r.ObjectID) },
	Derived:    true,
	Cacheable:  state.AlwaysCacheable[row],
	References: func(r *row, to func(key.Key)) { to(state.Key(key.Object, r.ObjectID)) },
	Indexes:    []*state.Index[row]{byReceiver, byOffer},
})

func rowKey(object urn.ID) key.Key { return state.Key(rowSpace, object) }

// load returns the row of an object, which can be empty, and charges it. Callers must not change it.
func load(v state.View, object urn.ID) *row {
	r, ok := rows.Peek(v, rowKey(object))
	if !ok {
		r = &row{ObjectID: object}
	}

	state.Charge(v, state.RecordWork+r.size()*4*state.StepWork)

	return r
}

// size returns the number of receivers.
func (r *row) size() (n int) {
	for i := range r.Entries {
		n += len(r.Entries[i].Receivers)
	}

	return n
}

// Keys estimates the number of keys that a change of the access to an object writes. The ID can be of any entity.
func Keys(v state.View, object urn.ID) int {
	if !urn.IsValid(object, urn.PrefixObject) {
		return 0
	}

	h, ok := objects.Find(v, object)
	if !ok || !Applies(v, h.Type, "") {
		return 0
	}

	const keysOfOffer = 3

	return 1 + 2*keysOfOffer*max(load(v, object).size(), 1)
}

// entryOf returns the entry with a name, which can be from an earlier declaration, or else an empty one.
func (r *row) entryOf(name string) *entry {
	at := slices.IndexFunc(r.Entries, func(e entry) bool { return e.Name == name })
	if at < 0 {
		return &entry{}
	}

	return &r.Entries[at]
}

func (e *entry) receiver(id urn.ID) (Receiver, bool) {
	at := slices.IndexFunc(e.Receivers, func(r Receiver) bool { return r.ID == id })
	if at < 0 {
		return Receiver{}, false
	}

	return e.Receivers[at], true
}

// active returns the receivers that get access unless their declaration has ended.
func (r *row) active(yield func(*entry, *Receiver) bool) {
	for i := range r.Entries {
		e := &r.Entries[i]
		for k := range e.Receivers {
			if e.Holds && !e.Receivers[k].Suspended && !yield(e, &e.Receivers[k]) {
				return
			}
		}
	}
}

func (r *row) equal(other *row) bool {
	sameEntries := slices.EqualFunc(r.Entries, other.Entries, func(a, b entry) bool {
		return a.Name == b.Name && a.Since == b.Since && a.Holds == b.Holds && slices.Equal(a.Receivers, b.Receivers)
	})

	return sameEntries && r.AcceptedUnbuilt == other.AcceptedUnbuilt && (r.OrgID == other.OrgID || len(r.Entries) == 0)
}

// replace stores the row in place of an earlier one, unless they are equal.
func (r *row) replace(tx *op.Tx, was *row) {
	if r.equal(was) {
		return
	}

	tx.ManyKeys = true
	if len(r.Entries) == 0 && !r.AcceptedUnbuilt {
		rows.Delete(tx.Tx, rowKey(r.ObjectID))
		return
	}

	rows.Put(tx.Tx, r)
}

// Held is a declaration whose condition an object meets, with its receivers. These include the suspended ones.
type Held struct {
	*Declaration
	Receivers []Receiver
}

// Of returns the declarations that give access to an object, whatever its lifecycle is.
func Of(v state.View, h *objects.Header) iter.Seq[Held] {
	return func(yield func(Held) bool) {
		p, ok := PolicyOf(v, h.Type)
		if !ok || len(p.Declarations) == 0 || !takesPart(h) {
			return
		}

		for _, e := range load(v, h.ID).Entries {
			if d, ok := p.find(e.Name, e.Since); ok && e.Holds && !yield(Held{d, e.Receivers}) {
				return
			}
		}
	}
}

// Target returns the object whose readers also read another one, whatever the lifecycles of both are.
func Target(v state.View, h *objects.Header) (*objects.Header, bool) {
	if !Inherits(v, h.Type) {
		return nil, false
	}

	for held := range Of(v, h) {
		if held.Inherits() {
			state.Charge(v, state.RecordWork)
			target, ok := objects.Find(v, held.Receivers[0].ID)

			return target, ok && held.Fits(target, h.OrgID)
		}
	}

	return nil, false
}

// Fits reports whether an object can be the target of a reference with inherit, for the objects of an organization.
func (d *Declaration) Fits(target *objects.Header, org urn.ID) bool {
	return target.Type == d.TargetType && target.OrgID == org && !target.IsDraft()
}

// takesPart reports whether the data of an object can give access to it. In an environment only its roles count.
func takesPart(h *objects.Header) bool { return h.HomeID == "" && !h.IsImport() && !h.IsFile() }
