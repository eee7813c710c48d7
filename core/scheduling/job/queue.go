package job

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Queues contains the operations on queues.
var Queues = &op.Set{Noun: "queue", Group: "Jobs", Short: "Inspect and configure job queues", InOrgs: true, Doc: "A queue hands its jobs to " +
	"workers, within its limits. It exists as soon as it has a job."}

// EntityQueue is the name of queues in audit entries.
const EntityQueue = "queue"

// Limits restrict the jobs of a queue.
type Limits struct {
	Concurrency         int `cbor:"1,keyasint,omitempty" json:"concurrency" op:"min=0,max=1000000" doc:"the most leases in the queue; 0, the default, means no limit"`
	ConcurrencyPerGroup int `cbor:"2,keyasint,omitempty" json:"concurrency_per_group" op:"min=0,max=1000000" doc:"the most leases of one scope, or of one owner for jobs without a scope; 0, the default, means no limit"`
	ConcurrencyPerKey   int `cbor:"3,keyasint,omitempty" json:"concurrency_per_key" op:"min=0,max=1000000" doc:"the most leases with one concurrency key in a group; 0, the default, means no limit"`
	MaxWaitingPerGroup  int `cbor:"4,keyasint,omitempty" json:"max_waiting_per_group,omitempty" op:"min=1,max=100000000" doc:"the most queued jobs of one group; default 1000000"`
}

func (l *Limits) maxWaiting() int { return cmp.Or(l.MaxWaitingPerGroup, 1_000_000) }

// Settings are the stored settings of a queue.
type Settings struct {
	Name         string `cbor:"1,keyasint" json:"queue" doc:"name of the queue"`
	Limits       `cbor:"2,keyasint"`
	Paused       bool     `cbor:"3,keyasint,omitempty" json:"paused" doc:"whether the whole queue gives no leases"`
	PausedScopes []urn.ID `cbor:"4,keyasint,omitempty" json:"paused_scopes" doc:"the scopes whose jobs get no leases"`
}

var queueSettings = state.NewTable(state.Spec[Settings]{Space: key.Queue, Key: func(s *Settings) key.Key { return queueKey(s.Name) }})

func queueKey(name string) key.Key { return state.Key(key.Queue, name) }

func settingsOf(v state.View, queue string) *Settings {
	if s, ok := queueSettings.Get(v, queueKey(queue)); ok {
		state.Charge(v, len(s.PausedScopes)*state.StepWork)
		return s
	}
	return &Settings{Name: queue}
}

// Queue is the state of a queue, or of one scope in it.
type Queue struct {
	Settings
	ScopeID urn.ID `json:"scope_id,omitempty" doc:"the scope whose jobs are counted; absent for the whole queue"`
	Counts
	OldestAvailableAt state.Time `json:"oldest_available_at,omitzero" doc:"the earliest available_at of the queued jobs"`
}

// Columns implements op.Tabular.
func (Queue) Columns() []string {
	return []string{"queue", "queued", "running", "completed", "dead", "paused", "oldest_available_at"}
}

// describe returns a queue. With a scope, it reveals nothing about the others.
func describe(v state.View, name string, scope urn.ID) Queue {
	x := index.Open(v)
	q := Queue{Settings: *settingsOf(v, name), ScopeID: scope, Counts: x.Counts(name, string(scope)), OldestAvailableAt: x.Oldest(name, scope)}
	q.MaxWaitingPerGroup = q.maxWaiting()
	q.PausedScopes = slices.DeleteFunc(append([]urn.ID{}, q.PausedScopes...), func(id urn.ID) bool { return scope != "" && id != scope })
	return q
}

// EachQueue calls fn with the queues that have jobs or settings, ordered by name, until it returns false. The view must be of
// the newest state.
func EachQueue(v state.View, fn func(q Queue) bool) { eachQueue(v, "", "", fn) }

func eachQueue(v state.View, scope urn.ID, after string, fn func(q Queue) bool) {
	x := index.Open(v)
	for {
		name := x.NextQueue(scope, after)
		if scope == "" {
			if s, ok := state.First(queueSettings.Scan(v, state.Range{Prefix: state.Key(key.Queue), After: queueKey(after)})); ok {
				name = min(cmp.Or(name, s.Name), s.Name)
			}
		}
		after = name
		if name == "" || !fn(describe(v, name, scope)) {
			return
		}
	}
}

// checkAccess returns an error unless the caller has one of the permissions, or administers the scope that it names.
func checkAccess(v *op.View, action string, scope urn.ID, some ...op.Permission) error {
	holds := v.Caller.HoldsAny(some...)
	switch _, exists := tenancy.Find(v.Now, scope); {
	case scope == "" && !holds:
		d := op.Decision{Visible: true, MissingPermissions: some[:1]}
		return &op.AccessDenied{Fault: d.Fault(op.None), Action: action, Decision: d}
	case scope == "" || holds && exists && v.InOrg(op.Scope(scope)):
		return nil
	}
	return v.RequireLevel(action, op.Admin, op.Scope(scope))
}

var (
	queueReaders = []op.Permission{op.ReadOps, op.WorkJobs, op.Administer}
	exampleQueue = Queue{
		Settings: Settings{Name: exampleTemplate.Queue, Limits: Limits{Concurrency: 20, MaxWaitingPerGroup: 1_000_000}, PausedScopes: []urn.ID{}},
		Counts:   Counts{Queued: 12, Running: 4, Completed: 380}, OldestAvailableAt: sample.Time,
	}
)

const readersDoc = "Requires the permission job.work or ops.read. With scope_id, the admin level on that scope is sufficient."

// QueueInput names a queue, or one scope in it.
type QueueInput struct {
	Queue   string `json:"queue" op:"path,compared" doc:"the queue"`
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"count only the jobs of this scope"`
}

// GetQueue returns the counts and settings of a queue.
var GetQueue = op.NewQuery(Queues, op.Spec[QueueInput, Queue]{
	Name:     "get",
	Summary:  "Show the number of jobs by status and the limits of a queue.",
	Doc:      readersDoc,
	Route:    "GET /v1/queues/{queue}",
	Access:   op.Anyone("read"),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied},
	Example:  QueueInput{Queue: exampleQueue.Name},
	Result:   exampleQueue,
	Validate: func(in *QueueInput) *fault.Fault { return CheckQueue("/queue", in.Queue) },
}, func(v *op.View, in QueueInput) (Queue, error) {
	if err := checkAccess(v, "read", in.ScopeID, queueReaders...); err != nil {
		return Queue{}, err
	}
	return describe(v.Now, in.Queue, in.ScopeID), nil
})

// QueuesInput selects a page of queues.
type QueuesInput struct {
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"count only the jobs of this scope"`
	op.Paging
}

// ListQueues returns the queues that have jobs or settings.
var ListQueues = op.NewQuery(Queues, op.Spec[QueuesInput, op.Page[Queue]]{
	Name:    "list",
	Summary: "List the queues that have jobs or settings.",
	Doc:     readersDoc,
	Route:   "GET /v1/queues",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied},
	Result:  op.NewPage([]Queue{exampleQueue}, ""),
}, func(v *op.View, in QueuesInput) (op.Page[Queue], error) {
	if err := checkAccess(v, "list", in.ScopeID, queueReaders...); err != nil {
		return op.Page[Queue]{}, err
	}
	page := op.PageBuilder[Queue]{Paging: in.Paging}
	eachQueue(v.Now, in.ScopeID, in.Cursor, func(q Queue) bool { return page.Add(q, true, op.Cursor(q.Name)) })
	return page.Page(), nil
})
