package quota

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Room counts objects towards a hard quota one by one, for commands whose items fail separately. The zero value has no limit.
type Room struct {
	limited     bool
	limit, used int64
}

// RoomForObjects returns the room for objects that are shared into a scope.
func RoomForObjects(tx *op.Tx, scope urn.ID) Room {
	r, ok := find(tx, scope)
	if !ok || r.limit(Objects) == nil || slices.Contains(r.Soft, Objects) {
		return Room{}
	}
	limit := *r.limit(Objects)
	return Room{limited: true, limit: limit, used: used(tx, scope, Objects, tx.Time(), limit)}
}

// Take counts one more object, or returns a fault if there is no room for it.
func (r *Room) Take() error {
	if r.limited && r.used >= r.limit {
		return exceeded(Objects, r.limit)
	}
	r.used++
	return nil
}
