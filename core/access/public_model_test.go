package access_test

import (
	"slices"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// setPublic changes or ends the public access of a scope, as its owner with the permission of a host.
func (w *modelTest) setPublic(r *rapid.T) {
	in := tenancy.UpdateInput{ID: pick(r, w.scopes, "scope"), Public: op.Clear[tenancy.Public]()}
	readers := rapid.SampledFrom([]tenancy.Audience{tenancy.AllUsers, tenancy.Anyone, ""}).Draw(r, "readers")
	if readers != "" {
		in.Public = op.Put(tenancy.Public{Read: readers})
	}
	owner := w.ownerOf(in.ID)
	run(w, r, "root", identity.Permit.Call, identity.PermitInput{ID: owner, Permission: op.ActAsHost})
	if _, ok := run(w, r, owner, tenancy.Update.Call, in); ok {
		w.readers[in.ID] = readers
	}
	run(w, r, "root", identity.Forbid.Call, identity.ForbidInput{ID: owner, Permission: op.ActAsHost})
}

// readsPublicly reports whether the public access of a scope lets a principal or the visitor read an object.
func (w *modelTest) readsPublicly(f *facts, principal, scope, object urn.ID) bool {
	if f.archived[scope] || f.deleted[object] || f.shares[share{scope, object}] == op.None {
		return false
	}
	if principal == op.Visitor {
		return f.readers[scope] == tenancy.Anyone
	}
	isUser := !slices.Contains(w.groups, principal)
	return f.lifecycle[principal] == identity.Active && (f.readers[scope] == tenancy.Anyone || f.readers[scope] == tenancy.AllUsers && isUser)
}

// comparePublic compares the decisions that ask for public access with the model. All other comparisons show that it counts only there.
func (w *modelTest) comparePublic(r *rapid.T, m memory) {
	in := pick(r, append(slices.Clone(w.scopes), op.AnyScope, op.AnyScope), "public in")
	for _, p := range append(slices.Clone(w.principals), op.Visitor) {
		w.LookAt(m.revision, func(v state.View) {
			for _, o := range w.objects {
				level := op.None
				if _, known := m.facts.owner[o]; known {
					level = m.facts.level(p, o, m.time)
				}
				for _, scope := range w.scopes {
					if (in == scope || in == op.AnyScope) && w.readsPublicly(&m.facts, p, scope, o) {
						level = max(level, op.Read)
					}
				}
				for _, brief := range []bool{false, true} {
					d := access.Authorizer{}.Decide(v, op.Request{Principal: p, Action: "read", Target: op.Object(o), Need: op.Read, Time: m.time, Brief: brief, PublicIn: in})
					if d.Level != level || d.Allowed != (level > op.None) || d.Visible != d.Allowed {
						r.Fatalf("revision %d: %s has %s on %s with public access in %s, decided was %+v", m.revision, p, level, o, in, d)
					}
				}
			}
		})
		if in != op.AnyScope && m.revision == w.Revision() && m.time == w.Now && w.lifecycle[p] == identity.Active {
			w.compareListOfScope(r, p, in)
		}
	}
}

// compareListOfScope checks that the list of a scope has all its public objects, and no object that the principal cannot read.
func (w *modelTest) compareListOfScope(r *rapid.T, p, scope urn.ID) {
	page, _ := run(w, r, p, objects.List.Call, objects.ListInput{Where: objects.Where{ScopeID: scope}, Paging: op.Paging{Limit: op.MaxLimit}})
	for _, o := range w.objects {
		listed := slices.ContainsFunc(page.Items, func(item objects.Object) bool { return item.ID == o })
		public := w.readsPublicly(&w.facts, p, scope, o)
		if listed != public && (public || w.level(p, o, w.Now) == op.None) {
			r.Fatalf("%s reads %s publicly in %s: %t, but listed: %t", p, o, scope, public, listed)
		}
	}
}
