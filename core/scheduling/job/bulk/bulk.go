// Package bulk changes any number of jobs, in steps that each fit into one command.
package bulk

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/urn"
)

// maxStep is the number of jobs that one command changes. Its audit entry lists them all.
const maxStep = 500

// Queues are the operations on queues, including the commands of this package.
var Queues = job.Queues

var enqueueAgain = fault.Reason("jobs-removed", "enqueue the jobs again")

// Selection selects jobs of a queue.
type Selection struct {
	Queue   string     `json:"queue" op:"path,compared" doc:"the queue"`
	Name    string     `json:"name,omitempty" op:"compared,filter,max=128" doc:"only jobs with this name"`
	ScopeID urn.ID     `json:"scope_id,omitempty" op:"filter,id=scp|org" doc:"only jobs of this scope"`
	OwnerID urn.ID     `json:"owner_id,omitempty" op:"filter,id=principal" doc:"only jobs of this principal"`
	Cursor  urn.ID     `json:"cursor,omitempty" op:"id=job" doc:"next_cursor of the previous step; absent in the first"`
	Reach   *job.Reach `json:"reach,omitempty" op:"prepared,schema=2,since=12" doc:"the scopes to search, for a caller with many memberships"`
}

func (in *Selection) validate() *fault.Fault { return job.CheckQueue("/queue", in.Queue) }

// Step is the position after one call.
type Step struct {
	NextCursor op.Cursor `json:"next_cursor" doc:"pass it as cursor for the next step; null after the last one"`
	HasMore    bool      `json:"has_more" doc:"whether further jobs may match"`
}

const stepsDoc = "One call changes up to 500 jobs: repeat it with next_cursor until has_more is false. The command line does so itself."

func (in *Selection) list(status string) job.ListInput {
	filter := job.Filter{Name: in.Name, ScopeID: in.ScopeID, OwnerID: in.OwnerID, Paging: op.Paging{Cursor: string(in.Cursor)}}
	return job.ListInput{Queue: in.Queue, Status: status, All: true, Filter: filter}
}

// prepare sets Reach for a step on the jobs with a status. everywhere is the argument of sweep for a caller.
func (in *Selection) prepare(env op.Env, status string, everywhere func(v *op.View) bool) (err error) {
	in.Reach, err = job.SweepReach(env, in.list(status), everywhere)
	return err
}

func isAdmin(v *op.View) bool { return v.Caller.Holds(op.Administer) }

// sweep runs one step on the jobs with a status.
func (in *Selection) sweep(tx *op.Tx, status string, everywhere bool, change func(j job.Swept)) Step {
	next := job.Sweep(tx, in.list(status), job.Search{Everywhere: everywhere, Reach: in.Reach}, maxStep, change)
	return Step{op.Cursor(next), next != ""}
}

// sweepManaged runs one step on the jobs that the caller may cancel. A cluster administrator reaches the others too.
func (in *Selection) sweepManaged(tx *op.Tx, status string, change func(j job.Swept)) (Step, error) {
	v := tx.View()
	admin, byPermission := isAdmin(v), false
	step := in.sweep(tx, status, admin, func(j job.Swept) {
		switch r := (owned.Record{OwnerID: j.OwnerID, ScopeID: j.ScopeID, OrgID: j.OrgID}); {
		case r.Allows(v, owned.Managers):
			change(j)
		case admin && (v.OrgID() == "" || v.OrgID() == cmp.Or(j.OrgID, op.Personal)):
			byPermission = true
			change(j)
		}
	})
	return step, session.StepUpPermitted(v, &op.Decision{ByPermission: byPermission})
}

const managersDoc = "It covers your own jobs, and the jobs of the scopes that you administer and the organizations that you own. " +
	"For a cluster administrator it covers the jobs of all principals, unless owner_id or scope_id restricts it. "

// PurgeInput selects jobs that have not ended.
type PurgeInput struct {
	Selection
	Status string `json:"status,omitempty" op:"enum=queued|running" doc:"only jobs with this status; by default both"`
}

func (in *PurgeInput) status() string { return cmp.Or(in.Status, index.Pending) }

// PurgeResult is the result of Purge.
type PurgeResult struct {
	CancelledCount int `json:"cancelled_count" doc:"the number of queued jobs that were cancelled"`
	RunningCount   int `json:"running_count" doc:"the number of running jobs, whose workers are asked to stop"`
	Step
}

// Purge empties a queue.
var Purge = op.NewCommand(Queues, op.Spec[PurgeInput, PurgeResult]{
	Name:     "purge",
	Schema:   2,
	Since:    feature.JobManagement,
	Summary:  "Empty a queue: cancel its queued and running jobs, and delete their payloads.",
	Doc:      managersDoc + "Dead jobs stay until queue.discard deletes them. " + stepsDoc,
	Route:    "POST /v1/queues/{queue}/purge",
	Access:   op.Anyone("update"),
	Faults:   []fault.Code{fault.StepUpRequired},
	Example:  PurgeInput{Selection: Selection{Queue: "reports"}},
	Result:   PurgeResult{CancelledCount: 12, RunningCount: 4},
	Undo:     op.Final(enqueueAgain),
	Relief:   true,
	Validate: (*PurgeInput).validate,
	Prepare:  func(env op.Env, in *PurgeInput) (string, error) { return "", in.prepare(env, in.status(), isAdmin) },
	Frozen:   op.EndsEffect,
}, func(tx *op.Tx, in PurgeInput) (out PurgeResult, err error) {
	out.Step, err = in.sweepManaged(tx, in.status(), func(j job.Swept) {
		j.Cancel()
		if j.Status == job.Queued {
			out.CancelledCount++
		} else {
			out.RunningCount++
		}
	})
	return out, err
})
