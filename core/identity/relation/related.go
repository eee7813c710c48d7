package relation

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Resolve are the queries over the graph of relationships.
var Resolve = &op.Set{Noun: "resolve", Group: "Data model", Short: "Follow the relationships of principals", Doc: "These queries follow the " +
	"relationships of principals. They include only principals that you can see, and ignore relationships with inactive principals."}

// KinInput selects the start and the range of a search.
type KinInput struct {
	ID       urn.ID `json:"id" op:"path,id=principal" doc:"the principal to start at"`
	Label    string `json:"relationship,omitempty" op:"query,max=64" doc:"follow only relationships of this type"`
	MaxDepth *int64 `json:"max_depth,omitempty" op:"query,min=0,max=100" doc:"maximum distance in relationships; 20 if absent; 0 returns no principals"`
}

// NearInput selects a principal whose direct relatives are listed.
type NearInput struct {
	ID    urn.ID `json:"id" op:"path,id=principal" doc:"the principal to start at"`
	Label string `json:"relationship,omitempty" op:"query,max=64" doc:"follow only relationships of this type"`
}

// Relative is a principal that a search found.
type Relative struct {
	identity.Principal
	Depth int `json:"depth" doc:"distance in relationships"`
}

// TableColumns implements op.Listed.
func (Relative) TableColumns() []string {
	return []string{"id", "display_name!", "kind", "lifecycle", "depth"}
}

// Kin is the result of a search. It contains each principal once, sorted by distance.
type Kin struct {
	Items     []Relative `json:"items" doc:"the principals, nearest first"`
	Truncated bool       `json:"truncated" doc:"whether there may be more: a search returns at most 1,000 principals"`
}

var exampleKin = Kin{Items: []Relative{{Principal: identity.Example, Depth: 1}}}

// Ancestors lists the principals above another one.
var Ancestors = op.NewQuery(Resolve, op.Spec[KinInput, Kin]{
	Name:    "ancestors",
	Summary: "List the principals above a principal, nearest first.",
	Route:   "GET /v1/principals/{id}/ancestors",
	Access:  op.May("read", op.Read, func(in KinInput) op.Target { return op.Principal(in.ID) }),
	Example: KinInput{ID: "alice", Label: MemberOf},
	Result:  exampleKin,
}, func(v *op.View, in KinInput) (Kin, error) { return relativesIn(v, in, up), nil })

// Descendants lists the principals below another one.
var Descendants = op.NewQuery(Resolve, op.Spec[KinInput, Kin]{
	Name:    "descendants",
	Summary: "List the principals below a principal, nearest first.",
	Route:   "GET /v1/principals/{id}/descendants",
	Access:  op.May("read", op.Read, func(in KinInput) op.Target { return op.Principal(in.ID) }),
	Example: KinInput{ID: "team"},
	Result:  exampleKin,
}, func(v *op.View, in KinInput) (Kin, error) { return relativesIn(v, in, down), nil })

// Parents lists the principals directly above another one.
var Parents = op.NewQuery(Resolve, op.Spec[NearInput, Kin]{
	Name:    "parents",
	Summary: "List the principals directly above a principal.",
	Route:   "GET /v1/principals/{id}/parents",
	Access:  op.May("read", op.Read, func(in NearInput) op.Target { return op.Principal(in.ID) }),
	Example: NearInput{ID: "alice"},
	Result:  exampleKin,
}, func(v *op.View, in NearInput) (Kin, error) { return relativesIn(v, in.near(), up), nil })

// Children lists the principals directly below another one.
var Children = op.NewQuery(Resolve, op.Spec[NearInput, Kin]{
	Name:    "children",
	Summary: "List the principals directly below a principal.",
	Route:   "GET /v1/principals/{id}/children",
	Access:  op.May("read", op.Read, func(in NearInput) op.Target { return op.Principal(in.ID) }),
	Example: NearInput{ID: "team", Label: MemberOf},
	Result:  exampleKin,
}, func(v *op.View, in NearInput) (Kin, error) { return relativesIn(v, in.near(), down), nil })

// AllRelated lists a principal, its ancestors and its descendants. Principals that only
// have a common ancestor are not included.
var AllRelated = op.NewQuery(Resolve, op.Spec[KinInput, Kin]{
	Name:    "all_related",
	Summary: "List a principal and all principals above and below it.",
	Route:   "GET /v1/principals/{id}/related",
	Access:  op.May("read", op.Read, func(in KinInput) op.Target { return op.Principal(in.ID) }),
	Example: KinInput{ID: "team"},
	Result:  exampleKin,
}, func(v *op.View, in KinInput) (Kin, error) {
	above, below := newSearch(v, in.Label, in.MaxDepth), newSearch(v, in.Label, in.MaxDepth)
	above.from(in.ID, up)
	below.from(in.ID, down)
	all := Kin{Items: relatives(v, above.visited), Truncated: above.truncated || below.truncated}
	for _, n := range below.visited {
		if !above.known[n.id] {
			all.Items = append(all.Items, relatives(v, []node{n})...)
		}
	}
	return all, nil
})

func (in *NearInput) near() KinInput {
	one := int64(1)
	return KinInput{ID: in.ID, Label: in.Label, MaxDepth: &one}
}

// newSearch returns a search over the principals that the caller can see.
func newSearch(v *op.View, label string, depth *int64) *search {
	w := &search{view: v, label: label, depth: defaultDepth, limit: maxVisited, at: v.At, sees: func(id urn.ID) bool { return identity.CanSee(v, id) }}
	if depth != nil {
		w.depth = int(*depth)
	}
	w.offers = w.depth
	return w
}

// relativesIn returns the principals in one direction, without the start.
func relativesIn(v *op.View, in KinInput, dir direction) Kin {
	w := newSearch(v, in.Label, in.MaxDepth)
	w.from(in.ID, dir)
	return Kin{Items: relatives(v, w.visited[1:]), Truncated: w.truncated}
}

func relatives(v *op.View, met []node) []Relative {
	found := make([]Relative, 0, len(met))
	for _, n := range met {
		if p, ok := identity.Find(v, n.id); ok {
			found = append(found, Relative{p.ShownTo(&v.Caller), n.depth})
		}
	}
	return found
}
