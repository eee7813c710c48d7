package objects

import (
	"bytes"
	"cmp"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// SameData reports whether two versions of an object have equal data. It needs no key, since sealed versions have digests. It is false
// if only one of them is sealed, for imports, and for a caller that could learn hidden content from the result.
func SameData(v *op.View, id urn.ID, a, b uint64) bool {
	if a == b {
		return true
	}
	state.Charge(v, 2*state.RecordWork)
	x, ok := FindVersion(v, id, a)
	y, found := FindVersion(v, id, b)
	if !ok || !found {
		return false
	}
	ReadWork.Charge(v, x.Size)
	ReadWork.Charge(v, y.Size)
	if !mayCompare(v, x, y) {
		return false
	}

	if !state.InCommand(v.Now) {
		state.OrZero(Find(v.Now, id)).AuditTested(v)
	}

	data := x.comparable()
	return data != nil && bytes.Equal(data, y.comparable())
}

// mayCompare reports whether the caller can read all of both versions. A credential without a permission scope for that may compare
// the versions of other principals, since it cannot test a guess with them.
func mayCompare(v *op.View, x, y *Version) bool {
	if !v.Decide("read", op.Read, op.Object(x.ObjectID)).Allowed || v.Mask(x.ObjectID) != nil {
		return false
	}
	byCaller := func(x *Version) bool { return cmp.Or(x.OnBehalfOf, x.CreatedBy) == v.Caller.ID }
	return HasReadScope(v, x.ObjectID) || !byCaller(x) && !byCaller(y)
}
