package share

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// RevokeAllOf revokes up to limit share links of an object that could still work, including those that are suspended, and
// adds their audit records. It reports whether none is left.
func RevokeAllOf(tx *op.Tx, object urn.ID, limit int) (done bool) {
	var live []*row
	byObject.Scan(tx, state.Range{Prefix: objectKey(object)}).Each(func(r *row) bool {
		if !r.hasEnded(tx.Time()) {
			live = append(live, r)
		}
		return len(live) <= limit
	})
	for _, r := range live[:min(len(live), limit)] {
		r.revoke(tx)
	}
	return len(live) <= limit
}

// hasEnded reports whether the share link can never work again.
func (r *row) hasEnded(at state.Time) bool {
	return r.RevokedAt != 0 || r.ConsumedAt != 0 || at >= r.ExpiresAt
}

// revoke ends the share link and adds the audit record.
func (r *row) revoke(tx *op.Tx) {
	before := *r
	r.end(tx)
	r.record(tx, ActionRevoke, &before, r)
}
