package job

import (
	"cmp"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxDelay is how far ahead a job can be available.
const maxDelay = 366 * state.Day

// EnqueueInput describes a new job.
type EnqueueInput struct {
	Template
	ScopeID      urn.ID     `json:"scope_id,omitempty" op:"id=scp|org" doc:"the scope of the job, on which you need the write level; its administrators can see and reserve the job"`
	AvailableAt  state.Time `json:"available_at,omitzero" doc:"the time from which the job can run, at most 366 days ahead; default now"`
	DelaySeconds int        `json:"delay_seconds,omitempty" op:"min=0,max=31622400" doc:"instead of available_at: the number of seconds from now"`
}

func (in *EnqueueInput) validate(at string) *fault.Fault {
	if in.AvailableAt != 0 && in.DelaySeconds != 0 {
		return invalid(at+"/delay_seconds", "must not be combined with available_at; omit one of them")
	}
	return in.Validate(at)
}

// NewJob is the result of Enqueue.
type NewJob struct {
	Job
	Existing bool `json:"existing,omitempty" doc:"true if no job was created because this one has the unique key"`
}

var enqueueFaults = append(OriginFaults(), fault.QuotaExceeded, fault.PayloadTooLarge)

// Enqueue creates a job.
var Enqueue = op.NewCommand(Ops, op.Spec[EnqueueInput, NewJob]{
	Name:    "enqueue",
	Since:   feature.Jobs,
	Summary: "Add a job to a queue.",
	Doc:     "A queue exists as soon as it has a job. If a job that has not ended has the unique key, it is returned with the status 200.",
	Route:   "POST /v1/jobs",
	Status:  201,
	Access:  op.Anyone(actionCreate),
	Faults:  enqueueFaults,
	Example: EnqueueInput{Template: exampleTemplate},
	Result:  NewJob{Job: example(Queued)},
	Undo:    op.Final("cancel the job; a worker may have run it already"),
	// With Normalize, the log gets the members as Prepare leaves them, and so not the payload.
	Normalize: func(in *EnqueueInput) *fault.Fault { return in.validate("") },
	Prepare:   func(env op.Env, in *EnqueueInput) (string, error) { return "", in.Seal(env) },
}, func(tx *op.Tx, in EnqueueInput) (NewJob, error) {
	origin, err := OriginOf(tx, &in.Definition, in.ScopeID)
	if err != nil {
		return NewJob{}, err
	}
	b := NewBatch(tx)
	j, created, err := b.enqueue(&in, origin)
	if err != nil {
		return NewJob{}, err
	}
	b.Commit()
	return NewJob{j.show(tx.View()), !created}, nil
})

func (b *Batch) enqueue(in *EnqueueInput, o Origin) (j *row, created bool, _ error) {
	at := cmp.Or(in.AvailableAt, b.tx.Time()+seconds(in.DelaySeconds))
	if at > b.tx.Time()+maxDelay {
		return nil, false, invalid("/available_at", "must be at most 366 days ahead")
	}
	id, created, f := b.Add(&in.Template, o, at)
	if f != nil {
		return nil, false, f
	}
	return b.store.job(id), created, nil
}

// EnqueueManyInput lists new jobs.
type EnqueueManyInput struct {
	Items []EnqueueInput `json:"items" op:"required,min=1,max=100" doc:"1 to 100 jobs"`
}

// BulkJob is a NewJob without its payload, so that the reply need not be decrypted.
type BulkJob struct {
	ID urn.ID `json:"id" doc:"ID of the job"`
	Definition
	Origin
	Progress
	Existing bool `json:"existing,omitempty" doc:"true if no job was created because this one has the unique key"`
}

// Columns implements op.Tabular.
func (BulkJob) Columns() []string { return append(Job{}.Columns(), "existing") }

// NewJobs is the result of EnqueueMany.
type NewJobs struct {
	Items []BulkJob `json:"items" doc:"the jobs, in the order of the request"`
}

// EnqueueMany creates several jobs or none.
var EnqueueMany = op.NewCommand(Ops, op.Spec[EnqueueManyInput, NewJobs]{
	Name:    "enqueue_many",
	Since:   feature.Jobs,
	Summary: "Add several jobs in one step; if one fails, none is added.",
	Doc:     "An error names the item that caused it by its index.",
	Route:   "POST /v1/jobs/bulk",
	Status:  201,
	Access:  op.Anyone(actionCreate),
	Faults:  enqueueFaults,
	Example: EnqueueManyInput{Items: []EnqueueInput{{Template: exampleTemplate}}},
	Result:  NewJobs{Items: []BulkJob{{exampleID, example(Queued).Definition, example(Queued).Origin, example(Queued).Progress, false}}},
	Undo:    op.Final("cancel the jobs; workers may have run them already"),
	Normalize: func(in *EnqueueManyInput) *fault.Fault {
		return eachItem(in.Items, (*EnqueueInput).validate)
	},
	Prepare: func(env op.Env, in *EnqueueManyInput) (string, error) {
		for i := range in.Items {
			if err := in.Items[i].Seal(env); err != nil {
				return "", err
			}
		}
		return "", nil
	},
}, func(tx *op.Tx, in EnqueueManyInput) (NewJobs, error) {
	b, out := NewBatch(tx), NewJobs{Items: make([]BulkJob, len(in.Items))}
	var origin Origin
	for i := range in.Items {
		item := &in.Items[i]
		var err error
		if i == 0 || item.ScopeID != origin.ScopeID || len(item.Grant) > 0 || origin.Restrictions != nil {
			if origin, err = OriginOf(tx, &item.Definition, item.ScopeID); err != nil {
				return NewJobs{}, op.AtItem(err, "items", i)
			}
		}
		j, created, err := b.enqueue(item, origin)
		if err != nil {
			return NewJobs{}, op.AtItem(err, "items", i)
		}
		out.Items[i] = BulkJob{j.ID, j.Definition, j.Origin, j.Progress, !created}
	}
	b.Commit()
	return out, nil
})

// eachItem returns the first fault of a check of the items of an input.
func eachItem[T any](items []T, check func(item *T, at string) *fault.Fault) *fault.Fault {
	for i := range items {
		if f := check(&items[i], "/items/"+strconv.Itoa(i)); f != nil {
			return f.With("index", int64(i))
		}
	}
	return nil
}
