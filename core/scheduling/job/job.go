// Package job stores queues of jobs for the workers of applications. A job runs until a worker acknowledges it, is retried
// after failures, and is set aside as dead when it cannot succeed.
package job

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops contains the operations on jobs.
var Ops = &op.Set{Noun: "job", Group: "Jobs", Short: "Enqueue and process background jobs", InOrgs: true, Doc: "A job is a unit of work that " +
	"waits in a queue until a worker reserves and acknowledges it."}

// Entity is the name of jobs in audit entries.
const Entity = audit.EntityJob

// The statuses of a job. The last three have ended.
const (
	Queued    = index.Queued
	Running   = index.Running
	Completed = index.Completed
	Dead      = index.Dead
	Cancelled = index.Cancelled
)

// Counts are the numbers of jobs by status.
type Counts = index.Counts

// The error codes that the cluster gives to jobs.
const (
	CodeFailed        = "failed"
	CodeTimeout       = "timeout"
	CodeLeaseExpired  = "lease-expired"
	CodeWorkerLost    = "worker-lost"
	CodeAccessRevoked = "access-revoked"
	CodeRestored      = "restored"
)

// retention is how long a job is kept after it has ended.
const retention = 90 * state.Day

// Failure describes why an attempt failed.
type Failure struct {
	Code string `cbor:"1,keyasint" json:"code,omitempty" op:"compared,max=64" doc:"the kind of failure, for programs and metrics; default failed"`
	Text string `cbor:"2,keyasint,omitempty" json:"text,omitempty" doc:"a description of up to 4 KiB"`
}

// Origin is the owner and the source of a job.
type Origin struct {
	OwnerID      urn.ID     `cbor:"1,keyasint" json:"owner_id" doc:"the principal that the job runs for"`
	ScopeID      urn.ID     `cbor:"2,keyasint,omitempty" json:"scope_id,omitempty" doc:"the scope of the job"`
	OrgID        urn.ID     `cbor:"3,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization that the job belongs to"`
	ScheduleID   urn.ID     `cbor:"4,keyasint,omitempty" json:"schedule_id,omitempty" doc:"the schedule that created the job"`
	ScheduledFor state.Time `cbor:"5,keyasint,omitempty" json:"scheduled_for,omitzero" doc:"the occurrence of that schedule"`
	// Restrictions come from the credential that chose the grant; nil without a grant. The token of the job inherits them.
	Restrictions *apikey.Restrictions `cbor:"6,keyasint,omitempty" json:"-"`
}

// group returns the group that takes turns with the others of a queue. An owner has one for each organization, so that a
// call that is restricted to one reaches whole groups.
func (o *Origin) group() string {
	return cmp.Or(string(o.ScopeID), string(o.OrgID)+"/"+string(o.OwnerID))
}

// Progress is the part of a job that changes.
type Progress struct {
	Status          string     `cbor:"1,keyasint" json:"status" doc:"queued, running, completed, dead or cancelled"`
	AvailableAt     state.Time `cbor:"2,keyasint" json:"available_at" doc:"the time from which a worker can reserve the job"`
	Attempts        int        `cbor:"3,keyasint,omitempty" json:"attempts" doc:"the number of attempts, including a running one"`
	ExpiredLeases   int        `cbor:"4,keyasint,omitempty" json:"expired_leases" doc:"the number of leases in a row that expired; after three the job is dead"`
	WorkerID        urn.ID     `cbor:"5,keyasint,omitempty" json:"worker_id,omitempty" doc:"the principal that reserved the job last"`
	LeaseUntil      state.Time `cbor:"6,keyasint,omitempty" json:"lease_until,omitzero" doc:"when the lease of a running job expires"`
	CancelRequested bool       `cbor:"7,keyasint,omitempty" json:"cancel_requested" doc:"whether the job was cancelled while it ran; the worker should stop and release it"`
	Error           *Failure   `cbor:"8,keyasint,omitempty" json:"error,omitempty" doc:"the last failure"`
	Result          op.Value   `cbor:"9,keyasint,omitempty" json:"result,omitempty" doc:"the result that the worker reported"`
	CreatedAt       state.Time `cbor:"10,keyasint" json:"created_at" doc:"when the job was enqueued"`
	StartedAt       state.Time `cbor:"11,keyasint,omitempty" json:"started_at,omitzero" doc:"when the last attempt started"`
	FinishedAt      state.Time `cbor:"12,keyasint,omitempty" json:"finished_at,omitzero" doc:"when the job ended; it is deleted 90 days later"`
	KeyID           urn.ID     `cbor:"13,keyasint,omitempty" json:"key_id,omitempty" doc:"the API key of the last lease, if the job has a grant"`
}

// Job is a job in outputs.
type Job struct {
	ID urn.ID `json:"id" doc:"ID of the job"`
	ShownTemplate
	Origin
	Progress
}

// Columns implements op.Tabular.
func (Job) Columns() []string {
	return []string{"id", "queue", "name", "status", "attempts", "available_at"}
}

