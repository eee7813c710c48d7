package fuzz

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// kind is a type of change, with its frequency and its effect on store and model.
type kind struct {
	weight int
	run    func(w *comparedStore, s step) error
}

// growth are the changes that create a graph.
var growth = []kind{
	{weight: 4, run: createObject},
	{weight: 3, run: createScope},
	{weight: 5, run: on(anyScope, addMember)},
	{weight: 7, run: project},
	{weight: 2, run: on(anyObject, writeTuple)},
	{weight: 3, run: addToGroup},
	{weight: 1, run: createOrg},
	{weight: 4, run: on(orgs, addMember)},
	{weight: 3, run: answerOffer},
	{weight: 1, run: moveObject},
	{weight: 2, run: deploy},
	{weight: 2, run: createEnvironment},
	{weight: 3, run: on(environmentsOf, addMember)},
	{weight: 3, run: on(environmentsOf, createInEnvironment)},
}

// mutations are all later changes.
var mutations = []kind{
	{weight: 3, run: createObject},
	{weight: 4, run: on(anyObject, updateObject)},
	{weight: 3, run: on(anyObject, deleteObject)},
	{weight: 3, run: on(anyObject, restoreObject)},
	{weight: 3, run: createScope},
	{weight: 9, run: on(anyScope, addMember)},
	{weight: 6, run: on(anyScope, removeMember)},
	{weight: 2, run: leave},
	{weight: 9, run: project},
	{weight: 6, run: unproject},
	{weight: 6, run: on(anyObject, writeTuple)},
	{weight: 4, run: deleteTuple},
	{weight: 5, run: addToGroup},
	{weight: 3, run: removeFromGroup},
	{weight: 2, run: changeScope(tenancy.Freeze, func(x *scope) { x.frozen = true })},
	{weight: 3, run: changeScope(tenancy.Unfreeze, func(x *scope) { x.frozen = false })},
	{weight: 1, run: changeScope(tenancy.Archive, func(x *scope) { x.archived = true })},
	{weight: 4, run: advanceClock},
	{weight: 3, run: on(anyObject, transferObject)},
	{weight: 2, run: setActive(identity.Suspend, false)},
	{weight: 4, run: setActive(identity.Resume, true)},
	{weight: 3, run: createRule},
	{weight: 5, run: bindRule},
	{weight: 4, run: unbindRule},
	{weight: 1, run: archiveRule},
	{weight: 1, run: createOrg},
	{weight: 5, run: on(orgs, addMember)},
	{weight: 3, run: on(orgs, removeMember)},
	{weight: 3, run: on(orgs, suspendOrg)},
	{weight: 3, run: on(orgs, adopt)},
	{weight: 7, run: answerOffer},
	{weight: 6, run: moveObject},
	{weight: 4, run: setChannels},
	{weight: 6, run: deploy},
	{weight: 5, run: approve},
	{weight: 2, run: createEnvironment},
	{weight: 5, run: on(environmentsOf, addMember)},
	{weight: 2, run: on(environmentsOf, removeMember)},
	{weight: 4, run: on(environmentsOf, createInEnvironment)},
	{weight: 3, run: on(environmentsOf, shareIntoEnvironment)},
	{weight: 4, run: on(environmentsOf, changeStatus)},
	{weight: 4, run: on(environmentsOf, discard)},
	{weight: 4, run: on(homed, promote)},
	{weight: 2, run: on(promotedObjects, undoPromotion)},
}

// on returns a change that selects one of some objects or scopes by step.b, and calls run with its position in the model. The change
// does nothing if there are no candidates.
func on(candidates func(m *model) []int, run func(w *comparedStore, n int, s step) error) func(w *comparedStore, s step) error {
	return func(w *comparedStore, s step) error {
		n, ok := pick(s.b, candidates(&w.model))
		if !ok {
			return nil
		}
		return run(w, n, s)
	}
}

func anyObject(m *model) []int { return where(m.objects, func(int) bool { return true }) }

func anyScope(m *model) []int { return where(m.scopes, func(int) bool { return true }) }

