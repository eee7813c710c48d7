package model

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/jepsen/history"
)

// The calls of the queue workload. Final is a page of all jobs after the queue was drained.
const (
	Enqueue = "enqueue"
	Reserve = "reserve"
	Extend  = "extend"
	Ack     = "ack"
	Fail    = "fail"
	Release = "release"
	Final   = "final"
)

// QueueInput is a call that concerns a queue. Each job has a unique name.
type QueueInput struct {
	Call  string `json:"call"`
	Job   string `json:"job,omitempty"`
	Token uint64 `json:"token,omitempty"`
}

// Job is a job in a response. Its times come from the cluster's clock.
type Job struct {
	Name      string `json:"name"`
	ID        string `json:"id"`
	Completed bool   `json:"completed,omitempty"`
	// Token and Until describe the lease.
	Token uint64     `json:"token,omitempty"`
	Until state.Time `json:"until,omitempty"`
	// At is the time of a reserve or an ack.
	At state.Time `json:"at,omitempty"`
}

// QueueOperation is a call with the jobs in its response.
type QueueOperation = history.Operation[QueueInput, []Job]

// jobState is the state of one job.
type jobState struct {
	enqueued bool
	id       string
	// token and until describe the newest known lease; until is 0 once the worker has ended it.
	token uint64
	until state.Time
	// held is cleared when the lease is known to have ended.
	held, completed bool
}

// Queue is the model of each job of a queue, for the operations that PerJob returns. A lease begins
// only after the previous one has ended or expired, and only a valid lease changes a job. Leases
// whose responses were lost are absent from the history: they can only make others later.
func Queue() porcupine.Model {
	describe := func(i QueueInput, o result[Job]) string {
		return fmt.Sprintf("%s %s %d: %s %s %+v", i.Call, i.Job, i.Token, o.Outcome, o.Code, o.Out)
	}
	return machine(jobState{}, func(in QueueInput) string { return in.Job }, jobState.step, describe)
}

func (s jobState) step(in QueueInput, r result[Job]) (bool, jobState) {
	job := r.Out
	if s.id = cmp.Or(s.id, job.ID); job.ID != "" && job.ID != s.id {
		return false, s // one call created two jobs
	}
	switch {
	case r.Outcome == history.Nothing:
		return true, s
	case in.Call == Enqueue:
		s.enqueued = true
		return r.Outcome != history.Refused, s
	case in.Call == Final:
		return s.enqueued && job.Completed == s.completed, s
	case in.Call == Reserve:
		ok := s.enqueued && !s.completed && job.Token > s.token && job.At >= s.until
		s.token, s.until, s.held = job.Token, job.Until, true
		return ok, s
	}
	return s.useLease(in, r)
}

// useLease is the step for calls with a lease token.
func (s jobState) useLease(in QueueInput, r result[Job]) (bool, jobState) {
	current := in.Token == s.token && s.held
	switch {
	case in.Call == Ack && in.Token == s.token && s.completed:
		return r.Outcome != history.Refused, s
	case r.Outcome == history.Refused: // it may have expired; EarlyRejections checks the time
		s.held = s.held && !current
		return r.Code == fault.LeaseLost, s
	case !current:
		return r.Outcome == history.Unknown, s
	case in.Call == Extend:
		s.until = max(s.until, r.Out.Until)
		return true, s
	}
	inTime := r.Out.At <= s.until
	s.held, s.until, s.completed = false, 0, in.Call == Ack
	return inTime, s
}

// PerJob returns one operation for each job that a call concerns. A call with unknown outcome
// counts as successful if the audit trail contains it.
func PerJob(ops []QueueOperation) (all []history.Operation[QueueInput, Job]) {
	for _, o := range ops {
		one := history.Operation[QueueInput, Job]{Client: o.Client, Call: o.Call, Return: o.Return, Input: o.Input, Outcome: o.Outcome, Code: o.Code}
		if o.Outcome == history.Unknown && o.Revision > 0 {
			one.Outcome = history.OK
		}
		if o.Input.Job != "" && len(o.Output) == 0 {
			all = append(all, one)
		}
		for _, job := range o.Output {
			one.Input.Job, one.Output = cmp.Or(o.Input.Job, job.Name), job
			all = append(all, one)
		}
	}
	return all
}

// LostJobs returns the jobs that were enqueued, but are not listed as completed at the end.
func LostJobs(ops []QueueOperation) (wrong []string) {
	all, completed := PerJob(ops), map[string]bool{}
	for _, o := range all {
		if o.Input.Call == Final {
			completed[o.Input.Job] = o.Output.Completed
		}
	}
	for _, o := range all {
		if o.Input.Call == Enqueue && o.Outcome == history.OK && !completed[o.Input.Job] {
			wrong = append(wrong, fmt.Sprintf("job %s was enqueued, but is not completed after the queue was drained", o.Input.Job))
		}
	}
	return wrong
}

// EarlyRejections returns the calls that were rejected although their lease was still valid. The
// times of later reserves show how far the clock of the cluster was at most.
func EarlyRejections(ops []QueueOperation) (wrong []string) {
	type lease struct {
		job   string
		token uint64
	}
	var reserves, rejected []history.Operation[QueueInput, Job]
	until, returned := map[lease]state.Time{}, map[lease]bool{}
	for _, o := range PerJob(ops) {
		l := lease{o.Input.Job, cmp.Or(o.Input.Token, o.Output.Token)}
		switch {
		case o.Outcome == history.Refused:
			rejected = append(rejected, o)
		case o.Outcome == history.Nothing:
		case o.Input.Call == Reserve:
			reserves = append(reserves, o)
			fallthrough
		case o.Input.Call == Extend:
			until[l] = max(until[l], o.Output.Until)
		default:
			returned[l] = true
		}
	}
	slices.SortFunc(reserves, func(a, b history.Operation[QueueInput, Job]) int { return cmp.Compare(a.Call, b.Call) })
	for _, o := range rejected {
		l := lease{o.Input.Job, o.Input.Token}
		next := sort.Search(len(reserves), func(i int) bool { return reserves[i].Call > o.Return })
		if !returned[l] && next < len(reserves) && reserves[next].Output.At < until[l] {
			wrong = append(wrong, fmt.Sprintf("%s of job %s was rejected before lease %d expired", o.Input.Call, l.job, l.token))
		}
	}
	return wrong
}
