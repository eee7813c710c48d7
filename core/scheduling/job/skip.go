package job

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

const (
	// skipDeadline continues skip. Its ID identifies the last job that was read.
	skipDeadline = "job_skip"
	// resumeRows is the part of the writes of cluster.resume that jobs may use.
	resumeRows = 300
)

var _ = op.NewDeadline(Ops, op.Deadline{Kind: skipDeadline, Handle: func(tx *op.Tx, after string) error {
	skip(tx, urn.ID(after), fullRows)
	return nil
}})

// SkipPending ends the waiting jobs, if the command skips the pending work.
func SkipPending(tx *op.Tx, _ system.PauseInput) error {
	if system.Skips(tx) {
		skip(tx, "", resumeRows)
	}
	return nil
}

// skipped reports whether cluster.resume skipped a job that has not ended. It must not run.
func (j *row) skipped(v state.View) bool { return j.Revision < system.SkippedAt(v) }

func restored() *Failure {
	return &Failure{CodeRestored, "the cluster was resumed with pending: skip; redrive the job unless it has run already"}
}

// skip sets aside the skipped jobs of one batch, and schedules the next batch.
func skip(tx *op.Tx, after urn.ID, rows int) {
	b := newBatch(tx, actionCancel)
	open := b.store.index.All(index.Pending)
	for read := 1; ; read++ {
		if after, _ = index.Next(after, open); after == "" {
			break
		}
		j := b.store.job(after)
		if j.skipped(tx) {
			b.kill(j, restored())
		}
		if read == rows || b.rows() >= rows {
			deadline.Set(tx, skipDeadline, string(j.ID), tx.Time())
			break
		}
	}
	b.Commit()
}
