package record

import (
	"cmp"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ListInput is the input of the list of a new kind.
type ListInput struct {
	ScopeID urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only the records of this scope; by default yours and the records of the scopes that you have joined"`
	Status  string `json:"status,omitempty" op:"query,enum=active|archived" doc:"only the records with this status; default: all but archived"`
	Name    string `json:"name,omitempty" op:"query,compared" doc:"only the records with this name"`
	All     bool   `json:"all,omitempty" op:"query" doc:"also the other records of the organizations that you own"`
	op.Paging
}

// List returns a page of the records that the caller can see. Without a scope, it omits scopes that were only offered to the caller.
func (s *Store[R]) List(v *op.View, in ListInput) (op.Page[R], error) {
	from := Selection{All: in.All, ScopeID: in.ScopeID, Paging: in.Paging}
	if in.ScopeID == "" {
		from.Scopes, v = owned.JoinedScopes(v), access.OnlyAccepted(v)
	}
	return PageOf(v, s, from, func(r *R) (R, bool) {
		f := s.kind.Fields(r)
		return *r, HasStatus(*f.Status, in.Status) && cmp.Or(in.Name, *f.Name) == *f.Name
	}), nil
}

// HasStatus reports whether a status passes the filter of a list. An empty filter passes all but Archived.
func HasStatus(status, filter string) bool {
	return status == filter || filter == "" && status != Archived
}

// Selection selects a page from the caller's own records and others.
type Selection struct {
	// Scopes adds the records that the caller sees through these scopes, and All the records of the organizations that it owns.
	// For a cluster administrator, All adds all records of a Stoppable kind.
	Scopes []urn.ID
	All    bool
	// Orgs adds the records of these organizations, whether or not the caller can see them. show must hide their content.
	Orgs []urn.ID
	// ScopeID replaces Scopes and omits the records of other scopes, unless it is empty.
	ScopeID urn.ID
	op.Paging
}

// PageOf returns the selected records that the caller can see, in the order of their IDs. show converts or skips a record.
func PageOf[R, T any](v *op.View, s *Store[R], in Selection, show func(*R) (T, bool)) op.Page[T] {
	all := in.All && s.kind.stopsAll(v)
	return op.PageOf(s.selected(v, &in, all), in.Paging, func(r *R) (none T, _ bool) {
		f := s.kind.Fields(r)
		if in.ScopeID != "" && (f.ScopeID == "" || !tenancy.SameScope(f.ScopeID, in.ScopeID)) {
			return none, false
		}
		if !all && !slices.Contains(in.Orgs, f.OrgID) && !f.Allows(v, s.See) {
			return none, false
		}
		return show(r)
	})
}

// selected returns the rows of the indexes that the caller may read, so that the records of other tenants cannot fill a page's scan.
func (s *Store[R]) selected(v *op.View, in *Selection, all bool) iter.Seq[*R] {
	after, scopes := urn.ID(in.Cursor), in.Scopes
	switch {
	case all && in.ScopeID != "":
		return s.byScope.After(v, after, in.ScopeID)
	case all:
		return s.Table.After(v, after)
	}

	seesAll := func(scope urn.ID) bool { return owned.Record{ScopeID: scope}.Allows(v, s.See&^owned.Owner) }
	if in.ScopeID != "" {
		scopes = []urn.ID{in.ScopeID}
	}

	var sections []state.Section[R]
	for _, scope := range scopes {
		if _, some := state.First(s.byScope.After(v, after, scope)); some && seesAll(scope) {
			sections = append(sections, s.byScope.Section(scope))
		}
	}

	if s.See&owned.Owner != 0 && !seesAll(in.ScopeID) {
		sections = append(sections, s.byOwner.Section(string(v.Caller.ID)))
	}

	orgs := in.Orgs
	if in.All && s.See&owned.OrgOwner != 0 && feature.OrgOwnerAccess.Enabled(v.Now) {
		orgs = owned.Orgs(v)
	}

	for _, org := range orgs {
		sections = append(sections, s.byOrg.Section(org))
	}

	return func(yield func(*R) bool) {
		if len(orgs) > 0 { // the rows that byOrg lacks come first
			for r := range s.Table.After(v, after) {
				f := s.kind.Fields(r)
				if f.Indexed {
					break
				}
				after = f.ID
				if !yield(r) {
					return
				}
			}
		}
		state.Merge(v, after, sections...)(yield)
	}
}
