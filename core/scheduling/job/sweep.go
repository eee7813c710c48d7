package job

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Swept is a job that Sweep has found.
type Swept struct {
	Job
	batch *Batch
	row   *row
}

// Sweep passes jobs to change, which must check access, until it has changed limit jobs or the command is full. It returns
// the cursor of the next step; empty after the last one.
func Sweep(tx *op.Tx, in ListInput, search Search, limit int, change func(j Swept)) (next urn.ID) {
	b, begun := newBatch(tx, actionCancel), false
	next = in.scan(tx.View(), b.store, search, func(j *row) bool {
		if len(b.listed)+len(b.dead) >= limit || b.Full() || begun && b.exhausted() {
			return false
		}
		begun = true
		b.bytes += len(j.Payload)
		if j.Error != nil {
			b.bytes += len(j.Error.Text)
		}
		change(Swept{j.summary(), b, j})
		return true
	})
	b.Commit()
	return next
}

// Cancel ends a queued job, or asks the worker of a running one to stop.
func (j Swept) Cancel() { j.batch.cancel(j.row) }

// Kill makes a queued or running job dead.
func (j Swept) Kill(why *Failure) { j.batch.kill(j.row, why) }

// Redrive queues a dead job. A fault changes nothing.
func (j Swept) Redrive() *fault.Fault {
	j.batch.action = actionRedrive
	return j.batch.redrive(j.row)
}

// Discard deletes a dead job.
func (j Swept) Discard() {
	j.batch.action = actionDiscard
	j.batch.list(j.row, audit.JobChange{Outcome: Discarded})
	j.batch.delete(j.row)
}
