package fuzz

import (
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

const maxOrgs = 2

// orgs returns the scopes that are organizations.
func orgs(m *model) []int {
	return where(m.scopes, func(s int) bool { return m.scopes[s].org == s })
}

// belongs reports whether a principal is an active member of an organization, directly or by a group,
// and has been in the same way since a time.
func belongs(m *model, p, in int, since, at state.Time) bool {
	return m.principals[p].active && slices.ContainsFunc(m.members, func(x member) bool {
		return x.scope == in && m.counts(x, at) && x.granted <= since && (x.principal == p || slices.Contains(m.groupsOf(p, since), x.principal))
	})
}

// effective reports whether a membership is active and, below an organization, whether its member has
// belonged to the organization since the grant.
func effective(m *model, x member, at state.Time) bool {
	in := m.scopes[x.scope].org
	return m.counts(x, at) && (in == none || in == x.scope || m.scopes[in].grants() && belongs(m, x.principal, in, x.granted, at))
}

// orgOfNew returns the organization of a new object: the only one that its creator has joined, if that owns objects.
func orgOfNew(m *model, p int, at state.Time) int {
	own := slices.DeleteFunc(orgs(m), func(in int) bool { return !joined(m, p, in, at) })
	if len(own) == 1 && m.scopes[own[0]].ownsObjects {
		return own[0]
	}
	return none
}

// mayAdd reports whether a principal may add an object to an organization, which may be none, as far as guests_create is concerned.
func mayAdd(m *model, p, in int, at state.Time) bool {
	if in == none || !m.scopes[in].restrictsGuests || m.principals[p].kind != identity.KindUser || hasRole(m, p, in, op.Read, at) {
		return true
	}
	writable := where(m.scopes, func(s int) bool {
		x := m.scopes[s]
		return x.org == in && !x.isEnvironment() && x.grants() && !x.frozen && hasRole(m, p, s, op.Write, at)
	})
	return len(writable) > 0
}

// oversees reports whether a principal owns the organization of an environment.
func oversees(m *model, p, environment int, at state.Time) bool {
	in := m.scopes[environment].org
	return in != none && m.scopes[in].grants() && slices.Contains(m.owners(in, at), p)
}

// recovers reports whether an owner of an organization restores or transfers an object whose owner
// has left.
func recovers(m *model, q question) bool {
	o := m.objects[q.object]
	return (q.action == "restore" || q.action == "ownership_transfer") && o.org != none &&
		!belongs(m, o.owner, o.org, q.at, q.at) && slices.Contains(m.owners(o.org, q.at), q.principal)
}

// manages reports whether an owner of an organization deletes or restores one of its objects.
func manages(m *model, q question) bool {
	in := m.objects[q.object].org
	return (q.action == "delete" || q.action == "restore") && in != none && slices.Contains(m.owners(in, q.at), q.principal)
}

// readOnly reports whether an object belongs to a frozen organization.
func readOnly(m *model, o int) bool {
	return o < len(m.objects) && m.objects[o].org != none && m.scopes[m.objects[o].org].frozen
}

// mayChange reports whether a principal may change an object with the next command.
func mayChange(w *comparedStore, p, o int, action string, need op.Level) bool {
	return w.level(question{action, p, o, w.next()}) >= need && !readOnly(&w.model, o)
}

// mayLeave reports whether a principal may end its own membership, which needs no access to the scope. Only users leave
// organizations that they have joined by themselves.
func mayLeave(w *comparedStore, p, s int, role tenancy.Role) bool {
	at := w.next()
	own := slices.DeleteFunc(slices.Clone(w.members), func(x member) bool { return x.scope != s || x.principal != p || !lasts(&w.model, x, at) })
	bound := func(x member) bool { return !x.offered && (role == "" || x.role == role) }
	return (len(own) > 0 || w.scopeLevel(p, s, at) >= op.Read) &&
		(w.scopes[s].org != s || w.principals[p].kind == identity.KindUser || !slices.ContainsFunc(own, bound))
}

func createOrg(w *comparedStore, s step) error {
	if isFull(&w.model) || len(orgs(&w.model)) == maxOrgs {
		return nil
	}
	who, in := w.actor(s.a, 0, 1), org.CreateInput{OwnsObjects: s.b%4 > 0, GuestsCreate: new(s.c%4 == 0)}
	made, ok, err := try(w, who, urn.IsValid(w.principals[who].id, urn.PrefixUser), org.Create, in)
	if ok {
		w.scopes = append(w.scopes, scope{id: made.Org.ID, parent: none, org: len(w.scopes), ownsObjects: in.OwnsObjects, restrictsGuests: !*in.GuestsCreate})
		w.grant(member{scope: len(w.scopes) - 1, principal: who, role: tenancy.Owner, granted: w.Now})
	}
	return err
}

// suspendOrg ends the suspension of an organization, or sometimes begins one.
func suspendOrg(w *comparedStore, in int, s step) error {
	x, c := &w.scopes[in], org.Reinstate
	if !x.suspended && s.a%3 == 0 {
		c = org.Suspend
	}
	_, ok, err := administer(w, c, org.Input{ID: x.id})
	if ok {
		x.suspended = !x.suspended
	}
	return err
}

func adopt(w *comparedStore, in int, s step) error {
	o, ok := of(s.c, len(w.objects))
	if !ok || w.objects[o].org != none || w.objects[o].home != none {
		return nil
	}
	who := w.actor(s.a, w.objects[o].owner)
	may := who == w.objects[o].owner && w.scopeLevel(who, in, w.next()) >= op.Read && !w.scopes[in].archived && mayAdd(&w.model, who, in, w.next())
	_, ok, err := try(w, who, may, org.Adopt, org.AdoptInput{ID: w.scopes[in].id, ObjectIDs: []urn.ID{w.objects[o].id}})
	if ok {
		w.objects[o].org = in
	}
	return err
}
