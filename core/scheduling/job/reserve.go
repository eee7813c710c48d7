package job

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// maxSetAside is the number of jobs that die in one reserve.
const maxSetAside = 100

// ReserveInput selects the jobs that a worker asks for.
type ReserveInput struct {
	Queue             string   `json:"queue" op:"path,compared" doc:"the queue"`
	Names             []string `json:"names,omitempty" op:"compared,max=50,words" doc:"only jobs with one of these names; the others stay for other workers"`
	ScopeID           urn.ID   `json:"scope_id,omitempty" op:"id=scp|org" doc:"only jobs of this scope"`
	Max               int      `json:"max,omitempty" op:"min=1,max=50" doc:"the most jobs to return; default 1. There are fewer if their payloads exceed 768 KiB"`
	WaitSeconds       int      `json:"wait_seconds,omitempty" op:"min=0,max=20" doc:"how long to wait for a job; default 0"`
	VisibilitySeconds int      `json:"visibility_seconds,omitempty" op:"min=1,max=43200" doc:"how long the leases last unless they are extended; by default as the jobs define"`
	StopSeconds       int      `json:"stop_seconds,omitempty" op:"schema=2,since=11,min=0,max=3600" doc:"how long the leases can outlast timeout_seconds, so that the worker can stop a job and report it before the next one starts; default 0"`
	Digests           string   `json:"digests,omitempty" op:"prepared" doc:"digests of the secrets for job tokens"`
	Reach             *Reach   `json:"reach,omitempty" op:"prepared,schema=3,since=12" doc:"the scopes to search, for a caller with many memberships"`
}

func (in *ReserveInput) validate() *fault.Fault {
	for i, name := range in.Names {
		if f := checkName("/names/"+strconv.Itoa(i), name, maxJobName); f != nil {
			return f
		}
	}
	return CheckQueue("/queue", in.Queue)
}

func (in *ReserveInput) most() int { return cmp.Or(in.Max, 1) }

func (in ReserveInput) wait() op.Wait {
	filter := string(in.ScopeID) + " " + strings.Join(slices.Sorted(slices.Values(in.Names)), " ")
	return op.Wait{Topic: in.Queue, Filter: filter, Items: in.most(), Longest: time.Duration(in.WaitSeconds) * time.Second}
}

// Lease is a job that a worker has reserved.
type Lease struct {
	Job
	LeaseToken string `json:"lease_token" doc:"identifies the lease in ack, fail, extend and release. It is a decimal number that is higher for later leases, so it can be a fencing token"`
	Token      string `json:"token,omitempty" doc:"if the job has a grant: an API key of the owner that is valid until the lease ends"`
}

// Columns implements op.Tabular.
func (Lease) Columns() []string {
	return []string{"id", "name", "attempts", "lease_token", "lease_until", "payload"}
}

// Reservation is the result of Reserve.
type Reservation struct {
	Jobs []Lease `json:"jobs,omitempty" op:"rows" doc:"the reserved jobs"`
}

// Reserve gives leases to a worker.
var Reserve = op.NewCommand(Queues, op.Spec[ReserveInput, Reservation]{
	Name:    "reserve",
	Schema:  3,
	Since:   feature.Jobs,
	Summary: "Take jobs from a queue to run them.",
	Doc: "With the permission job.work you receive the jobs of all principals; without it, your own and the jobs of the scopes that you administer. " +
		"A role that you have not accepted counts only with scope_id. " +
		"Scopes take turns, and so do the owners of jobs without a scope. The status is 204 if no job is available within wait_seconds. " +
		"A repeat with the same idempotency key returns the same jobs; skip those without a payload, which have ended since.",
	Route:     "POST /v1/queues/{queue}/reserve",
	Status:    204,
	Access:    op.Anyone("update"),
	Faults:    []fault.Code{fault.NotFound},
	Example:   ReserveInput{Queue: exampleTemplate.Queue, Max: 10},
	Result:    Reservation{Jobs: []Lease{{Job: example(Running), LeaseToken: exampleLease.LeaseToken}}},
	Undo:      op.Final("release the jobs"),
	Alone:     true, // the revision of a batch could give a job the same lease token twice
	Options:   []op.Option{op.ShortKeys, op.LongPoll(ReserveInput.wait, Ready)},
	Normalize: (*ReserveInput).validate,
	Prepare: func(env op.Env, in *ReserveInput) (seed string, err error) {
		seed, in.Digests = drawSecrets(env, in.most())
		in.Reach, err = in.findReach(env)
		return seed, err
	},
	Assemble: addTokens,
	Frozen:   op.Bookkeeping,
}, func(tx *op.Tx, in ReserveInput) (out Reservation, _ error) {
	v := tx.View()
	if err := checkReserve(v, &in); err != nil {
		return out, err
	}
	b := newBatch(tx, actionReserve)
	t := newTaker(v, b.store, &in)
	t.take = func(j *row, refusal *Failure) bool {
		if refusal != nil {
			b.kill(j, refusal)
			return len(b.dead) < maxSetAside && !b.exhausted()
		}
		t.start(j)
		if len(j.Grant) > 0 {
			issueKey(tx, j, digestAt(in.Digests, len(out.Jobs)))
		}
		b.list(j, audit.JobChange{Outcome: Reserved})
		out.Jobs, b.bytes = append(out.Jobs, Lease{Job: j.show(v), LeaseToken: j.leaseToken()}), b.bytes+j.PayloadSize
		return len(out.Jobs) < in.most() && b.bytes < fullBytes && !b.exhausted()
	}
	t.run(false)
	b.Commit()
	return out, nil
})

// Ready counts the jobs that Reserve would hand out or set aside, up to limit. Behind more than 200 groups that can give no
// lease, a job takes several commands to reach.
func Ready(v *op.View, in ReserveInput, limit int) (op.Ready, *fault.Fault) {
	if f, rejected := fault.Of(checkReserve(v, &in)); rejected {
		return op.Ready{}, f
	}
	in.Reach = nil // it was found before the call began to wait
	var ready op.Ready
	t := newTaker(v, newStore(v.Now), &in)
	t.take = func(j *row, refusal *Failure) bool {
		ready.Items++
		if refusal != nil {
			t.store.remove(j)
		} else {
			t.start(j)
		}
		return ready.Items < limit
	}
	ready.Next = t.run(true)
	return ready, nil
}
