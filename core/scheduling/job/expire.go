package job

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

var (
	_ = op.NewDeadline(Ops, timers("job_lease", (*index.Index).FirstLease, (*Batch).expire))
	_ = op.NewDeadline(Ops, timers("job_retention", (*index.Index).FirstEnded, (*Batch).delete))
)

// timers returns a kind of deadline. Only the first job has one, and its handler ends a batch of those that are due.
func timers(kind string, first func(*index.Index) (urn.ID, state.Time), end func(*Batch, *row)) op.Deadline {
	return op.Deadline{
		Kind: kind,
		Index: func(v state.View, yield func(state.Time, string) bool) {
			if id, at := first(index.Open(v)); at != 0 {
				yield(at, string(id))
			}
		},
		Handle: func(tx *op.Tx, _ string) error {
			b := newBatch(tx, actionComplete)
			for id, at := first(b.store.index); at != 0 && at <= tx.Time() && !b.Full(); id, at = first(b.store.index) {
				end(b, b.store.job(id))
			}
			b.Commit()
			return nil
		},
	}
}