// row is a stored job.
type row struct {
	ID         urn.ID `cbor:"1,keyasint"`
	Definition `cbor:"2,keyasint"`
	Origin     `cbor:"3,keyasint"`
	Progress   `cbor:"4,keyasint"`
	// Payload is empty if it has more than maxInline bytes, and is then in a row of its own.
	Payload     op.Sealed `cbor:"5,keyasint,omitempty"`
	PayloadSize int       `cbor:"6,keyasint,omitempty"`
	// Revision is the revision at which the job was enqueued or redriven.
	Revision uint64 `cbor:"7,keyasint"`
	// Lease is the token of the last lease, and LeaseSeconds its visibility timeout.
	Lease        uint64 `cbor:"8,keyasint,omitempty"`
	LeaseSeconds int    `cbor:"9,keyasint,omitempty"`
	// StopSeconds is how long the last lease can outlast the timeout.
	StopSeconds int `cbor:"15,keyasint,omitempty"`
	// Indexed is false for jobs from before feature.OrgRecords, which are not in the index by organization
	// and do not count as waiting.
	Indexed bool `cbor:"10,keyasint,omitempty"`
}

// maxInline is the size up to which a payload is rewritten with every change of its job.
const maxInline = 512

type payloadRow struct {
	ID      urn.ID    `cbor:"1,keyasint"`
	Payload op.Sealed `cbor:"2,keyasint"`
}

var (
	jobs = state.NewTable(state.Spec[row]{
		Space: key.Job,
		Key:   func(j *row) key.Key { return jobKey(j.ID) },
		References: func(j *row, to func(key.Key)) {
			to(state.Key(key.Principal, string(j.OwnerID)))
			if j.ScopeID != "" {
				to(state.Key(key.Scope, j.ScopeID))
			}
			if j.PayloadSize > maxInline {
				to(payloadKey(j.ID))
			}
			if j.KeyID != "" {
				to(state.Key(key.JobCredential, j.KeyID))
			}
		},
	})
	payloads = state.NewTable(state.Spec[payloadRow]{
		Space:      key.JobPayload,
		Key:        func(p *payloadRow) key.Key { return payloadKey(p.ID) },
		References: func(p *payloadRow, to func(key.Key)) { to(jobKey(p.ID)) },
	})
)

func jobKey(id urn.ID) key.Key { return state.Key(key.Job, id) }

func payloadKey(id urn.ID) key.Key { return state.Key(key.JobPayload, id) }

func (j *row) ended() bool { return j.Status != Queued && j.Status != Running }

// leasedBy reports whether a principal holds the lease at a time.
func (j *row) leasedBy(principal urn.ID, now state.Time) bool {
	return j.Status == Running && j.WorkerID == principal && now < j.LeaseUntil
}

// summary returns the job without its payload.
func (j *row) summary() Job {
	return Job{ID: j.ID, ShownTemplate: ShownTemplate{Definition: j.Definition}, Origin: j.Origin, Progress: j.Progress}
}

// show returns the job as the caller may see it.
func (j *row) show(v *op.View) Job {
	shown := j.summary()
	if j.Result != nil && j.OwnerID != v.Caller.ID && !v.Caller.Holds(op.WorkJobs) && !owned.Administers(v, j.ScopeID) {
		shown.Result = nil // an owner of the organization; the result can contain objects that were never shared with it
	}
	state.Charge(v, len(shown.Result)*state.ByteWork)
	if j.Status == Completed || j.Status == Cancelled || j.OwnerID != v.Caller.ID && !j.leasedBy(v.Caller.ID, v.Time) {
		return shown
	}
	state.Charge(v, j.PayloadSize*state.ByteWork)
	shown.Payload = j.payload(v.Now)
	return shown
}

func (j *row) payload(v state.View) op.SealedValue {
	if j.PayloadSize > maxInline {
		p, _ := payloads.Get(v, payloadKey(j.ID))
		return showPayload(p.Payload)
	}
	return showPayload(j.Payload)
}

// Member returns the payload or the result of a job as outputs contain it, or nil if it is deleted. It does not check access.
func Member(v state.View, id urn.ID, name string) []byte {
	switch j, ok := jobs.Get(v, jobKey(id)); {
	case ok && name == "result":
		return j.Result
	case ok && name == "payload" && j.PayloadSize > 0:
		return j.payload(v)
	}
	return nil
}

var exampleTemplate = Template{Definition: Definition{Queue: "reports", Name: "report.render"}, Payload: op.Value(`{"month":"2026-01"}`)}

// example returns a job for the documentation.
func example(status string) Job {
	const at = sample.Time
	j := Job{
		ID: exampleID, ShownTemplate: ShownTemplate{exampleTemplate.WithDefaults(), op.SealedValue(exampleTemplate.Payload)},
		Origin: Origin{OwnerID: "alice"}, Progress: Progress{Status: status, AvailableAt: at, CreatedAt: at},
	}
	switch status {
	case Running:
		j.Attempts, j.WorkerID, j.StartedAt, j.LeaseUntil = 1, "renderer", at, at+seconds(60)
	case Completed, Cancelled:
		j.Payload, j.FinishedAt = nil, at+seconds(2)
	case Dead:
		j.Attempts, j.FinishedAt, j.Error = 5, at+seconds(900), &Failure{"timeout", "the database did not answer"}
	}
	return j
}

const exampleID urn.ID = "job_01890a5d0c1e7000a000000000000070"
