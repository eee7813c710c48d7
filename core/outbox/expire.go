package outbox

import (
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	endDeadline = "outbox"
	// keepDead is how long a dead row stays listed.
	keepDead = 30 * 24 * time.Hour
)

// end returns the time at which the row expires or is deleted; 0 if there is none.
func (r Row) end() state.Time {
	if r.Status == Dead {
		return later(r.Error.At, keepDead)
	}
	return r.ExpiresAt
}

var _ = op.NewDeadline(Ops, op.Deadline{Kind: endDeadline, Handle: func(tx *op.Tx, id string) error {
	switch r, ok := Load(tx, urn.ID(id)); {
	case !ok || r.end() == 0 || r.end() > tx.Time():
	case r.Status == Dead:
		Delete(tx, r.ID)
	default:
		settleAll(tx, Outcome{Result: Expired}.Of(r))
	}
	return nil
}})
