package model_test

import (
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

type queueCalls = []model.QueueOperation

// jobCall returns a call about the job j. A rejection is lease-lost.
func jobCall(call string, token uint64, outcome history.Outcome, out ...model.Job) model.QueueOperation {
	o := model.QueueOperation{Input: model.QueueInput{Call: call, Job: "j", Token: token}, Outcome: outcome, Output: out}
	if outcome == history.Refused {
		o.Code = fault.LeaseLost
	}
	return o
}

// leased returns a reserve that leases the job j for 10 units of time.
func leased(token uint64, at state.Time) model.QueueOperation {
	return jobCall(model.Reserve, 0, history.OK, model.Job{ID: "job_1", Token: token, At: at, Until: at + 10})
}

func acked(token uint64, at state.Time) model.QueueOperation {
	return jobCall(model.Ack, token, history.OK, model.Job{ID: "job_1", At: at})
}

// inSequence returns the calls one after another, between an enqueue and a list of the completed job.
func inSequence(calls queueCalls) queueCalls {
	all := slices.Concat(queueCalls{jobCall(model.Enqueue, 0, history.OK, model.Job{ID: "job_1"})}, calls,
		queueCalls{jobCall(model.Final, 0, history.OK, model.Job{ID: "job_1", Completed: true})})
	for i := range all {
		all[i].Call, all[i].Return = int64(2*i), int64(2*i+1)
		if all[i].Outcome == history.Unknown {
			all[i].Return = history.Never
		}
	}
	return all
}

func validQueue(ops queueCalls) bool {
	return model.Check(model.Queue(), model.PerJob(ops), time.Minute).Holds() && len(model.LostJobs(ops))+len(model.EarlyRejections(ops)) == 0
}

func TestQueue(t *testing.T) {
	rejected, extended := jobCall(model.Ack, 1, history.Refused), jobCall(model.Extend, 1, history.OK, model.Job{Until: 15})
	otherJob, inTrail, denied := leased(2, 10), jobCall(model.Ack, 1, history.Unknown), rejected
	otherJob.Output[0].ID, inTrail.Revision, denied.Code = "job_2", 7, fault.NotFound
	for _, row := range []struct {
		name  string
		valid bool
		calls queueCalls
	}{
		{"a repeated ack", true, queueCalls{leased(1, 0), acked(1, 5), acked(1, 5)}},
		{"a late ack is rejected", true, queueCalls{leased(1, 0), rejected, leased(2, 10), rejected, acked(2, 11), rejected}},
		{"a released job is leased at once", true, queueCalls{leased(1, 0), jobCall(model.Release, 1, history.OK), rejected, leased(2, 1), acked(2, 2)}},
		{"an ack within the extension", true, queueCalls{leased(1, 0), extended, acked(1, 14)}},
		{"an unknown ack took effect", true, queueCalls{leased(1, 0), jobCall(model.Ack, 1, history.Unknown)}},
		{"an unknown ack did not", true, queueCalls{leased(1, 0), jobCall(model.Ack, 1, history.Unknown), leased(2, 10), acked(2, 11)}},
		{"two valid leases", false, queueCalls{leased(1, 0), leased(2, 9), acked(2, 11)}},
		{"a lost extension", false, queueCalls{leased(1, 0), extended, leased(2, 12), acked(2, 13)}},
		{"a token that does not grow", false, queueCalls{leased(2, 0), leased(1, 10), acked(1, 11)}},
		{"an ack after the expiry", false, queueCalls{leased(1, 0), acked(1, 11)}},
		{"an ack with the previous token", false, queueCalls{leased(1, 0), leased(2, 10), acked(1, 0)}},
		{"an ack after a rejection", false, queueCalls{leased(1, 0), rejected, acked(1, 5)}},
		{"a rejection before the expiry", false, queueCalls{leased(1, 0), rejected, leased(2, 5), acked(2, 6)}},
		{"a rejection with another code", false, queueCalls{leased(1, 0), denied, leased(2, 10), acked(2, 11)}},
		{"a rejected repeat of an ack", false, queueCalls{leased(1, 0), acked(1, 5), rejected}},
		{"a lease of a completed job", false, queueCalls{leased(1, 0), acked(1, 5), leased(2, 10), acked(2, 11)}},
		{"a lease after an ack in the trail", false, queueCalls{leased(1, 0), inTrail, leased(2, 10), acked(2, 11)}},
		{"completed without an ack", false, queueCalls{leased(1, 0)}},
		{"two jobs from one call", false, queueCalls{leased(1, 0), otherJob, acked(2, 11)}},
	} {
		if got := validQueue(inSequence(row.calls)); got != row.valid {
			t.Errorf("%s: valid is %v", row.name, got)
		}
	}
}

func TestQueueDetectsLostJobs(t *testing.T) {
	ops := inSequence(nil)
	if validQueue(ops[:1]) {
		t.Error("a job that is missing at the end was accepted")
	}
	ops[1].Output[0].Completed = false
	if validQueue(ops) {
		t.Error("a job that never ran was accepted")
	}
}
