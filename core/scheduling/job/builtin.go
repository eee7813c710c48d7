package job

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// endRows is the number of rows that BuiltIn.Ended may write.
const endRows = 10

// BuiltIn declares the jobs that a higher layer enqueues when the log is applied. Declare a pointer to it with op.Declare.
type BuiltIn struct {
	// Name follows the reserved prefix in the name of the jobs.
	Name string
	// Restart is the advice for a caller that tries to redrive such a job.
	Restart string
	// Exclusive limits the leases of such jobs to one in each queue and group. The jobs must have a concurrency key.
	Exclusive bool
	// Ended runs in the command in which a job is completed, dies or is cancelled.
	Ended func(tx *op.Tx, j Job)
}

// builtIn returns the kind of the job; nil if an application has enqueued it.
func (j *row) builtIn(v state.View) *BuiltIn {
	if name, reserved := strings.CutPrefix(j.Name, reservedPrefix); reserved {
		for k := range op.Declared[*BuiltIn](v) {
			if k.Name == name {
				return k
			}
		}
	}
	return nil
}

// Enqueue adds a job. The payload is a JSON object; it is stored in plain text, because apply has no keyring. Enqueue does
// not check access; see MayRun. A fault changes nothing.
func (k *BuiltIn) Enqueue(tx *op.Tx, d Definition, o Origin, payload op.JSON) (urn.ID, *fault.Fault) {
	d.Name = reservedPrefix + k.Name
	b := NewBatch(tx)
	id, _, f := b.Add(&Template{Definition: d, Sealed: op.Sealed(payload)}, o, 0)
	b.Commit()
	return id, f
}

// indexedKey returns the concurrency key under which the index counts the job.
func (j *row) indexedKey(v state.View) string {
	if j.ConcurrencyKey == "" {
		return ""
	}
	if k := j.builtIn(v); k != nil && k.Exclusive {
		return index.ExclusiveKey
	}
	return j.ConcurrencyKey
}

// IsPaused reports whether a queue is paused, as a whole or for a scope.
func IsPaused(v state.View, queue string, scope urn.ID) bool {
	s := settingsOf(v, queue)
	return s.Paused || slices.Contains(s.PausedScopes, scope)
}

// Stop has the effect of Cancel, without its checks: the job is not handed out again. It ignores a job that has ended.
func Stop(tx *op.Tx, id urn.ID) {
	b := newBatch(tx, actionCancel)
	if j := b.store.job(id); j != nil && !j.ended() {
		b.cancel(j)
		b.Commit()
	}
}

// Find returns a job without its payload. It does not check access. The view must be of the newest state.
func Find(v state.View, id urn.ID) (Job, bool) {
	if !urn.IsValid(id, urn.PrefixJob) {
		return Job{}, false
	}
	if j, ok := jobs.Get(v, jobKey(id)); ok {
		return j.summary(), true
	}
	return Job{}, false
}

// OfCaller returns the job whose token the caller uses; empty for any other credential.
func OfCaller(tx *op.Tx) urn.ID {
	if !apikey.IsLeased(tx, tx.Caller.Credential) {
		return ""
	}
	c, _ := apikey.FindAny(tx, tx.Caller.Credential)
	return urn.ID(c.Name)
}
