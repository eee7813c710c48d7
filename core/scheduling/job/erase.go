package job

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
)

// A job is deleted with its payload and its result.
var _ = personal.Declare(Ops, jobs, personal.Rows[row]{
	Of: func(s *personal.Subject, r *row) bool { return s.Owns(r.OwnerID, r.OrgID) },
	End: func(tx *op.Tx, r *row) {
		b := newBatch(tx, actionDiscard)
		if j := b.store.job(r.ID); j.ended() {
			b.list(j, audit.JobChange{Outcome: Discarded})
			b.delete(j)
		} else {
			b.kill(j, &Failure{Code: CodeAccessRevoked, Text: "the owner of the job was erased"})
			b.Commit()
			b.delete(j)
		}
		b.Commit()
	},
})
