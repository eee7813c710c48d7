package job

import (
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Only the settings of queues have a history; jobs have none.
var _ = op.NewEntity(Queues, op.Entity{
	Name:  EntityQueue,
	Since: feature.Jobs,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		s, ok := queueSettings.Get(v, queueKey(string(id)))
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: EntityQueue, Ended: s.equal(&Settings{}), State: s, Content: s}, true
	},
	Rights: op.Holders([]op.Permission{op.ReadOps, op.ReadAudit, op.Operate, op.Administer}, op.Operate, op.Administer),
	Revert: func(tx *op.Tx, id urn.ID, past state.View) error {
		was := settingsOf(past, string(id))
		if was.equal(settingsOf(tx, string(id))) {
			return op.NothingToRevert("the queue is unchanged")
		}
		queueSettings.Put(tx.Tx, was)
		return nil
	},
})

func (s *Settings) equal(other *Settings) bool {
	return s.Limits == other.Limits && s.Paused == other.Paused && slices.Equal(s.PausedScopes, other.PausedScopes)
}
