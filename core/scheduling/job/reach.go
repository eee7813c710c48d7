package job

import (
	"slices"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// maxMemberships is the number of memberships up to which a command searches all scopes of its caller for jobs.
const maxMemberships = 64

// Reach is the part of a caller's scopes that a command searches. Memberships have no limit, and any principal can offer them, so
// the receiving node finds this part for a caller that has many. It grants nothing: the command decides access itself.
type Reach struct {
	Scopes []urn.ID `json:"scopes,omitempty" doc:"the scopes and organizations in which the node has found jobs"`
	Last   urn.ID   `json:"last,omitempty" doc:"the job at which its search ended; absent if it was complete"`
}

func (r *Reach) add(scope urn.ID) {
	if scope != "" && !slices.Contains(r.Scopes, scope) {
		r.Scopes = append(r.Scopes, scope)
	}
}

// scopes returns the scopes to search: all of the caller if r is nil.
func (r *Reach) scopes(v *op.View) (scopes []urn.ID) {
	if r == nil {
		scopes = owned.JoinedScopes(v)
	} else {
		scopes = r.Scopes
	}
	state.Charge(v, len(scopes)*state.RecordWork)
	return scopes
}

// orgs returns the organizations to search, which the caller owns: all of them if r is nil.
func (r *Reach) orgs(v *op.View) []urn.ID {
	if r == nil {
		return owned.Orgs(v)
	}
	return slices.DeleteFunc(slices.Clone(r.Scopes), func(id urn.ID) bool { return !urn.IsValid(id, urn.PrefixOrg) || !owned.OwnsOrg(v, id) })
}

// endsBefore reports whether the node has not searched as far as a job, or to the end if id is empty.
func (r *Reach) endsBefore(id urn.ID) bool {
	return r != nil && r.Last != "" && (id == "" || r.Last < id)
}

// findReach lets search fill a Reach from a confirmed state, if needs is true and the caller has many memberships. Otherwise it
// returns nil, without a read round.
func findReach(env op.Env, needs func(v *op.View) bool, search func(v *op.View, r *Reach)) (*Reach, error) {
	var needed bool
	err := env.Glance(func(v *op.View) {
		needed = feature.WorkBudget.Enabled(v) && needs(v) && hasManyMemberships(v)
	})
	if err != nil || !needed {
		return nil, err
	}
	r := &Reach{}
	return r, env.Look(func(v *op.View) { search(v, r) })
}

func hasManyMemberships(v *op.View) bool {
	n, subject := 0, tenancy.SubjectOf(v.Now, v.Caller.ID)
	subject.EachHeld(v.Now, func(tenancy.Holding) bool {
		n++
		return n <= maxMemberships
	})
	return n > maxMemberships
}

// findReach returns the scopes of the groups whose turn is next.
func (in *ReserveInput) findReach(env op.Env) (*Reach, error) {
	needs := func(v *op.View) bool { return in.ScopeID == "" && !searchesAll(v) }
	return findReach(env, needs, func(v *op.View, r *Reach) {
		t := newTaker(v, newStore(v.Now), in)
		for _, scope := range t.store.index.NextScopes(t.request(), t) {
			r.add(scope)
		}
	})
}

// SweepReach returns the Reach for the next step of a Sweep; nil if it needs none.
func SweepReach(env op.Env, in ListInput, everywhere func(v *op.View) bool) (*Reach, error) {
	// A reference in a batch has no value yet, so the search includes all values.
	for _, id := range []*urn.ID{&in.ScopeID, &in.OwnerID, (*urn.ID)(&in.Cursor)} {
		if op.IsPlaceholder(*id) {
			*id = ""
		}
	}
	needs := func(v *op.View) bool { return !everywhere(v) }
	return findReach(env, needs, func(v *op.View, r *Reach) {
		r.Last = in.scan(v, newStore(v.Now), Search{}, func(j *row) bool {
			if len(r.Scopes) >= maxMemberships {
				return false
			}
			if j.OwnerID != v.Caller.ID {
				r.add(j.ScopeID)
				r.add(j.OrgID)
			}
			return true
		})
	})
}

// searchesAll reports whether the caller has a cluster permission with which it can reach jobs outside its scopes.
func searchesAll(v *op.View) bool { return v.Caller.HoldsAny(op.WorkJobs, op.ActAsHost) }
