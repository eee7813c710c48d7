package bulk

import (
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/urn"
)

const (
	ownerDeadline = "job_owner"
	// firstStep is the number of jobs that end in the command that archives their owner. Each audit entry of the command
	// lowers it, so that a batch or a rollback can archive many owners.
	firstStep = 50
)

var _ = op.NewDeadline(job.Ops, op.Deadline{Kind: ownerDeadline, Cause: deadline.OfPrincipal, Handle: func(tx *op.Tx, owner string) error {
	endOwned(tx, urn.ID(owner), maxStep)
	return nil
}})

// EndOwned ends the first jobs of an archived principal.
func EndOwned(tx *op.Tx, in identity.ArchiveInput) error {
	endOwned(tx, in.ID, firstStep-len(tx.Records()))
	return nil
}

// endOwned ends some jobs of an archived principal, and leaves the others to a deadline. They are dead and not cancelled, so
// that they can be redriven if a rollback restores the principal.
func endOwned(tx *op.Tx, owner urn.ID, limit int) {
	if !feature.JobsOfArchivedOwners.Enabled(tx) || !job.OwnerArchived(tx, owner) {
		return
	}
	in := job.ListInput{Status: index.Pending, Filter: job.Filter{OwnerID: owner}}
	kill := func(j job.Swept) {
		j.Kill(&job.Failure{Code: job.CodeAccessRevoked, Text: "the owner of the job was archived"})
	}
	if limit <= 0 || job.Sweep(tx, in, job.Search{Everywhere: true}, limit, kill) != "" {
		deadline.Set(tx, ownerDeadline, string(owner), tx.Time()+1)
	}
}
