package fuzz

import (
	"fmt"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/fuzz/machine"
)

// The environments of a graph and their objects, which count in addition to the other scopes and objects.
const (
	maxEnvironments = 2
	maxHomed        = 5
)

// The statuses of an environment. A discarded one keeps its status in the model, and its scope is archived.
const (
	active    = "active"
	suspended = "suspended"
	completed = "completed"
	promoted  = "promoted"
)

// isEnvironment reports whether the scope belongs to an environment.
func (s scope) isEnvironment() bool { return s.status != "" }

func (s scope) environmentID() urn.ID { return s.id.WithPrefix(urn.PrefixEnvironment) }

func (s scope) input() environments.Input { return environments.Input{ID: s.environmentID()} }

// environmentsOf returns the scopes of the environments.
func environmentsOf(m *model) []int {
	return where(m.scopes, func(s int) bool { return m.scopes[s].isEnvironment() })
}

// homed returns the objects that have a home.
func homed(m *model) []int {
	return where(m.objects, func(o int) bool { return m.objects[o].home != none })
}

// homeLevel returns the access level to an object with a home. Only roles in the home give access.
func homeLevel(m *model, q question) op.Level {
	o, best := m.objects[q.object], op.None
	home := m.scopes[o.home]
	for _, x := range m.members {
		if x.scope != o.home || !m.givesAccess(q.principal, x, q.at) {
			continue
		}
		best = max(best, mostOf(x.role))
		if x.role == tenancy.Editor && o.owner == q.principal {
			best = op.Admin
		}
	}
	if home.frozen {
		best = min(best, op.Read)
	}
	if !home.grants() || m.denied(q, o.home) || o.deleted && (best < op.Admin || q.action != "restore" && q.action != "delete") {
		return op.None
	}
	return best
}

// administers reports whether a principal has the admin level on an environment.
func administers(w *comparedStore, p, in int) bool { return w.scopeLevel(p, in, w.next()) >= op.Admin }

func createEnvironment(w *comparedStore, s step) error {
	if len(environmentsOf(&w.model)) == maxEnvironments {
		return nil
	}
	inOrgs := where(w.principals, func(p int) bool { return s.b%4 > 0 && orgOfNew(&w.model, p, w.next()) != none })
	who := w.actor(s.a, inOrgs...)
	org := orgOfNew(&w.model, who, w.next())
	made, ok, err := try(w, who, org == none || hasRole(&w.model, who, org, op.Read, w.next()), environments.Create, environments.CreateInput{Name: "e", Keep: true})
	if ok {
		w.scopes = append(w.scopes, scope{id: made.ScopeID, parent: org, org: org, status: active})
		w.grant(member{scope: len(w.scopes) - 1, principal: who, role: tenancy.Owner, granted: w.Now})
	}
	return err
}

func createInEnvironment(w *comparedStore, in int, s step) error {
	if len(homed(&w.model)) >= maxHomed || len(w.objects) == maxObjects+maxHomed {
		return nil
	}
	typ := types[s.c%2]
	who, x := w.actor(s.a, membersOf(w, in)...), w.scopes[in]
	o, ok, err := try(w, who, w.scopeLevel(who, in, w.next()) >= op.Write, objects.Create, objects.CreateInput{
		Type: typ, Data: op.JSON(`{}`), EnvironmentID: x.environmentID(),
	})
	if ok && (x.frozen || x.archived) {
		return difference(fmt.Sprintf("%s was created in an environment that is not active", o.ID))
	}
	if ok {
		w.objects = append(w.objects, object{id: o.ID, typ: typ, owner: who, org: x.org, home: in})
	}
	return err
}

// shareIntoEnvironment shares an object of the caller, mostly at the level read.
func shareIntoEnvironment(w *comparedStore, in int, s step) error {
	o, ok := of(s.c, len(w.objects))
	if !ok {
		return nil
	}
	for range w.objects {
		if x := w.objects[o]; x.home != none || !isMemberOf(w, x.owner, in) {
			o = (o + 1) % len(w.objects)
		}
	}
	return projectInto(w, w.actor(s.a, w.objects[o].owner), share{scope: in, object: o, level: levels[s.d%8/7]})
}

// changeStatus resumes an environment, or sometimes suspends or completes it.
func changeStatus(w *comparedStore, in int, s step) error {
	to := []string{active, active, active, active, suspended, suspended, suspended, completed}[s.c%8]
	who, x := w.actor(s.a, membersOf(w, in)...), &w.scopes[in]
	_, ok, err := try(w, who, administers(w, who, in), environments.Update, environments.UpdateInput{Input: x.input(), Status: to})
	if ok && (x.archived || x.status != to && x.status != active && (x.status != suspended || to != active)) {
		return difference(fmt.Sprintf("%s changed from %s to %s (discarded: %t)", x.environmentID(), x.status, to, x.archived))
	}
	if ok {
		x.status, x.frozen = to, to != active
	}
	return err
}

