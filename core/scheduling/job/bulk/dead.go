package bulk

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
)

// DeadInput selects dead jobs.
type DeadInput struct {
	Selection
	ErrorCode string     `json:"error_code,omitempty" op:"compared,filter,max=64" doc:"only jobs whose last error has this code"`
	Since     state.Time `json:"since,omitzero" doc:"only jobs that died at or after this time"`
	Until     state.Time `json:"until,omitzero" doc:"only jobs that died before this time"`
}

// Destroys implements op.Destructive.
func (DeadInput) Destroys(verb string) bool { return verb == "discard" }

func (in *DeadInput) matches(j *job.Job) bool {
	return (in.ErrorCode == "" || j.Error != nil && j.Error.Code == in.ErrorCode) && j.FinishedAt >= in.Since && (in.Until == 0 || j.FinishedAt < in.Until)
}

var exampleDead = DeadInput{Selection: Selection{Queue: "reports"}, ErrorCode: "timeout"}

// Redriven is the result of Redrive.
type Redriven struct {
	RedrivenCount  int `json:"redriven_count" doc:"the number of jobs that are queued again"`
	SkippedCount   int `json:"skipped_count" doc:"the number of jobs that stay dead because their unique key is in use, their owner is archived, their organization is frozen, or they are built in"`
	OverLimitCount int `json:"over_limit_count" doc:"the number of jobs that stay dead because too many jobs wait; repeat the call later"`
	Step
}

// Redrive queues the dead jobs of a queue again.
var Redrive = op.NewCommand(Queues, op.Spec[DeadInput, Redriven]{
	Name:     "redrive",
	Schema:   2,
	Since:    feature.JobManagement,
	Summary:  "Queue the dead jobs of a queue again, with all their attempts.",
	Doc:      "It covers the jobs that you may see; with the permission job.work, the jobs of all principals. " + stepsDoc,
	Route:    "POST /v1/queues/{queue}/redrive",
	Access:   op.Anyone("update"),
	Example:  exampleDead,
	Result:   Redriven{RedrivenCount: 12},
	Undo:     op.Final("cancel the jobs; workers may have run them already"),
	Validate: (*DeadInput).validate,
	Prepare: func(env op.Env, in *DeadInput) (string, error) {
		return "", in.prepare(env, job.Dead, func(*op.View) bool { return false })
	},
}, func(tx *op.Tx, in DeadInput) (out Redriven, _ error) {
	v := tx.View()
	out.Step = in.sweep(tx, job.Dead, false, func(j job.Swept) {
		if !in.matches(&j.Job) || !job.Visible(v, j.OwnerID, j.ScopeID, j.OrgID) {
			return
		}

		if tx.CheckFreeze(op.Scope(j.OrgID)) != nil {
			out.SkippedCount++
			return
		}

		switch f := j.Redrive(); {
		case f == nil:
			out.RedrivenCount++
		case f.Code == fault.QuotaExceeded:
			out.OverLimitCount++
		default:
			out.SkippedCount++
		}
	})
	return out, nil
})

// Discarded is the result of Discard.
type Discarded struct {
	DiscardedCount int `json:"discarded_count" doc:"the number of jobs that were deleted"`
	Step
}

// Discard deletes the dead jobs of a queue.
var Discard = op.NewCommand(Queues, op.Spec[DeadInput, Discarded]{
	Name:     "discard",
	Schema:   2,
	Since:    feature.JobManagement,
	Summary:  "Delete the dead jobs of a queue, with their payloads.",
	Doc:      managersDoc + stepsDoc,
	Route:    "POST /v1/queues/{queue}/discard",
	Access:   op.Anyone("update"),
	Faults:   []fault.Code{fault.StepUpRequired},
	Example:  exampleDead,
	Result:   Discarded{DiscardedCount: 12},
	Undo:     op.Final(enqueueAgain),
	Relief:   true,
	Validate: (*DeadInput).validate,
	Prepare:  func(env op.Env, in *DeadInput) (string, error) { return "", in.prepare(env, job.Dead, isAdmin) },
	Frozen:   op.Bookkeeping,
}, func(tx *op.Tx, in DeadInput) (out Discarded, err error) {
	out.Step, err = in.sweepManaged(tx, job.Dead, func(j job.Swept) {
		if in.matches(&j.Job) {
			j.Discard()
			out.DiscardedCount++
		}
	})
	return out, err
})
