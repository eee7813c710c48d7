package unique

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// value records that an object has the values of a digest.
type value struct {
	Build    uint64 `cbor:"1,keyasint"`
	Digest   digest `cbor:"2,keyasint"`
	ObjectID urn.ID `cbor:"3,keyasint"`
}

func valueKey(build uint64, d digest) key.Key { return key.New(valueSpace).Uint64(build).Fixed16(d) }

func (x *value) key() key.Key { return valueKey(x.Build, x.Digest) }

var byHolder = state.IndexOn(holderSpace, func(x *value) []any { return []any{x.Build, x.ObjectID} })

var values = state.NewTable(state.Spec[value]{Space: valueSpace, Key: (*value).key, Indexes: []*state.Index[value]{byHolder}})

// holder returns the object that has a digest; empty if there is none.
func (c *Constraint) holder(v state.View, d digest) urn.ID {
	if d != (digest{}) {
		if x, ok := values.Get(v, valueKey(c.Build, d)); ok {
			return x.ObjectID
		}
	}
	return ""
}

// take gives an object a digest in place of its earlier one. If another object has the digest, take returns it and changes
// nothing. isNew saves the search for the earlier digest.
func (c *Constraint) take(tx *op.Tx, object urn.ID, d digest, isNew bool) (other urn.ID) {
	switch holder := c.holder(tx, d); {
	case holder == object:
		return ""
	case holder != "":
		return holder
	}
	if !isNew {
		c.release(tx, object)
	}
	if d != (digest{}) {
		values.Insert(tx.Tx, &value{c.Build, d, object})
	}
	return ""
}

// release frees the values of an object.
func (c *Constraint) release(tx *op.Tx, object urn.ID) {
	if x, ok := byHolder.Find(tx, c.Build, object); ok {
		values.Delete(tx.Tx, x.key())
	}
}
