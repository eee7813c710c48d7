package audit

import (
	"bytes"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// EntityJob is the entity of the entries whose bodies list jobs.
const EntityJob = "job"

// Members of the metadata of entries about jobs.
const (
	FactOwner = "owner_id"
	factOrg   = "org_id"
)

// JobChange is one job in the body of an entry. The fields are in canonical order.
type JobChange struct {
	// Action is the action of the job's event; empty if the change has none.
	Action   string `json:"action,omitempty"`
	Attempts int    `json:"attempts,omitempty"`
	// Error is the code of the failure, if the change is one.
	Error string `json:"error,omitempty"`
	ID    urn.ID `json:"id"`
	Name  string `json:"name"`
	OrgID urn.ID `json:"org_id,omitempty"`
	// Outcome describes the change; package job defines the words.
	Outcome string `json:"outcome"`
	OwnerID urn.ID `json:"owner_id"`
	Queue   string `json:"queue"`
	// RunMicros is the duration of the attempt that the change ends.
	RunMicros  int64  `json:"run_micros,omitempty"`
	ScheduleID urn.ID `json:"schedule_id,omitempty"`
	ScopeID    urn.ID `json:"scope_id,omitempty"`
}

// jobList is the body of an entry about jobs.
type jobList struct {
	Jobs []JobChange `json:"jobs"`
}

// JobRecord returns the record of a command that changed jobs. The entry itself contains only what they have in common,
// so a principal that sees it because of one job learns nothing about the jobs of others.
func JobRecord(action string, jobs []JobChange) op.Record {
	common := jobs[0]
	for _, j := range jobs[1:] {
		common = JobChange{
			ID: EntityJob, Queue: ifEqual(common.Queue, j.Queue), Name: ifEqual(common.Name, j.Name), Outcome: ifEqual(common.Outcome, j.Outcome),
			OwnerID: ifEqual(common.OwnerID, j.OwnerID), ScopeID: ifEqual(common.ScopeID, j.ScopeID), OrgID: ifEqual(common.OrgID, j.OrgID),
		}
	}
	r := op.Record{
		Action: action, Entity: EntityJob, TargetID: common.ID, ScopeID: common.ScopeID, Body: &op.Body{Text: encoded(op.Marshal(jobList{jobs}))},
		Metadata: []fault.Member{{Name: "jobs", Value: int64(len(jobs))}},
	}

	for i := range jobs {
		if org := jobs[i].OrgID; org != common.OrgID && !slices.Contains(r.OrgIDs, org) {
			r.OrgIDs = append(r.OrgIDs, org)
		}
	}

	for _, f := range common.facts() {
		r.Metadata = append(r.Metadata, fault.Member{Name: f.Name, Value: f.Text})
		if f.IsNumber {
			r.Metadata[len(r.Metadata)-1].Value = f.Number
		}
	}
	return r
}

// ifEqual returns a if b equals it, and otherwise an empty text.
func ifEqual[T ~string](a, b T) T {
	if a != b {
		return ""
	}
	return a
}

// facts returns the metadata of a change, ordered by name.
func (j *JobChange) facts() []chain.Fact {
	return slices.DeleteFunc([]chain.Fact{
		{Name: "attempts", Number: int64(j.Attempts), IsNumber: true},
		{Name: "error", Text: j.Error},
		{Name: "name", Text: j.Name},
		{Name: factOrg, Text: string(j.OrgID)},
		{Name: "outcome", Text: j.Outcome},
		{Name: FactOwner, Text: string(j.OwnerID)},
		{Name: "queue", Text: j.Queue},
		{Name: "schedule_id", Text: string(j.ScheduleID)},
	}, func(f chain.Fact) bool { return f.Text == "" && f.Number == 0 })
}

// EachJob calls fn for the jobs that the entries from..to list. The view must be of the newest state.
func EachJob(v state.View, from, to uint64, fn func(j *JobChange)) {
	Each(v, from, to, func(sequence uint64, entry []byte) {
		listed := jobsIn(v, sequence, entry)
		for i := range listed {
			fn(&listed[i])
		}
	})
}

// jobsIn is Jobs for an encoded entry.
func jobsIn(v state.View, sequence uint64, entry []byte) []JobChange {
	if chain.Text(entry, fieldEntity) != EntityJob {
		return nil
	}
	return bodyJobs(v, sequence)
}

func bodyJobs(v state.View, sequence uint64) []JobChange {
	var list jobList
	if b, ok := bodies.Get(v, bodyKey(sequence)); ok {
		if err := op.Unmarshal(b.Text, &list); err != nil {
			panic(state.Damaged(err))
		}
	}
	return list.Jobs
}

// listedJobs returns the changes of jobs that are events.
func listedJobs(v state.View, e *chain.Entry) (listed []ListedChange) {
	for i, j := range bodyJobs(v, e.Sequence) {
		if j.Action == "" {
			continue
		}
		listed = append(listed, ListedChange{uint64(i + 1), &chain.Entry{
			Sequence: e.Sequence, ID: e.ID, Revision: e.Revision, Timestamp: e.Timestamp, Action: j.Action, Operation: e.Operation,
			Outcome: e.Outcome, ActorID: e.ActorID, Entity: EntityJob, TargetType: EntityJob, TargetID: j.ID, ScopeID: j.ScopeID,
			Metadata: encoded(canon.AppendRecord(nil, j.facts())),
		}})
	}
	return listed
}

// jobTexts yields a text member of each job in the body of an encoded entry. Decoding the body would take ten times as long.
func jobTexts(v state.View, sequence uint64, entry []byte, name string) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if chain.Text(entry, fieldEntity) != EntityJob {
			return
		}
		b, more := bodies.Get(v, bodyKey(sequence))
		for member := []byte(`"` + name + `":"`); more; { // inside a text, quotes are escaped
			if _, b.Text, more = bytes.Cut(b.Text, member); more {
				more = yield(b.Text[:bytes.IndexByte(b.Text, '"')])
			}
		}
	}
}

// listsJob reports whether an encoded entry lists a job.
func listsJob(v state.View, r *row, job urn.ID) bool {
	for id := range jobTexts(v, r.Sequence, r.Entry, "id") {
		if string(id) == string(job) {
			return true
		}
	}
	return false
}

// fieldJobs is the index field of the jobs that an entry lists. Its text is the beginning of their IDs, which the jobs of
// 16 ms share; a term for each job would make the index as large as the queues.
const (
	fieldJobs   = "jobs"
	jobTermSize = len(urn.PrefixJob+"_") + 11
)

// jobTerms returns the index terms of the jobs that an entry lists.
func jobTerms(v state.View, sequence uint64, entry []byte) (terms []op.Term) {
	if chain.Text(entry, fieldTarget) != EntityJob {
		return nil // an entry about one job has its terms itself
	}
	for _, of := range [...]struct{ member, field string }{{"id", fieldJobs}, {"action", fieldAction}, {"scope_id", fieldScope}} {
		last := ""
		for text := range jobTexts(v, sequence, entry, of.member) {
			if of.field == fieldJobs {
				text = text[:jobTermSize]
			}
			if string(text) != last {
				last = string(text)
				terms = append(terms, op.Term{Field: of.field, Text: last})
			}
		}
	}
	return terms
}

// listsChanges reports whether the body of an entry can list changes, which match other filters than the entry itself.
func listsChanges(entry []byte) bool {
	entity := chain.Text(entry, fieldEntity)
	return entity == EntityStatement || entity == EntityJob
}
