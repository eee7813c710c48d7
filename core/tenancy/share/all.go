package share

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// RevokeAllOf revokes up to limit share links of an object that could still work, including those that are suspended, and
// adds their audit records. It keeps the links of the principal except, and reports whether no other is left.
func RevokeAllOf(tx *op.Tx, object, except urn.ID, limit int) (done bool) {
	ends := func(r *row) bool { return !r.hasEnded(tx.Time()) && r.CreatedBy != except }
	live := state.Take(state.Where(state.ChargeLeftovers(tx, byObject.Under(tx, typeOf(object), object)), ends), limit+1)
	for _, r := range live[:min(len(live), limit)] {
		r.revoke(tx)
	}
	return len(live) <= limit
}

// Any reports whether an object has a share link that has not ended.
func Any(v state.View, object urn.ID, at state.Time) bool {
	return state.Any(state.ChargeLeftovers(v, byObject.Under(v, typeOf(object), object)), func(r *row) bool { return !r.hasEnded(at) })
}

// hasEnded reports whether the share link had ended permanently at a time.
func (r *row) hasEnded(at state.Time) bool {
	return r.RevokedAt != 0 && at >= r.RevokedAt || r.ConsumedAt != 0 && at >= r.ConsumedAt || at >= r.ExpiresAt
}

// revoke ends the share link and adds the audit record.
func (r *row) revoke(tx *op.Tx) {
	before := *r
	r.end(tx)
	r.record(tx, ActionRevoke, &before, r)
}

// Live returns up to op.MaxLimit share links of an object that work at the time of the view, newest first. If until is not 0,
// it returns those that were not ended at some time from since to until. It does not check access.
func Live(v *op.View, object urn.ID, since, until state.Time) op.Page[Share] {
	rows := byObject.Before(v, "", typeOf(object), object)
	return op.PageOf(rows, op.Paging{Limit: op.MaxLimit}, func(r *row) (Share, bool) {
		if until == 0 && r.hasEnded(v.At) || until != 0 && (r.CreatedAt > until || r.hasEnded(since)) {
			return Share{}, false
		}
		s := r.shown(v)
		return s, until != 0 || s.Status == StatusActive
	})
}