var (
	types  = []string{"note", "memo"}
	levels = []op.Level{op.Read, op.Write, op.Admin}
	roles  = []tenancy.Role{tenancy.Owner, tenancy.Admin, tenancy.Editor, tenancy.Member, tenancy.Viewer, tenancy.Viewer, tenancy.Guest}
)

// The sizes of a graph. Small graphs have more interactions.
const (
	maxObjects = 10
	maxScopes  = 8
	allScopes  = maxScopes + maxEnvironments
)

// isFull reports whether a graph has all its scopes. Environments do not count.
func isFull(m *model) bool { return len(m.scopes)-len(environmentsOf(m)) == maxScopes }

func createObject(w *comparedStore, s step) error {
	if len(w.objects)-len(homed(&w.model)) >= maxObjects {
		return nil
	}
	who := w.actor(s.a)
	typ := types[s.b%2]
	may := mayAdd(&w.model, who, orgOfNew(&w.model, who, w.next()), w.next())
	o, ok, err := try(w, who, may, objects.Create, objects.CreateInput{Type: typ, Data: op.JSON(`{}`)})
	if ok {
		w.objects = append(w.objects, object{id: o.ID, typ: typ, owner: who, home: none, org: orgOfNew(&w.model, who, w.Now)})
	}
	return err
}

func updateObject(w *comparedStore, o int, s step) error {
	who := w.actor(s.a)
	_, _, err := try(w, who, mayChange(w, who, o, "update", op.Write), objects.Update, objects.UpdateInput{ID: w.objects[o].id, Data: op.JSON(`{"n":1}`)})
	return err
}

// admins returns the owner of an object and the principals with the admin level for an action.
func admins(w *comparedStore, o int, action string) []int {
	return where(w.principals, func(p int) bool { return p == w.objects[o].owner || mayChange(w, p, o, action, op.Admin) })
}

func deleteObject(w *comparedStore, o int, s step) error {
	who := w.actor(s.a, admins(w, o, "delete")...)
	_, ok, err := try(w, who, mayChange(w, who, o, "delete", op.Admin), objects.Delete, objects.DeleteInput{ID: w.objects[o].id})
	if ok && !w.objects[o].deleted {
		w.objects[o].deleted, w.objects[o].deleter = true, who
	}
	return err
}

func restoreObject(w *comparedStore, o int, s step) error {
	who := w.actor(s.a, admins(w, o, "restore")...)
	_, ok, err := try(w, who, mayChange(w, who, o, "restore", op.Admin), objects.Restore, objects.RestoreInput{ID: w.objects[o].id})
	if ok {
		w.objects[o].deleted = false
	}
	return err
}

func transferObject(w *comparedStore, o int, s step) error {
	who, to := w.actor(s.a, admins(w, o, "ownership_transfer")...), int(s.c)%len(w.principals)
	_, ok, err := try(w, who, mayChange(w, who, o, "ownership_transfer", op.Own), objects.Transfer, objects.TransferInput{ID: w.objects[o].id, OwnerID: w.principals[to].id})
	if x := &w.objects[o]; ok && x.owner != to {
		if ownsAccepted(&w.model, o, w.Now) {
			x.previous = x.owner
		}
		x.owner, x.offered, x.giver = to, offers(w, who, to, x.org), who
	}
	return err
}

// setActive returns the change that suspends or resumes a principal.
func setActive(c op.Command[identity.LifecycleInput, identity.Principal], active bool) func(*comparedStore, step) error {
	return func(w *comparedStore, s step) error {
		p := &w.principals[int(s.a)%len(w.principals)]
		_, ok, err := administer(w, c, identity.LifecycleInput{ID: p.id})
		if ok {
			p.active = active
		}
		return err
	}
}

