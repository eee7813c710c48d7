package identity

import (
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ListInput filters principals.
type ListInput struct {
	Kind      string `json:"kind,omitempty" op:"query,max=64" doc:"list only principals of this kind"`
	Lifecycle string `json:"lifecycle,omitempty" op:"query,enum=active|suspended|archived" doc:"list only principals in this lifecycle; all if absent"`
	Role      string `json:"role,omitempty" op:"query,max=64,completes=cluster_role" doc:"list only principals with this assigned role"`
	Query     string `json:"q,omitempty" op:"query,blank,max=256" doc:"list only principals whose ID or display name contains this text; letter case is ignored"`
	Accepted  bool   `json:"accepted,omitempty" op:"query" doc:"omit principals that you see only by an offer"`
	// The times are times of creation.
	CreatedAfter  state.Time `json:"created_after,omitzero" op:"query" doc:"list only principals created after this time"`
	CreatedBefore state.Time `json:"created_before,omitzero" op:"query" doc:"list only principals created before this time"`
	Order         string     `json:"order,omitempty" op:"query,enum=id|-id" doc:"sort order: id (default), which for generated IDs is the order of creation; a minus reverses it"`
	OrgID         urn.ID     `json:"org_id,omitempty" op:"query,id=org,schema=4" doc:"list only the teams and service accounts that belong to this organization"`
	IDs           string     `json:"ids,omitempty" op:"query,max=8192,schema=5" doc:"list only the principals with these IDs, separated by commas; unknown ones are ignored"`
	op.Paging
}

// List lists the principals that the caller can see, in order of id.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Principal]]{
	Name:    "list",
	Schema:  5,
	Summary: "List the principals that you can see.",
	Route:   "GET /v1/principals",
	Access:  op.Anyone("list"),
	Faults:  []fault.Code{fault.NotFound},
	Example: ListInput{Kind: KindUser},
	Result:  op.NewPage([]Principal{Example}, ""),
}, func(v *op.View, in ListInput) (op.Page[Principal], error) {
	if in.OrgID != "" && !v.Caller.HoldsAny(op.ReadUsers, op.Administer) {
		if err := v.RequireLevel("list", op.Read, op.Scope(in.OrgID)); err != nil {
			return op.Page[Principal]{}, err
		}
	}
	return in.Page(v), nil
})

// Page returns the matching principals that the caller can see.
func (in *ListInput) Page(v *op.View) op.Page[Principal] {
	show := func(p *Principal) (Principal, bool) {
		shown := p.ShownTo(&v.Caller) // hidden fields must not be usable as filters
		return shown, in.matches(&shown) && in.shows(v, p.ID)
	}
	return op.PageOf(in.walk(v), in.Paging, show)
}

// PageOf is like Page for a filter that only one principal can match.
func (in *ListInput) PageOf(v *op.View, id urn.ID) op.Page[Principal] {
	found := []Principal{}
	listed := in.IDs == "" || slices.Contains(op.ListedIDs(in.IDs, "", false), id)
	if p, ok := Find(v, id); ok && listed && (in.Cursor == "" || p.ID > urn.ID(in.Cursor)) {
		if shown := p.ShownTo(&v.Caller); in.matches(&shown) && in.shows(v, id) {
			found = append(found, shown)
		}
	}
	return op.NewPage(found, "")
}

func (in *ListInput) walk(v *op.View) iter.Seq[*Principal] {
	if in.IDs != "" {
		return func(yield func(*Principal) bool) {
			for _, id := range op.ListedIDs(in.IDs, urn.ID(in.Cursor), in.Order == "-id") {
				if p, ok := Find(v, id); ok && CanSee(v, id) && !yield(p) { // a hidden one must not count for the end of the page
					return
				}
			}
		}
	}
	if in.OrgID != "" {
		r := state.AfterPart(in.Cursor, key.PrincipalOrg, in.OrgID)
		r.Reverse = in.Order == "-id"
		return byOrg.Scan(v, r)
	}
	kind := in.Kind
	if kind != "" {
		kind = state.Spelling(v, state.Key(key.PrincipalKind), kind)
	}
	return walk(v, kind, in.Lifecycle, urn.ID(in.Cursor), in.Order == "-id")
}

// Walk returns the principals of a kind and in a lifecycle ("" means any) in order of id,
// after a given one. It uses the most selective index, so other principals can be included.
func Walk(v state.View, kind, lifecycle string, after urn.ID) iter.Seq[*Principal] {
	return walk(v, kind, lifecycle, after, false)
}

func walk(v state.View, kind, lifecycle string, after urn.ID, reverse bool) iter.Seq[*Principal] {
	space, scan, parts := key.Principal, principals.Scan, []any(nil)
	switch {
	case lifecycle != "" && lifecycle != Active:
		space, scan, parts = key.PrincipalLifecycle, byLifecycle.Scan, []any{lifecycle}
	case kind != "":
		space, scan, parts = key.PrincipalKind, byKind.Scan, []any{kind}
	}
	r := state.AfterPart(string(after), space, parts...)
	r.Reverse = reverse
	return scan(v, r)
}

func (in *ListInput) matches(p *Principal) bool {
	return (in.Kind == "" || canon.NormalizeText(p.Kind) == canon.NormalizeText(in.Kind)) && (in.Lifecycle == "" || p.Lifecycle == in.Lifecycle) &&
		(in.CreatedAfter == 0 || p.CreatedAt > in.CreatedAfter) && (in.CreatedBefore == 0 || p.CreatedAt < in.CreatedBefore) &&
		(in.OrgID == "" || p.OrgID == in.OrgID) && (in.Query == "" || contains(string(p.ID), in.Query) || contains(p.DisplayName, in.Query)) &&
		(in.Role == "" || slices.ContainsFunc(p.Assigned, func(a Assignment) bool { return a.Role == in.Role }))
}

func (in *ListInput) shows(v *op.View, id urn.ID) bool {
	return CanSee(v, id) && (!in.Accepted || consent.Sees(v, op.Principal(id)))
}

// contains reports whether a text contains another one, ignoring case.
func contains(text, part string) bool {
	return strings.Contains(strings.ToLower(canon.NormalizeText(text)), strings.ToLower(canon.NormalizeText(part)))
}

// CanSee reports whether the caller can see a principal, by its current rights.
func CanSee(v *op.View, id urn.ID) bool {
	if v.Caller.HoldsAny(op.ReadUsers, op.Administer) {
		return v.CheckRules("read", op.Principal(id)) == nil && v.InOrg(op.Principal(id))
	}
	return v.Decide("read", op.Read, op.Principal(id)).Allowed
}
