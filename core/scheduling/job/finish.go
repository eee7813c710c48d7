package job

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
)

// maxErrorText is the maximum size of the text of a failure, in bytes.
const maxErrorText = 4 << 10

// maxOverdrawnResult is the maximum size of a result while the worker has overdrawn its budget of writes, which an ack passes.
const maxOverdrawnResult = 1 << 10

// The outcomes of the items of FinishMany.
const (
	OutcomeAck     = "ack"
	OutcomeFail    = "fail"
	OutcomeRelease = "release"
	OutcomeExtend  = "extend"
)

// LeaseInput identifies a lease.
type LeaseInput struct {
	ID         urn.ID `json:"id" op:"path,id=job" doc:"the job"`
	LeaseToken string `json:"lease_token" op:"required,compared,max=64" doc:"the lease token that queue.reserve returned"`
}

// AckInput reports a success.
type AckInput struct {
	LeaseInput
	Result op.Value `json:"result,omitempty" op:"max=64KiB" doc:"any JSON value of up to 64 KiB; store a larger result in an object"`
}

// FailInput reports a failure.
type FailInput struct {
	LeaseInput
	Error        Failure `json:"error,omitzero" doc:"the cause of the failure"`
	Retryable    *bool   `json:"retryable,omitempty" doc:"false makes the job dead although it has attempts left"`
	DelaySeconds *int    `json:"delay_seconds,omitempty" op:"min=0,max=31622400" doc:"the pause before the next attempt, instead of the backoff"`
}

// ReleaseInput returns a job to its queue.
type ReleaseInput struct {
	LeaseInput
	DelaySeconds int `json:"delay_seconds,omitempty" op:"min=0,max=31622400" doc:"the pause before the job is available again; by default it keeps its place"`
}

// ExtendInput renews a lease.
type ExtendInput struct {
	LeaseInput
	VisibilitySeconds int `json:"visibility_seconds,omitempty" op:"min=1,max=43200" doc:"how long the lease lasts from now; by default as long as when the job was reserved"`
}

// FinishItem is the input of Ack, Fail, Release or Extend.
type FinishItem struct {
	ID                urn.ID   `json:"id" op:"required,id=job" doc:"the job"`
	LeaseToken        string   `json:"lease_token" op:"required,compared,max=64" doc:"the lease token that queue.reserve returned"`
	Outcome           string   `json:"outcome" op:"required,enum=ack|fail|release|extend" doc:"ack, fail, release or extend"`
	Result            op.Value `json:"result,omitempty" op:"max=64KiB" doc:"for ack: any JSON value of up to 64 KiB"`
	Error             Failure  `json:"error,omitzero" doc:"for fail: the cause of the failure"`
	Retryable         *bool    `json:"retryable,omitempty" doc:"for fail: false makes the job dead although it has attempts left"`
	DelaySeconds      *int     `json:"delay_seconds,omitempty" op:"min=0,max=31622400" doc:"for fail and release: the pause before the job is available again"`
	VisibilitySeconds int      `json:"visibility_seconds,omitempty" op:"min=1,max=43200" doc:"for extend: how long the lease lasts from now"`
}

func (in *FinishItem) normalize(at string) *fault.Fault {
	return cmp.Or(checkNoToken(at+"/result", in.Result), in.Error.normalize(at+"/error"))
}

// normalize removes tokens from the text, which is often the output of a program. Rejecting it would lose the failure.
func (f *Failure) normalize(at string) *fault.Fault {
	if len(f.Text) > maxErrorText {
		return invalid(at+"/text", "must have at most %d bytes", maxErrorText)
	}
	if !urn.ContainsToken([]byte(f.Text)) {
		return nil
	}
	separates := func(r rune) bool {
		return r != '_' && r != '-' && (r < '0' || r > '9') && (r < 'a' || r > 'z') && (r < 'A' || r > 'Z')
	}
	for word := range strings.FieldsFuncSeq(f.Text, separates) {
		if urn.ContainsToken([]byte(word)) {
			f.Text = strings.Replace(f.Text, word, "[redacted]", 1)
		}
	}
	return nil
}

func (j *row) leaseToken() string { return strconv.FormatUint(j.Lease, 10) }

// leaseEnd returns the end of a lease of some seconds, within the timeout of the attempt and the time to stop it.
func (j *row) leaseEnd(now state.Time, n int) state.Time {
	return min(now+seconds(n), j.StartedAt+seconds(j.TimeoutSeconds+j.StopSeconds))
}

