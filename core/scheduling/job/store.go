package job

import (
	"crypto/sha256"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/scheduling/job/waiting"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// uniqueRow names the job that uses a unique key.
type uniqueRow struct {
	Digest [32]byte `cbor:"1,keyasint"`
	JobID  urn.ID   `cbor:"2,keyasint"`
}

var uniques = state.NewTable(state.Spec[uniqueRow]{
	Space:      key.JobUnique,
	Key:        (*uniqueRow).key,
	References: func(u *uniqueRow, to func(key.Key)) { to(jobKey(u.JobID)) },
})

func (u *uniqueRow) key() key.Key { return state.Key(key.JobUnique, string(u.Digest[:])) }

func (j *row) unique() *uniqueRow {
	return &uniqueRow{sha256.Sum256(state.Key(key.JobUnique, j.Queue, string(j.OwnerID), j.group(), j.UniqueKey)), j.ID}
}

// indexWork is the price of adding a job to its indexes, or of removing it.
const indexWork = 2 * state.RecordWork

// store reads jobs and changes them in memory, together with their indexes and counts. Only flush writes, so a query can
// run the same code as a command.
type store struct {
	view    state.View
	jobs    *state.Buffer[row]
	uniques *state.Buffer[uniqueRow]
	index   *index.Index
	waiting waiting.Tally
}

func newStore(v state.View) *store {
	return &store{view: v, jobs: state.NewBuffer(jobs, v), uniques: state.NewBuffer(uniques, v), index: index.Open(v)}
}

// job returns a job, or nil.
func (s *store) job(id urn.ID) *row { return s.jobs.Get(jobKey(id)) }

// duplicate returns the job that uses the unique key of j, or nil.
func (s *store) duplicate(j *row) *row {
	if j.UniqueKey == "" {
		return nil
	}
	if u := s.uniques.Get(j.unique().key()); u != nil {
		return s.job(u.JobID)
	}
	return nil
}

func (s *store) insert(j *row) {
	state.Charge(s.view, indexWork)
	s.index.Add(j.item(s.view))
	s.count(j, 1)
	s.jobs.Put(jobKey(j.ID), j)
	if j.UniqueKey != "" && !j.ended() {
		s.uniques.Put(j.unique().key(), j.unique())
	}
}

func (s *store) remove(j *row) {
	state.Charge(s.view, indexWork)
	s.index.Remove(j.item(s.view))
	s.count(j, -1)
	s.jobs.Put(jobKey(j.ID), nil)
	if j.UniqueKey != "" && !j.ended() {
		s.uniques.Put(j.unique().key(), nil)
	}
}

func (s *store) count(j *row, n int) {
	if j.Indexed && !j.ended() {
		s.waiting.Add(j.account(), n, j.PayloadSize)
	}
}

func (o *Origin) account() growth.Account { return growth.Account{Owner: o.OwnerID, Org: o.OrgID} }

// update calls change, which changes the status or the lease of a job.
func (s *store) update(j *row, change func()) {
	s.remove(j)
	change()
	s.insert(j)
}

// size estimates the number of rows that flush writes.
func (s *store) size() int {
	return s.jobs.Changed() + s.uniques.Changed() + s.index.Size() + s.waiting.Size()
}

func (s *store) flush(tx *op.Tx) {
	s.index.Flush(tx.Tx)
	s.uniques.Flush(tx.Tx)
	s.jobs.Flush(tx.Tx)
	s.waiting.Flush(tx)
}

func (j *row) item(v state.View) *index.Item {
	until := j.LeaseUntil
	if j.ended() {
		until = j.FinishedAt + retention
	}
	return &index.Item{
		ID: j.ID, OwnerID: j.OwnerID, ScopeID: j.ScopeID, OrgID: j.OrgID, ScheduleID: j.ScheduleID, Queue: j.Queue, Group: j.group(), Name: j.Name,
		Status: j.Status, ConcurrencyKey: j.indexedKey(v), Priority: j.Priority, AvailableAt: j.AvailableAt, Until: until, Indexed: j.Indexed,
	}
}
