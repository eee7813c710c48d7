package catalog_test

import (
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// effect is a change that a command has made to the rows of an object.
type effect struct {
	// name is create, update, delete, restore, enter, transfer, purge, share, or grant for a relationship that gives a level.
	name   string
	object objects.Header
	// share and scope are set for a share.
	share, scope urn.ID
}

// objectRows are the rows that effects are derived from, in the order of their keys.
type objectRows struct {
	headers []objects.Header
	shares  []tenancy.Projection
	grants  []tuple.Row
}

func (p *scenarioStore) objectRows() (rows objectRows) {
	p.t.Helper()
	testkit.EqualText(p.t, p.Look(func(v state.View) error {
		for bare := range objects.After(v, "") {
			h, _ := objects.Find(v, bare.ID)
			rows.headers = append(rows.headers, *h)
			for s := range state.Where(tenancy.Shares(v, h.ID).Each, (*tenancy.Projection).Live) {
				rows.shares = append(rows.shares, *s)
			}
			for r := range tuple.Granting(v, h.ID, "") {
				if tuple.LevelOf(r.Relation) > op.None {
					rows.grants = append(rows.grants, *r)
				}
			}
		}
		return nil
	}), nil)
	return rows
}

// effectsSince returns the effects that lead from earlier rows to these.
func (rows objectRows) effectsSince(before objectRows) (all []effect) {
	for _, h := range rows.headers {
		names := []string{"create"}
		if i := slices.IndexFunc(before.headers, func(was objects.Header) bool { return was.ID == h.ID }); i >= 0 {
			names = headerEffects(&before.headers[i], &h)
		}
		for _, name := range names {
			all = append(all, effect{name: name, object: h})
		}
		for _, s := range rows.shares {
			existed := func(was tenancy.Projection) bool { return was.ID == s.ID && was.Level >= s.Level }
			if s.ObjectID == h.ID && !slices.ContainsFunc(before.shares, existed) {
				all = append(all, effect{name: "share", object: h, share: s.ID, scope: s.ScopeID})
			}
		}
		for _, r := range rows.grants {
			if r.ObjectID == h.ID && !slices.ContainsFunc(before.grants, func(was tuple.Row) bool { return was.ID == r.ID }) {
				all = append(all, effect{name: "grant", object: h})
			}
		}
	}
	return all
}

// headerEffects returns the effects on an object that existed. A file has none by the properties that it inherits.
func headerEffects(was, h *objects.Header) (names []string) {
	switch {
	case h.IsDraft() && h.Lifecycle == objects.Tombstoned: // the end of a draft proposes nothing
	case was.Lifecycle == objects.Active && h.Lifecycle == objects.Tombstoned:
		names = append(names, "delete")
	case was.Lifecycle == objects.Tombstoned && h.Lifecycle == objects.Active:
		names = append(names, "restore")
	case was.Version != h.Version:
		names = append(names, "update")
	}
	if was.ErasedAt != h.ErasedAt {
		names = append(names, "purge")
	}
	switch {
	case h.IsFile():
	case was.OrgID != h.OrgID, was.HomeID != "" && h.HomeID == "":
		names = append(names, "enter")
	case was.OwnerID != h.OwnerID, was.HomeID != h.HomeID:
		names = append(names, "transfer")
	}
	return names
}