// finish applies an outcome. A fault changes nothing.
func (b *Batch) finish(in *FinishItem) (*row, *fault.Fault) {
	state.Charge(b.tx, 2*state.RecordWork) // the job can have a large result
	v, j := b.tx.View(), b.store.job(in.ID)
	// The lease token proves that the caller has seen the job.
	knows := j != nil && j.Lease != 0 && inOrg(v, j.OrgID) && (in.LeaseToken == j.leaseToken() || j.WorkerID == v.Caller.ID)
	holds := knows && in.LeaseToken == j.leaseToken() && j.WorkerID == v.Caller.ID
	switch {
	case !knows && !j.visible(v):
		return nil, op.NotFound()
	case holds && j.Status == Completed && in.Outcome == OutcomeAck:
		return j, nil
	case !holds || !j.leasedBy(v.Caller.ID, v.Time):
		return nil, fault.New(fault.LeaseLost, "you do not hold this lease: it has ended, or belongs to another job or principal; stop working on the job")
	case in.Outcome == OutcomeAck && len(in.Result) > maxOverdrawnResult && growth.IsOverdrawn(b.tx):
		return nil, growth.Writes.Check(v, v.Time, growth.AccountOf(&v.Caller))
	case in.Outcome == OutcomeExtend:
		b.store.update(j, func() { j.LeaseUntil = j.leaseEnd(v.Time, cmp.Or(in.VisibilitySeconds, j.LeaseSeconds)) })
		extendKey(b.tx, j)
	default:
		b.endAttempt(j, in)
	}
	return j, nil
}

func (b *Batch) endAttempt(j *row, in *FinishItem) {
	j.ExpiredLeases = 0
	why := &Failure{cmp.Or(in.Error.Code, CodeFailed), in.Error.Text}
	switch {
	case in.Outcome == OutcomeAck:
		b.apply(j, transition{outcome: Completed, result: in.Result})
	case in.Outcome == OutcomeRelease && (in.DelaySeconds == nil || *in.DelaySeconds == 0):
		b.apply(j, transition{outcome: Released})
	case in.Outcome == OutcomeRelease:
		b.apply(j, transition{outcome: Released, availableAt: b.tx.Time() + seconds(*in.DelaySeconds)})
	case in.Retryable != nil && !*in.Retryable:
		b.kill(j, why)
	case in.DelaySeconds != nil:
		b.fail(j, why, seconds(*in.DelaySeconds))
	default:
		b.fail(j, why, j.Backoff.pause(j.ID, j.Attempts))
	}
}

func finishOne(tx *op.Tx, lease LeaseInput, in FinishItem) (Job, error) {
	in.ID, in.LeaseToken = lease.ID, lease.LeaseToken
	b := newBatch(tx, actionComplete)
	j, f := b.finish(&in)
	if f != nil {
		return Job{}, f
	}
	b.Commit()
	return j.summary(), nil
}

var (
	exampleLease = LeaseInput{ID: exampleID, LeaseToken: "1042"}
	leaseFaults  = []fault.Code{fault.NotFound, fault.LeaseLost}
)

// Ack completes a job.
var Ack = op.NewCommand(Ops, op.Spec[AckInput, Job]{
	Name:      "ack",
	Since:     feature.Jobs,
	Summary:   "Complete a job that you have reserved.",
	Doc:       "A repeat with the same lease token returns the same result.",
	Route:     "POST /v1/jobs/{id}/ack",
	Access:    op.Anyone("update"),
	Faults:    append(leaseFaults, fault.PayloadTooLarge),
	Example:   AckInput{exampleLease, op.Value(`{"pages":12}`)},
	Result:    example(Completed),
	Undo:      op.Final("the work was done"),
	Relief:    true,
	Normalize: func(in *AckInput) *fault.Fault { return checkNoToken("/result", in.Result) },
	Options:   []op.Option{op.WithCheck(checkLease)},
	Frozen:    op.Bookkeeping,
}, func(tx *op.Tx, in AckInput) (Job, error) {
	return finishOne(tx, in.LeaseInput, FinishItem{Outcome: OutcomeAck, Result: in.Result})
})

// Fail ends an attempt without success.
var Fail = op.NewCommand(Ops, op.Spec[FailInput, Job]{
	Name:      "fail",
	Since:     feature.Jobs,
	Summary:   "Report that an attempt failed.",
	Doc:       "The job is available again after its backoff. It is dead if its attempts are spent.",
	Route:     "POST /v1/jobs/{id}/fail",
	Access:    op.Anyone("update"),
	Faults:    leaseFaults,
	Example:   FailInput{LeaseInput: exampleLease, Error: *example(Dead).Error},
	Result:    example(Dead),
	Undo:      op.Final("redrive the job if it is dead"),
	Relief:    true,
	Normalize: func(in *FailInput) *fault.Fault { return in.Error.normalize("/error") },
	Options:   []op.Option{op.WithCheck(checkLease)},
	Frozen:    op.Bookkeeping,
}, func(tx *op.Tx, in FailInput) (Job, error) {
	return finishOne(tx, in.LeaseInput, FinishItem{Outcome: OutcomeFail, Error: in.Error, Retryable: in.Retryable, DelaySeconds: in.DelaySeconds})
})

