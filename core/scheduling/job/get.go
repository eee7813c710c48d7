package job

import (
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Input names a job.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=job" doc:"the job"`
}

// Get returns a job.
var Get = op.NewQuery(Ops, op.Spec[Input, Job]{
	Name:    "get",
	Summary: "Show a job.",
	Doc: "You see your own jobs, the jobs of the scopes that you administer and the organizations that you own, and with the permission job.work all. " +
		"The payload is deleted when a job is completed or cancelled. Jobs have no history: a read of the past shows their current state.",
	Route:   "GET /v1/jobs/{id}",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: Input{ID: exampleID},
	Result:  example(Running),
}, func(v *op.View, in Input) (Job, error) {
	j, err := findVisible(v, newStore(v.Now), "read", in.ID)
	if err != nil {
		return Job{}, err
	}
	return j.show(v), nil
})

// Filter selects jobs.
type Filter struct {
	Name    string `json:"name,omitempty" op:"query,compared,max=128" doc:"only jobs with this name"`
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only jobs of this scope"`
	OwnerID urn.ID `json:"owner_id,omitempty" op:"query,id=principal" doc:"only jobs of this principal"`
	op.Paging
}

// ListInput selects a page of jobs.
type ListInput struct {
	Queue  string `json:"queue,omitempty" op:"query,compared,max=64" doc:"only jobs of this queue"`
	Status string `json:"status,omitempty" op:"query,enum=queued|running|completed|dead|cancelled" doc:"only jobs with this status"`
	All    bool   `json:"all,omitempty" op:"query,schema=2" doc:"also the jobs of other principals in the organizations that you own"`
	Filter
}

// List returns the jobs that the caller may see.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Job]]{
	Name:    "list",
	Schema:  2,
	Summary: "List the jobs that you may see, oldest first.",
	Route:   "GET /v1/jobs",
	Access:  op.Anyone("list"),
	Example: ListInput{Queue: exampleTemplate.Queue, Status: Queued},
	Result:  op.NewPage([]Job{example(Queued)}, ""),
	Cursor:  []string{urn.PrefixJob},
}, list)

// DeadInput selects a page of dead jobs.
type DeadInput struct {
	Queue string `json:"queue" op:"path,compared,max=64" doc:"the queue"`
	Filter
}

// ListDead returns the dead jobs of a queue.
var ListDead = op.NewQuery(Queues, op.Spec[DeadInput, op.Page[Job]]{
	Name:    "dead",
	Summary: "List the dead jobs of a queue that you may see, with their last errors.",
	Route:   "GET /v1/queues/{queue}/dlq",
	Access:  op.Anyone("list"),
	Example: DeadInput{Queue: exampleTemplate.Queue},
	Result:  op.NewPage([]Job{example(Dead)}, ""),
	Cursor:  []string{urn.PrefixJob},
}, func(v *op.View, in DeadInput) (op.Page[Job], error) {
	return list(v, ListInput{Queue: in.Queue, Status: Dead, Filter: in.Filter})
})

const (
	// maxPageBytes is the size of payloads and results after which a page ends.
	maxPageBytes = 1 << 20
	// maxPageSteps limits the keys that a page passes in its indexes.
	maxPageSteps = 10 * op.PageScan
)

func list(v *op.View, in ListInput) (op.Page[Job], error) {
	var items []Job
	size := 0
	next := in.scan(v, newStore(v.Now), Search{}, func(j *row) bool {
		if !j.visible(v) {
			return true
		}
		if len(items) == in.Size() || size >= maxPageBytes {
			return false
		}
		shown := j.show(v)
		items, size = append(items, shown), size+len(shown.Payload)+len(shown.Result)
		return true
	})
	return op.NewPage(items, op.Cursor(next)), nil
}

// Search selects where jobs are searched. The zero Search covers all places in which the caller can have jobs.
type Search struct {
	Everywhere bool
	Reach      *Reach
}

// scan passes the jobs that match the filters to take, which must check access, until it refuses one or a limit is reached. It
// returns the cursor that continues the scan; empty at the end.
func (in *ListInput) scan(v *op.View, s *store, search Search, take func(j *row) bool) urn.ID {
	var orgs []urn.ID
	if in.All && !search.Everywhere {
		orgs = search.Reach.orgs(v)
	}
	// Jobs that are not in the index of their organization come first, and are searched among the jobs of all principals.
	unindexed := len(orgs) > 0
	sources := in.sources(v, s.index, search.Reach, orgs, search.Everywhere || unindexed)
	last, read := urn.ID(in.Cursor), 0
	for range maxPageSteps {
		state.Charge(v, (len(sources)+len(sources[len(sources)-1]))*state.StepWork)
		id, inAll := index.Next(last, sources...)
		if search.Reach.endsBefore(id) {
			return max(last, search.Reach.Last)
		}
		if id == "" {
			return ""
		}
		if unindexed && s.job(id).Indexed {
			sources, unindexed = in.sources(v, s.index, search.Reach, orgs, false), false
			continue
		}
		if inAll {
			state.Charge(v, state.RecordWork)
			if j := s.job(id); (in.Name == "" || j.Name == in.Name) && !take(j) {
				break
			}
			read++
		}
		last = id
		if read == op.PageScan {
			break
		}
	}
	return last
}

// sources returns the lists that apply the filters, except for the name.
func (in *ListInput) sources(v *op.View, x *index.Index, reach *Reach, orgs []urn.ID, everywhere bool) (all []index.List) {
	if in.Queue != "" {
		all = append(all, x.InQueue(in.Queue, in.Status))
	}
	if in.OwnerID != "" {
		all = append(all, x.OwnedBy(in.OwnerID, in.Status))
	}
	if in.ScopeID != "" {
		all = append(all, x.InScope(in.ScopeID, in.Status))
	}
	if everywhere || searchesAll(v) {
		return append(all, x.All(in.Status))
	}
	scopes := []urn.ID{in.ScopeID}
	if in.ScopeID == "" {
		scopes = reach.scopes(v)
	}
	visible := x.OwnedBy(v.Caller.ID, in.Status)
	for _, scope := range scopes {
		if l := x.InScope(scope, in.Status); len(l) > 0 && owned.Administers(v, scope) {
			visible = append(visible, l...)
		}
	}
	for _, org := range orgs {
		visible = append(visible, x.InOrg(org, in.Status)...)
	}
	return append(all, visible) // last, so that cursors name no foreign jobs
}
