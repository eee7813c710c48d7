package outbox

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// skipDeadline continues skip. Its ID identifies the last row that was read.
	skipDeadline = "outbox_skip"
	skipBatch    = 500
)

var _ = op.NewDeadline(Ops, op.Deadline{Kind: skipDeadline, Handle: func(tx *op.Tx, after string) error {
	skip(tx, urn.ID(after))
	return nil
}})

// SkipPending ends the waiting effects, if the command skips the pending work.
func SkipPending(tx *op.Tx, _ system.PauseInput) error {
	if system.Skips(tx) {
		skip(tx, "")
	}
	return nil
}

// skip marks the skipped rows of one batch as dead, and schedules the next batch.
func skip(tx *op.Tx, after urn.ID) {
	var outcomes []Outcome
	read := 0
	for r := range rows.After(tx, after) {
		if r.Skipped(tx) {
			outcomes = append(outcomes, Outcome{Result: Restored}.Of(r))
		}
		after, read = r.ID, read+1
		if read >= skipBatch {
			break
		}
	}
	settleAll(tx, outcomes...)
	if read == skipBatch {
		deadline.Set(tx, skipDeadline, string(after), tx.Time())
	}
}