func createScope(w *comparedStore, s step) error {
	if isFull(&w.model) {
		return nil
	}
	parent, org, who, may := none, none, w.actor(s.a), true
	in := tenancy.CreateInput{Name: "s"}
	if p, ok := of(s.b, len(w.scopes)); ok && s.c%4 > 0 {
		parent, org, in.ParentID = p, w.scopes[p].org, w.scopes[p].id
		who = w.actor(s.a, w.owners(p, w.next())...)
		may = w.scopeLevel(who, p, w.next()) >= op.Admin
	}
	made, ok, err := try(w, who, may, tenancy.Create, in)
	if ok {
		w.scopes = append(w.scopes, scope{id: made.ID, parent: parent, org: org})
		w.grant(member{scope: len(w.scopes) - 1, principal: who, role: tenancy.Owner, granted: w.Now})
	}
	return err
}

func addMember(w *comparedStore, in int, s step) error {
	who, whom, role := w.actor(s.a, w.owners(in, w.next())...), int(s.c)%len(w.principals), roles[s.d%uint32(len(roles))]
	need := op.Admin
	if role == tenancy.Owner || role == tenancy.Admin && w.scopes[in].org != in {
		need = op.Own
	}
	var expires state.Time
	if role != tenancy.Owner && s.d/8%2 == 0 {
		expires = w.Now + state.Hour*state.Time(1+s.d/16%3)
	}
	made, ok, err := try(w, who, w.scopeLevel(who, in, w.next()) >= need, tenancy.Add, tenancy.AddInput{
		ID: w.scopes[in].id, PrincipalID: w.principals[whom].id, Role: role, ExpiresAt: expires,
	})
	if ok {
		offered := offers(w, who, whom, w.scopes[in].org) && !slices.ContainsFunc(w.members, func(x member) bool {
			return x.scope == in && x.principal == whom && !x.offered && lasts(&w.model, x, w.Now) // one accepted role accepts all
		})
		w.grant(member{id: made.ID, scope: in, principal: whom, role: role, granted: w.Now, expires: expires, offered: offered, giver: who})
	}
	return err
}

func removeMember(w *comparedStore, in int, s step) error {
	at := w.next()
	who, whom := w.actor(s.a, w.owners(in, at)...), int(s.c)%len(w.principals)
	if n, ok := of(s.d, len(w.members)); ok && s.c%2 == 0 {
		in, whom = w.members[n].scope, w.members[n].principal
	}
	may := w.scopeLevel(who, in, at) >= op.Admin
	input := tenancy.RemoveInput{ID: w.scopes[in].id, PrincipalID: w.principals[whom].id}
	if s.d%3 == 0 {
		input.Role = roles[s.d/3%uint32(len(roles))]
	}
	if who == whom {
		may = mayLeave(w, who, in, input.Role)
	}
	if s.d%2 == 0 && w.scopes[in].org != in {
		input.WhileFrozen = true
		// Only owners can remove members of a frozen scope.
		may = may && (!w.scopes[in].frozen || who == whom || w.scopeLevel(who, in, at) >= op.Own || len(w.held(in, whom, input.Role, at)) == 0)
	}
	_, ok, err := try(w, who, may, tenancy.Remove, input)
	if ok {
		w.revoke(in, whom, input.Role, at, who == whom)
	}
	return err
}

func leave(w *comparedStore, s step) error {
	n, ok := of(s.b, len(w.members))
	if !ok {
		return nil
	}
	m, at := w.members[n], w.next()
	_, ok, err := try(w, m.principal, mayLeave(w, m.principal, m.scope, ""), tenancy.Leave, tenancy.ScopeInput{ID: w.scopes[m.scope].id})
	if ok {
		w.revoke(m.scope, m.principal, "", at, true)
	}
	return err
}

func project(w *comparedStore, s step) error {
	if len(w.objects) == 0 || len(w.scopes) == 0 {
		return nil
	}
	o, in := w.shareFor(s)
	return projectInto(w, w.actor(s.a, w.objects[o].owner), share{scope: in, object: o, level: levels[s.d%3]})
}

func projectInto(w *comparedStore, who int, s share) error {
	in, o, level := s.scope, s.object, s.level
	may := mayChange(w, who, o, "projection", op.Own) && w.scopeLevel(who, in, w.next()) >= op.Write
	ok, err := tryShare(w, who, may, s, tenancy.Project,
		tenancy.ProjectInput{ID: w.scopes[in].id, ObjectID: w.objects[o].id, Level: level.String()})
	if ok && (w.objects[o].home != none || w.scopes[in].isEnvironment() && level > op.Read) {
		return difference("an object was shared out of an environment, or into one above the level read")
	}
	if ok {
		w.project(who, in, o, level)
	}
	return err
}

