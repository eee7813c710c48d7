package job

import (
	"cmp"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The actions of audit entries.
const (
	actionCreate   = "create"
	actionReserve  = "job_reserve"
	actionComplete = "job_complete"
	actionDie      = "job_die"
	actionCancel   = "job_cancel"
	actionRedrive  = "job_redrive"
	actionRetry    = "job_retry"
	actionDiscard  = "job_discard"
)

// The values of audit.JobChange.Outcome, in addition to Completed, Dead and Cancelled.
const (
	Enqueued        = "enqueued"
	Reserved        = "reserved"
	Retried         = "retried"
	Released        = "released"
	Redriven        = "redriven"
	CancelRequested = "cancel_requested"
	Expedited       = "expedited"
	Discarded       = "discarded"
)

// eventActions contains the outcomes that are events.
var eventActions = map[string]string{Enqueued: actionCreate, Completed: actionComplete, Dead: actionDie, Cancelled: actionCancel}

// A batch is full at this number of rows or bytes of jobs, well below the limits of a command.
const (
	fullRows  = 1500
	fullBytes = 1 << 20
)

// maxExpired is the number of expired leases in a row after which a job is dead.
const maxExpired = 3

// Batch changes the jobs of one command, and lists them in one audit entry. Commit must be called before another batch of
// the transaction is used.
type Batch struct {
	tx     *op.Tx
	store  *store
	action string
	// listed are the changes in the entry of the command. Each of dead has an entry of its own.
	listed, dead []audit.JobChange
	// ended are the built-in jobs whose layers Commit informs.
	ended []*row
	bytes int
	// workBefore is the work of the command before the batch.
	workBefore int64
	// maxWaiting caches the limit of each queue, whose settings can be large.
	maxWaiting map[string]int
}

// NewBatch returns a batch that enqueues jobs.
func NewBatch(tx *op.Tx) *Batch { return newBatch(tx, actionCreate) }

func newBatch(tx *op.Tx, action string) *Batch {
	return &Batch{tx: tx, store: newStore(tx), action: action, workBefore: tx.Work(), maxWaiting: map[string]int{}}
}

// Add enqueues a job that is available at a time, or at once if that is 0. It checks neither the template nor access; see
// MayRun. If the unique key is in use, it returns that job and false. A fault changes nothing.
func (b *Batch) Add(t *Template, o Origin, availableAt state.Time) (id urn.ID, created bool, f *fault.Fault) {
	state.Charge(b.tx, state.RecordWork)
	j := &row{
		Definition: t.WithDefaults(), Origin: o, PayloadSize: len(t.Sealed), Revision: b.tx.Revision(),
		Indexed: feature.OrgRecords.Enabled(b.tx),
	}
	if existing := b.store.duplicate(j); existing != nil {
		return existing.ID, false, nil
	}
	if f := b.checkRoom(j); f != nil {
		return "", false, f
	}
	j.ID, j.Progress = b.tx.NewID(urn.PrefixJob), Progress{Status: Queued, AvailableAt: cmp.Or(availableAt, b.tx.Time()), CreatedAt: b.tx.Time()}
	if j.PayloadSize > maxInline {
		payloads.Insert(b.tx.Tx, &payloadRow{j.ID, t.Sealed})
	} else {
		j.Payload = t.Sealed
	}
	b.bytes += j.PayloadSize
	b.store.insert(j)
	b.list(j, audit.JobChange{Outcome: Enqueued})
	return j.ID, true, nil
}

func (b *Batch) checkRoom(j *row) *fault.Fault {
	limit, known := b.maxWaiting[j.Queue]
	if !known {
		limit = settingsOf(b.tx, j.Queue).maxWaiting()
		b.maxWaiting[j.Queue] = limit
	}
	if b.store.index.Counts(j.Queue, j.group()).Queued >= limit {
		return fault.New(fault.QuotaExceeded, "%d jobs of this scope or owner wait in the queue already; wait for the workers, or ask an operator to raise max_waiting_per_group", limit).
			With("metric", "max_waiting_per_group").With("limit", int64(limit))
	}
	if !j.Indexed || j.builtIn(b.tx) != nil {
		return nil
	}
	return b.store.waiting.Check(b.tx, j.account(), j.PayloadSize)
}

// OfSchedule is like the function OfSchedule, but includes the jobs of the batch.
func (b *Batch) OfSchedule(schedule urn.ID) (queued, running int) {
	return b.store.index.OfSchedule(schedule)
}

// Full reports whether further jobs should be left to the next command.
func (b *Batch) Full() bool { return b.rows() >= fullRows || b.bytes >= fullBytes }

// exhausted reports whether a batch that chooses its own jobs must take no more, so that it stays far within the budget of its
// command. The jobs can belong to other principals, whose access is costly to decide.
func (b *Batch) exhausted() bool {
	return feature.WorkBudget.Enabled(b.tx) && b.tx.Work()-b.workBefore >= state.Budget/8
}

// rows estimates the number of rows that the batch writes.
func (b *Batch) rows() int { return b.store.size() + 3*len(b.dead) + endRows*len(b.ended) }

// Commit writes the jobs and records their audit entries.
func (b *Batch) Commit() {
	b.store.flush(b.tx)
	if len(b.listed) == 1 {
		b.tx.Record(audit.JobRecord(cmp.Or(b.listed[0].Action, b.action), b.listed))
	} else if len(b.listed) > 1 {
		b.tx.Record(audit.JobRecord(b.action, b.listed))
	}
	for i := range b.dead {
		b.tx.Record(audit.JobRecord(actionDie, b.dead[i:i+1]))
	}
	for _, j := range b.ended {
		j.builtIn(b.tx).Ended(b.tx, j.summary())
	}
	b.listed, b.dead, b.ended = nil, nil, nil
}

// list adds a change to the audit entries.
func (b *Batch) list(j *row, c audit.JobChange) {
	c.ID, c.Queue, c.Name, c.Attempts, c.Action = j.ID, j.Queue, j.Name, j.Attempts, eventActions[c.Outcome]
	c.OwnerID, c.ScopeID, c.OrgID, c.ScheduleID = j.OwnerID, j.ScopeID, j.OrgID, j.ScheduleID
	if c.Outcome == Dead {
		b.dead = append(b.dead, c)
	} else {
		b.listed = append(b.listed, c)
	}
}

// transition is the end of an attempt, or of a job that waits.
type transition struct {
	// outcome is Completed, Dead, Cancelled, Retried or Released.
	outcome string
	failure *Failure
	result  op.Value
	// availableAt replaces the job's AvailableAt unless it is 0.
	availableAt state.Time
}

// apply changes a job that has not ended.
func (b *Batch) apply(j *row, t transition) {
	now, change := b.tx.Time(), audit.JobChange{Outcome: t.outcome}
	if j.CancelRequested && t.outcome != Completed {
		change.Outcome = Cancelled
	}
	if j.Status == Running {
		change.RunMicros = int64(min(now, j.LeaseUntil) - j.StartedAt)
		revokeKey(b.tx, j)
	}
	if t.failure != nil {
		change.Error = pseudonym.Replace(b.tx.Tx, t.failure.Code)
		b.bytes += len(t.failure.Text)
	}
	b.store.update(j, func() {
		j.LeaseUntil, j.Error, j.AvailableAt = 0, cmp.Or(t.failure, j.Error), cmp.Or(t.availableAt, j.AvailableAt)
		if t.outcome == Released {
			j.Attempts--
		}
		switch change.Outcome {
		case Retried, Released:
			j.Status = Queued
		case Completed:
			j.Status, j.FinishedAt, j.Error, j.Result = Completed, now, nil, t.result
		default:
			j.Status, j.FinishedAt = change.Outcome, now
		}
	})
	if j.Status == Completed || j.Status == Cancelled {
		b.dropPayload(j)
	}
	if j.ended() && j.builtIn(b.tx) != nil {
		b.ended = append(b.ended, j)
	}
	b.list(j, change)
}

// fail ends an attempt. The job is available again after a pause, unless its attempts are spent.
func (b *Batch) fail(j *row, why *Failure, pause state.Time) {
	if j.Attempts >= j.MaxAttempts {
		b.kill(j, why)
		return
	}
	b.apply(j, transition{outcome: Retried, failure: why, availableAt: b.tx.Time() + pause})
}

func (b *Batch) kill(j *row, why *Failure) { b.apply(j, transition{outcome: Dead, failure: why}) }

// expire ends an attempt whose lease has expired. The visibility timeout replaces the backoff, unless the attempt has timed out.
func (b *Batch) expire(j *row) {
	if j.LeaseUntil >= j.StartedAt+seconds(j.TimeoutSeconds) && feature.JobTimeouts.Enabled(b.tx) {
		b.endAttempt(j, &FinishItem{Outcome: OutcomeFail, Error: Failure{CodeTimeout, "the attempt ran longer than timeout_seconds"}})
		return
	}
	j.ExpiredLeases++
	if j.ExpiredLeases >= maxExpired {
		b.kill(j, &Failure{CodeWorkerLost, "three leases in a row expired; the job may crash its worker"})
		return
	}
	b.fail(j, &Failure{CodeLeaseExpired, "the worker neither finished the job nor extended its lease in time"}, 0)
}

func (b *Batch) dropPayload(j *row) {
	if j.PayloadSize > maxInline {
		payloads.PutWithoutHistory(b.tx.Tx, payloadKey(j.ID), nil)
	}
	j.Payload, j.PayloadSize = "", 0
}

// delete removes a job that has ended.
func (b *Batch) delete(j *row) {
	b.dropPayload(j)
	deleteKey(b.tx, j)
	b.store.remove(j)
}
