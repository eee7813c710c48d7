package secrets

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/reference"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ListInput selects a page of secrets.
type ListInput struct {
	Name           string `json:"name,omitempty" op:"query,compared,max=128" doc:"only the secrets with this name; offers to you match no name"`
	OwnerID        urn.ID `json:"owner_id,omitempty" op:"query,id=principal" doc:"only the secrets of this owner"`
	ScopeID        urn.ID `json:"scope_id,omitempty" op:"query,id=scp|org" doc:"only the secrets of this scope"`
	Classification string `json:"classification,omitempty" op:"query,enum=standard|sensitive|critical|general" doc:"only those with this classification"`
	Lifecycle      string `json:"lifecycle,omitempty" op:"query,enum=active|archived" doc:"active (default) or archived"`
	All            bool   `json:"all,omitempty" op:"query,schema=2" doc:"also the secrets of former members of the organizations that you own"`
	Accepted       bool   `json:"accepted,omitempty" op:"query,schema=2" doc:"only those that you see by a grant that you have accepted; a permission is not enough"`
	op.Paging
}

func (in *ListInput) matches(s *Row) bool {
	return s.Archived == (in.Lifecycle == lifecycleArchived) && s.Name == cmp.Or(in.Name, s.Name) && s.OwnerID == cmp.Or(in.OwnerID, s.OwnerID) &&
		(in.Classification == "" || s.Classification == classification(in.Classification)) &&
		(in.ScopeID == "" || s.ScopeID != "" && tenancy.SameScope(s.ScopeID, in.ScopeID))
}

// findsByName reports whether a filter by name can return a visible secret. Callers store values in the result, so an offer must
// not add to it unless the filter also names the owner or the scope.
func (in *ListInput) findsByName(v *op.View, s *Row) bool {
	return (s.Accepted(v.Now) || matchesName(v, s, in.OwnerID)) &&
		(in.OwnerID != "" || in.ScopeID != "" || VisibleByAccepted(v, s) || v.Caller.Holds(op.ReadAudit) && !s.Manageable(v) ||
			in.All && s.OrgID != "" && access.Accepted(v, op.Own, op.Scope(s.OrgID)))
}

// List returns the secrets that the caller may see.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[StoredSecret]]{
	Name:    "list",
	Schema:  2,
	Summary: "List the secrets that you manage or have a live reference to, without their values.",
	Doc:     "With the permission audit.read, the list contains all secrets.",
	Route:   "GET /v1/secrets",
	Access:  op.Anyone("list"),
	Result:  op.NewPage([]StoredSecret{example}, ""),
	Cursor:  []string{Prefix},
}, func(v *op.View, in ListInput) (op.Page[StoredSecret], error) {
	page := op.PageBuilder[StoredSecret]{Paging: in.Paging}
	for _, id := range candidates(v, &in) {
		s, existed := Find(v, id)
		now, _ := Find(v.Now, id)
		matches := existed && in.matches(s) && now.Visible(v) && (in.Name == "" || in.findsByName(v, now)) &&
			(!in.Accepted || VisibleByAccepted(v, now))
		var item StoredSecret
		if matches {
			item = s.showWithRotation(v)
		}
		if !page.Add(item, matches, op.Cursor(id)) {
			break
		}
	}
	return page.Page(), nil
})

// candidates returns in order the first IDs after the cursor of secrets that the caller may be able to
// see: one more than a page examines.
func candidates(v *op.View, in *ListInput) []urn.ID {
	var ids []urn.ID
	after, named := urn.ID(in.Cursor), in.Name != "" && in.Lifecycle != lifecycleArchived
	add := func(rows *state.Rows[Row]) {
		defer rows.Close()
		for n := 0; n <= op.PageScan && rows.Next(); n++ {
			ids = append(ids, state.TailID(Prefix, rows.Key()))
		}
	}
	addNamed := func(owner urn.ID) {
		for _, s := range findNamed(v, owner, in.Name, v.OrgID()) {
			ids = append(ids, s.ID)
		}
	}
	switch {
	case named && in.OwnerID != "":
		addNamed(in.OwnerID)
		return following(ids, after)
	case !in.Accepted && (v.Caller.Holds(op.ReadAudit) || in.All && len(owned.Orgs(v)) > 0):
		add(All(v.Now, after))
		return ids
	case named && in.ScopeID == "" && !v.Past(): // these indexes leave out the offers, which could fill the page
		addNamed(v.Caller.ID)
		reference.EachNamed(v, v.Caller.ID, in.Name, v.Time, func(id urn.ID) bool {
			ids = append(ids, id)
			return len(ids) < 2*maxSearch
		})
	default:
		add(byOwner.Open(v.Now, state.After(after, key.SecretOwner, string(v.Caller.ID))))
		ids = append(ids, reference.Secrets(v.Now, v.Caller.ID, after, op.PageScan+1)...)
	}
	scopes := []urn.ID{in.ScopeID}
	if in.ScopeID == "" {
		scopes = owned.JoinedScopes(v)
	}
	for _, scope := range scopes {
		if owned.Administers(v, scope) && (!named || in.ScopeID != "" || access.Accepted(v, op.Admin, op.Scope(scope))) {
			add(byScope.Open(v.Now, state.After(after, key.SecretScope, scope)))
		}
	}
	return following(ids, after)
}

// following returns in order the first IDs after one: one more than a page examines.
func following(ids []urn.ID, after urn.ID) []urn.ID {
	ids = slices.DeleteFunc(ids, func(id urn.ID) bool { return id <= after })
	ids = slicesx.SortUnique(ids)
	return ids[:min(len(ids), op.PageScan+1)]
}
