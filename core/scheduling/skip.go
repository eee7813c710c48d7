package scheduling

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// skipRow is the time at which the cluster was last resumed without its pending work. One row serves all schedules, so that
// the cost of that command does not depend on their number.
type skipRow struct {
	At state.Time `cbor:"1,keyasint"`
}

var skips = state.TableOn(key.ScheduleSkip, func(*skipRow) []any { return nil })

// SkipPending drops the missed occurrences of schedules, if the command skips the pending work.
func SkipPending(tx *op.Tx, _ system.PauseInput) error {
	if system.Skips(tx) && feature.Jobs.Enabled(tx) {
		skips.Put(tx.Tx, &skipRow{tx.Time()})
	}
	return nil
}

// droppedUntil returns the time up to which occurrences create no jobs; 0 if there is none.
func droppedUntil(v state.View) state.Time {
	return state.OrZero(skips.Find(v)).At
}