// shareFor returns any object and scope, but mostly a scope into which the owner may share the object.
func (w *comparedStore) shareFor(s step) (object, scope int) {
	var possible []share
	for o, x := range w.objects {
		for in := range w.scopes {
			fresh := w.shared(in, o) == op.None || s.b%4 == 1
			outside := x.home == none && !w.scopes[in].isEnvironment()
			if fresh && outside && (x.org == none || x.org == w.scopes[in].org) && w.scopeLevel(x.owner, in, w.next()) >= op.Write {
				possible = append(possible, share{object: o, scope: in})
			}
		}
	}
	if x, ok := pick(s.c, possible); ok && s.b%4 > 0 {
		return x.object, x.scope
	}
	return int(s.c) % len(w.objects), int(s.b/4) % len(w.scopes)
}

func unproject(w *comparedStore, s step) error {
	n, ok := of(s.b, len(w.shares))
	if !ok {
		return nil
	}
	in, o, at := w.shares[n].scope, w.shares[n].object, w.next()
	who := w.actor(s.a, append(w.owners(in, at), w.objects[o].owner)...)
	frozen := s.d%2 == 0
	owns := w.level(question{"revoke", who, o, at}) == op.Own
	may := owns || w.scopeLevel(who, in, at) >= op.Admin
	if frozen && !owns && w.scopes[in].org != in && w.scopes[in].frozen && !w.shares[n].revoked {
		may = may && w.scopeLevel(who, in, at) >= op.Own
	}
	_, ok, err := try(w, who, may, tenancy.Unproject, tenancy.UnprojectInput{ID: w.scopes[in].id, ObjectID: w.objects[o].id, WhileFrozen: frozen})
	if ok {
		w.shares[n].revoked = true
	}
	return err
}

// changeScope returns a change that runs a command which only the owners of a scope may run. set applies its effect to the model.
func changeScope(c op.Command[tenancy.ScopeInput, tenancy.Scope], set func(*scope)) func(*comparedStore, step) error {
	return on(anyScope, func(w *comparedStore, n int, s step) error {
		who := w.actor(s.a, w.owners(n, w.next())...)
		_, ok, err := try(w, who, w.scopeLevel(who, n, w.next()) >= op.Own, c, tenancy.ScopeInput{ID: w.scopes[n].id})
		if ok {
			set(&w.scopes[n])
		}
		return err
	})
}

// advanceClock advances the clock, mostly to the exact time at which something expires.
func advanceClock(w *comparedStore, s step) error {
	next := w.Now + state.Hour*state.Time(1+s.b%3)/2
	for _, m := range w.members {
		if s.a%3 > 0 && !m.revoked && m.expires > w.Now {
			next = min(next, m.expires)
		}
	}
	w.Now = next
	w.say("it is %s", w.Now)
	return nil
}

// next returns the time of the next command.
func (w *comparedStore) next() state.Time { return w.Now + 1000 }

// held returns the positions of the active memberships of a principal in a scope, in one role or in any.
func (w *comparedStore) held(s, p int, role tenancy.Role, at state.Time) []int {
	return where(w.members, func(i int) bool {
		x := w.members[i]
		return x.scope == s && x.principal == p && (role == "" || x.role == role) && w.counts(x, at)
	})
}

// revoke removes memberships from the model. left is set if the member ends them.
func (w *comparedStore) revoke(s, p int, role tenancy.Role, at state.Time, left bool) {
	if w.scopes[s].archived { // its members keep reading it
		return
	}
	for i := range w.members {
		if x := &w.members[i]; x.scope == s && x.principal == p && (role == "" || x.role == role) && w.counts(*x, at) {
			x.revoked = true
			if left && x.role == tenancy.Owner && !accepted(&w.model, *x, at) {
				abandon(&w.model, *x, at)
			}
		}
	}
}
