package access

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// homeReasons returns the reasons for access to an object in an environment. Only the roles in its home count.
func homeReasons(v state.View, r op.Request, h *objects.Header) (why []op.Reason) {
	subject := tenancy.SubjectOf(v, r.Principal)
	s := reachableScopes(v, r.Time, r.Explain, subject.Held(v, h.HomeID))
	for i := range s.reached {
		why = s.reached[i].addHomeReasons(why, h, r.Principal, r.Explain)
	}
	if h.Lifecycle == objects.Tombstoned { // the object has no owner that could undo a deletion, so all that can delete it can
		undoes := r.Action == "delete" || r.Action == "restore" || r.Action == "rollback"
		for i := range why {
			if why[i].Level > op.None && (!undoes || why[i].Level < op.Admin) {
				why[i].Level, why[i].Cut = op.None, cutTombstoned
			}
		}
		why = slices.DeleteFunc(why, func(way op.Reason) bool { return way.Level == op.None && !r.Explain })
	}
	return applyCut(why, orgCut(v, h.OrgID, r.Principal, r.Time), r.Explain)
}

// addHomeReasons appends the access of the memberships in this scope to an active object whose home it is.
func (p *reachedScope) addHomeReasons(why []op.Reason, h *objects.Header, principal urn.ID, closed bool) []op.Reason {
	for i := range p.paths {
		way := p.paths[i].reason(p, &homeShare)
		if way.Level == op.Write && h.OwnerID == principal {
			way.Level, way.Cut = op.Admin, ""
		}
		if closed || way.Level > op.None {
			why = append(why, way)
		}
	}
	return why
}

// homeShare is the share that a home counts as.
var homeShare = tenancy.Projection{Level: op.Admin, Status: tenancy.StatusActive}

// hasHome reports whether a target is an object in an environment.
func hasHome(v state.View, target op.Target) bool {
	return target.Entity == op.EntityObject && objects.HasHome(v, target.ID)
}

// leavesEnvironment reports whether an agent that is confined to an environment would change an object outside it.
func leavesEnvironment(v state.View, r *op.Request) bool {
	object := r.Moved
	if r.Target.Entity == op.EntityObject && r.Need > op.Read && r.Action != "read" && r.Action != "access_check" {
		object = r.Target.ID
	}
	if r.Agent == "" || object == "" {
		return false
	}
	agent, ok := identity.Find(v, r.Agent)
	if !ok || agent.EnvironmentID == "" {
		return false
	}
	h, ok := objects.Find(v, object)
	return !ok || h.EnvironmentID() != agent.EnvironmentID
}

// OrgOfHome implements objects.Homes.
func (Authorizer) OrgOfHome(v *op.View, home urn.ID) (urn.ID, error) {
	scope, err := tenancy.FindEnvironment(v, "create", op.Write, home)
	if err != nil {
		return "", err
	}
	if f := cmp.Or(scope.CheckWritable(), tenancy.CheckAllWritable(v.Now, scope.ParentID)); f != nil {
		return "", f
	}
	return scope.ParentID, nil
}

// CheckHome implements objects.Homes.
func (Authorizer) CheckHome(v *op.View, home urn.ID) error {
	_, err := tenancy.FindEnvironment(v, "list", op.Read, home)
	return err
}

// addHomes adds a source for each environment that the memberships reach.
func (w *objectIterator) addHomes(held []tenancy.Holding) {
	s := reachableScopes(w.view, w.query.Time, false, held)
	g := w.query
	for i := range s.reached {
		home := s.reached[i].scope
		if s.scopes[home].Kind != tenancy.KindEnvironment {
			continue
		}
		for _, g.Type = range w.types {
			w.add(&source{rows: objects.InHome(w.view, home, g), reached: &s.reached[i]})
		}
	}
}

// addEnvironment adds the sources of a query for one environment.
func (w *objectIterator) addEnvironment() {
	held := w.subject.Held(w.view, w.query.HomeID)
	if w.query.Homed != op.OnlyHomed {
		w.addScopes(held)
	}
	if w.query.Homed != op.OmitHomed {
		w.addHomes(held)
	}
	if w.query.Homed != op.OmitHomed && w.query.Drafts {
		w.addDrafts()
	}
}