// Release ends a lease without counting the attempt.
var Release = op.NewCommand(Ops, op.Spec[ReleaseInput, Job]{
	Name:    "release",
	Since:   feature.Jobs,
	Summary: "Return a job to its queue without counting the attempt.",
	Route:   "POST /v1/jobs/{id}/release",
	Access:  op.Anyone("update"),
	Faults:  leaseFaults,
	Example: ReleaseInput{LeaseInput: exampleLease},
	Result:  example(Queued),
	Undo:    op.Final("reserve the job again"),
	Relief:  true,
	Options: []op.Option{op.WithCheck(checkLease)},
	Frozen:  op.Bookkeeping,
}, func(tx *op.Tx, in ReleaseInput) (Job, error) {
	return finishOne(tx, in.LeaseInput, FinishItem{Outcome: OutcomeRelease, DelaySeconds: &in.DelaySeconds})
})

// Extend renews a lease.
var Extend = op.NewCommand(Ops, op.Spec[ExtendInput, Job]{
	Name:    "extend",
	Since:   feature.Jobs,
	Summary: "Extend the lease of a job that you are running.",
	Doc:     "A lease never lasts beyond the timeout of the attempt and the stop_seconds of queue.reserve. Stop and release the job if the reply has cancel_requested.",
	Route:   "POST /v1/jobs/{id}/extend",
	Access:  op.Anyone("update"),
	Faults:  leaseFaults,
	Example: ExtendInput{LeaseInput: exampleLease},
	Result:  example(Running),
	Undo:    op.Final("release the job"),
	Relief:  true,
	Options: []op.Option{op.WithCheck(checkLease)},
	Frozen:  op.Bookkeeping,
}, func(tx *op.Tx, in ExtendInput) (Job, error) {
	return finishOne(tx, in.LeaseInput, FinishItem{Outcome: OutcomeExtend, VisibilitySeconds: in.VisibilitySeconds})
})

// FinishManyInput lists outcomes.
type FinishManyInput struct {
	Items []FinishItem `json:"items" op:"required,min=1,max=100" doc:"1 to 100 outcomes"`
}

// Finished is the result of one item.
type Finished struct {
	ID              urn.ID     `json:"id" doc:"the job"`
	OK              bool       `json:"ok" doc:"whether the outcome was applied"`
	Code            fault.Code `json:"code,omitempty" doc:"why it was not applied: lease-lost or not-found"`
	Status          string     `json:"status,omitempty" doc:"the status of the job, if the outcome was applied"`
	LeaseUntil      state.Time `json:"lease_until,omitzero" doc:"for extend: when the lease expires"`
	CancelRequested bool       `json:"cancel_requested,omitempty" doc:"whether the job was cancelled while it ran"`
}

// FinishManyOutput is the result of FinishMany.
type FinishManyOutput struct {
	Items []Finished `json:"items" doc:"the results, in the order of the request"`
}

// FinishMany applies several outcomes.
var FinishMany = op.NewCommand(Ops, op.Spec[FinishManyInput, FinishManyOutput]{
	Name:      "finish_many",
	Since:     feature.Jobs,
	Summary:   "Complete, fail, release or extend several jobs in one step.",
	Doc:       "Each item has its own result: a lost lease does not affect the other items.",
	Route:     "POST /v1/jobs/finish",
	Access:    op.Anyone("update"),
	Faults:    []fault.Code{fault.PayloadTooLarge},
	Example:   FinishManyInput{Items: []FinishItem{{ID: exampleID, LeaseToken: exampleLease.LeaseToken, Outcome: OutcomeAck}}},
	Result:    FinishManyOutput{Items: []Finished{{ID: exampleID, OK: true, Status: Completed}}},
	Undo:      op.Final("the work was done"),
	Relief:    true,
	Normalize: func(in *FinishManyInput) *fault.Fault { return eachItem(in.Items, (*FinishItem).normalize) },
	Frozen:    op.Bookkeeping,
}, func(tx *op.Tx, in FinishManyInput) (FinishManyOutput, error) {
	b, out := newBatch(tx, actionComplete), FinishManyOutput{Items: make([]Finished, len(in.Items))}
	for i := range in.Items {
		if j, f := b.finish(&in.Items[i]); f != nil {
			out.Items[i] = Finished{ID: in.Items[i].ID, Code: f.Code}
		} else {
			out.Items[i] = Finished{ID: j.ID, OK: true, Status: j.Status, LeaseUntil: j.LeaseUntil, CancelRequested: j.CancelRequested}
		}
	}
	b.Commit()
	return out, nil
})

// checkLease returns an error unless the caller holds the lease of a job, and so has its token.
func checkLease(tx *op.Tx, id urn.ID) error {
	j := newBatch(tx, actionComplete).store.job(id)
	if j == nil || !inOrg(tx.View(), j.OrgID) || !j.leasedBy(tx.Caller.ID, tx.Time()) {
		return op.NotFound()
	}
	return nil
}
