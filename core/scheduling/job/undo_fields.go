package job

import (
	"slices"

	"github.com/weir-store/weir/core/fieldundo"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// All tenants share the settings of a queue, so the pause of one scope must not block the undo of another.
var _ = op.Declare(Queues, fieldundo.Entity{Name: EntityQueue, HasDefaults: true, Revert: revertFields})

func revertFields(tx *op.Tx, id urn.ID, before, after state.View) error {
	now := settingsOf(tx, string(id))
	was := settingsOf(before, string(id))
	set := settingsOf(after, string(id))
	next := *now

	var u fieldundo.Undo
	fieldundo.Value(&u, &next.Limits, was.Limits, set.Limits)
	fieldundo.Value(&u, &next.Paused, was.Paused, set.Paused)
	next.PausedScopes = fieldundo.Set(now.PausedScopes, was.PausedScopes, set.PausedScopes)
	slices.Sort(next.PausedScopes)
	u.Require(len(next.PausedScopes) <= maxPausedScopes)
	if err := u.Err(); err != nil {
		return err
	}

	if next.equal(now) {
		return op.NothingToRevert("the queue is unchanged")
	}

	queueSettings.Put(tx.Tx, &next)

	return nil
}