// discard rolls back the discard of an environment, or sometimes discards it.
func discard(w *comparedStore, in int, s step) error {
	who, x := w.actor(s.a, w.owners(in, w.next())...), &w.scopes[in]
	if x.archived && x.discardID != "" {
		out, ok, err := try(w, who, administers(w, who, in), temporal.Create, temporal.CreateInput{EntryID: x.discardID})
		if ok && len(out.RolledBack) > 0 {
			x.archived, x.discardID = false, ""
		}
		return err
	}
	if s.c%2 == 0 {
		return nil
	}
	may := administers(w, who, in) || oversees(&w.model, who, in, w.next())
	_, ok, err := try(w, who, may, environments.Discard, environments.DiscardInput{Input: x.input()})
	if !ok || err != nil || x.archived {
		return err
	}
	x.archived = true
	x.discardID, err = lastEntryOf(w, x.environmentID(), environments.ActionDiscard)
	return err
}

// lastEntryOf returns the ID of the newest audit entry with a target and an action.
func lastEntryOf(w *comparedStore, id urn.ID, action string) (urn.ID, error) {
	now := w.Look(w.Revision())
	for n := audit.SizeAt(now, w.Revision()); n > 0; n-- {
		if e, ok := audit.EntryAt(now, n); ok && e.TargetID == id && e.Action == action {
			return e.ID, nil
		}
	}
	return "", difference(fmt.Sprintf("%s has no audit entry %s", id, action))
}

// promote promotes an object, in half of the cases into a scope.
func promote(w *comparedStore, n int, s step) error {
	o := &w.objects[n]
	home := &w.scopes[o.home]
	who := w.actor(s.a, w.owners(o.home, w.next())...)
	in := flow.PromoteInput{Input: home.input(), ObjectIDs: []urn.ID{o.id}}
	may := administers(w, who, o.home) && w.level(question{"promotion", who, n, w.next()}) >= op.Read && mayAdd(&w.model, who, o.org, w.next())
	var ok bool
	var err error
	if s.d%2 == 0 {
		_, ok, err = try(w, who, may, flow.Promote, in)
	} else {
		to := share{scope: destination(w, who, s.c), object: n, level: levels[s.d/2%3]}
		in.ScopeID, in.Level = w.scopes[to.scope].id, to.level.String()
		if ok, err = tryShare(w, who, may && w.scopeLevel(who, to.scope, w.next()) >= op.Write, to, flow.Promote, in); ok {
			w.project(who, to.scope, to.object, to.level)
		}
	}
	if !ok || err != nil {
		return err
	}
	o.promoted = promotion{home: o.home, creator: o.owner}
	o.home, o.owner = none, who
	if home.status == completed {
		home.status = promoted
	}
	o.promoted.entryID, err = lastEntryOf(w, o.id, objects.ActionPromote)
	return err
}

// promotion is the audit entry of a promotion, with the home and the owner that the object had before.
type promotion struct {
	entryID       urn.ID
	home, creator int
}

// promotedObjects returns the objects that have left an environment.
func promotedObjects(m *model) []int {
	return where(m.objects, func(o int) bool { return m.objects[o].promoted.entryID != "" })
}

// undoPromotion rolls back a promotion. A refusal is not compared, since each later change of the object can be a conflict.
func undoPromotion(w *comparedStore, n int, s step) error {
	o := &w.objects[n]
	who, was := w.actor(s.a, o.owner), o.promoted
	may := who == o.owner && administers(w, who, was.home) && !w.scopes[was.home].archived
	in := temporal.CreateInput{EntryID: was.entryID}
	out, f, err := machine.Call(w.Machine, w.principals[who].id, temporal.Create, in)
	w.tell(w.principals[who].id, temporal.Create.Operation, in, f)
	if err != nil || len(out.RolledBack) == 0 {
		return err
	}
	if !may {
		return difference(fmt.Sprintf("%s returned %s to its environment without permission", w.principals[who].id, o.id))
	}
	o.home, o.owner, o.promoted = was.home, was.creator, promotion{}
	for i := range w.shares {
		w.shares[i].revoked = w.shares[i].revoked || w.shares[i].object == n
	}
	return nil
}

// destination returns any scope, but mostly one outside of environments in which a principal can write.
func destination(w *comparedStore, p int, n uint32) int {
	found := where(w.scopes, func(s int) bool { return !w.scopes[s].isEnvironment() && w.scopeLevel(p, s, w.next()) >= op.Write })
	if s, ok := pick(n/4, found); ok && n%4 > 0 {
		return s
	}
	return int(n/4) % len(w.scopes)
}

// readsThrough reports whether a role of the principal in an environment lets it read an object.
func (c *comparison) readsThrough(in, o int) bool {
	return takesPart(&c.model, in, o) && c.scopes[in].grants() && !c.denied(question{"read", c.p, o, c.Now}, in) &&
		hasRole(&c.model, c.p, in, op.Read, c.Now)
}

// listedIn returns one of the environments that the principal can see, or none.
func (c *comparison) listedIn() int {
	all := slices.DeleteFunc(environmentsOf(&c.moment.model), func(in int) bool {
		return c.scopeLevel(c.p, in, c.Now) == op.None || c.denied(question{"list", c.p, none, c.Now}, in)
	})
	if in, ok := pick(c.r.Uint32(), all); ok && c.r.IntN(2) == 0 {
		return in
	}
	return none
}
