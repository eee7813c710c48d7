package job

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job/index"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// taker applies the access rules of a reserve. The command and the check of waiting calls both use it, so they agree.
type taker struct {
	v        *op.View
	in       *ReserveInput
	store    *store
	settings *Settings
	// take receives each job, and why it must die instead of running, if it must. It reports whether it wants another.
	take    func(j *row, refusal *Failure) (more bool)
	allowed map[[2]string]bool
}

func newTaker(v *op.View, s *store, in *ReserveInput) *taker {
	return &taker{v: v, in: in, store: s, settings: settingsOf(v, in.Queue), allowed: map[[2]string]bool{}}
}

// checkReserve returns the reason why a reserve is rejected.
func checkReserve(v *op.View, in *ReserveInput) error {
	if _, paused := system.Paused(v); paused {
		return fault.New(fault.Maintenance, "the cluster is paused, so queues give no leases; wait until an administrator resumes it").
			With("mode", "paused").With("retry_after", int64(5))
	}
	if in.ScopeID != "" && !v.Caller.Holds(op.WorkJobs) {
		return v.RequireLevel("read", op.Read, op.Scope(in.ScopeID))
	}
	return nil
}

// run calls take with the jobs of the reserve, and returns the time at which there may be more.
func (t *taker) run(exhaustive bool) (next state.Time) {
	if t.settings.Paused {
		return 0
	}
	r := t.request()
	r.Exhaustive = exhaustive
	return t.store.index.Pick(r, t)
}

func (t *taker) request() index.Request {
	r := index.Request{
		Queue: t.in.Queue, Names: t.in.Names, Time: t.v.Time,
		Concurrency: t.settings.Concurrency, PerGroup: t.settings.ConcurrencyPerGroup, PerKey: t.settings.ConcurrencyPerKey,
	}
	if t.in.ScopeID != "" || !searchesAll(t.v) {
		r.Groups = t.ownGroups
	}
	return r
}

// ownGroups returns the groups in which a caller without a cluster permission can have jobs.
func (t *taker) ownGroups() []string {
	if t.in.ScopeID != "" {
		return []string{string(t.in.ScopeID)}
	}
	groups := []string{t.ownGroup("")}
	for _, scope := range t.in.Reach.scopes(t.v) {
		groups = append(groups, string(scope))
		if urn.IsValid(scope, urn.PrefixOrg) {
			groups = append(groups, t.ownGroup(scope))
		}
	}
	return groups
}

func (t *taker) ownGroup(org urn.ID) string {
	return (&Origin{OwnerID: t.v.Caller.ID, OrgID: org}).group()
}

// Owner implements index.Taker.
func (t *taker) Owner(scope urn.ID) urn.ID {
	if t.v.Caller.Holds(op.WorkJobs) || t.serves(scope) {
		return ""
	}
	return t.v.Caller.ID
}

// serves reports whether the caller receives the jobs of others in a scope. An offered role counts only if the call names the scope.
func (t *taker) serves(scope urn.ID) bool {
	if t.in.ScopeID != "" || !feature.Offers.Enabled(t.v.Now) {
		return owned.Administers(t.v, scope)
	}
	return access.Accepted(t.v, op.Admin, op.Scope(scope))
}

// Admits implements index.Taker.
func (t *taker) Admits(group string, org urn.ID) bool {
	_, paused := slices.BinarySearch(t.settings.PausedScopes, urn.ID(group))
	return !paused && inOrg(t.v, org) && (t.v.Caller.Holds(op.WorkJobs) || index.IsScope(group) || group == t.ownGroup(org))
}

// Take implements index.Taker.
func (t *taker) Take(id urn.ID) (*index.Item, bool) {
	j := t.store.job(id)
	return j.item(t.v), t.take(j, t.refusal(j))
}

// refusal returns why a job must not run, or nil.
func (t *taker) refusal(j *row) *Failure {
	if j.skipped(t.v) {
		return restored()
	}
	if j.Restrictions.GrantRevoked(t.v.Now, j.OwnerID) {
		return &Failure{CodeAccessRevoked, "the grant of the job was revoked with all API keys of its owner; enqueue the job again"}
	}
	of := [2]string{string(j.OwnerID), j.group()}
	allowed, known := t.allowed[of]
	if !known {
		allowed = MayRun(t.v, &j.Origin)
		t.allowed[of] = allowed
	}
	if allowed {
		return nil
	}
	return &Failure{CodeAccessRevoked, "the owner is not active, or has lost access to the scope or organization of the job"}
}

// start makes a job run.
func (t *taker) start(j *row) {
	t.store.update(j, func() {
		j.Status, j.Attempts, j.StartedAt, j.WorkerID = Running, j.Attempts+1, t.v.Time, t.v.Caller.ID
		j.Lease, j.LeaseSeconds, j.StopSeconds = t.v.Revision(), cmp.Or(t.in.VisibilitySeconds, j.VisibilitySeconds), t.in.StopSeconds
		j.LeaseUntil = j.leaseEnd(t.v.Time, j.LeaseSeconds)
	})
}
