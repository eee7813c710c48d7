package org

import (
	"cmp"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ListInput is the input of List.
type ListInput struct {
	Status string `json:"status,omitempty" op:"query,enum=active|suspended|revoked" doc:"only organizations with this status"`
	Query  string `json:"query,omitempty" op:"query,blank,max=256" doc:"only organizations whose name or slug contains this text; case does not matter, and there are no wildcards"`
	Mine   bool   `json:"mine,omitempty" op:"query" doc:"only your own organizations, with your role"`
	op.Paging
}

// List returns the organizations of the cluster, oldest first, or the caller's organizations.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Org]]{
	Name:    "list",
	Schema:  2,
	Summary: "List the organizations of the cluster, or your own.",
	Doc:     "With mine, this needs no permission. It then lists the organizations in which you are an active member, also by a team or by an offer.",
	Route:   "GET /v1/orgs",
	Aliases: []string{"GET /v1/admin/tenants"},
	Access: op.Or(op.Holding("list", op.ReadOrgs, op.ActAsHost, op.Administer),
		"with mine, every active principal", func(_ *op.View, in ListInput) *op.Decision {
			if !in.Mine {
				return nil
			}
			return &op.Decision{Allowed: true, Visible: true} // each organization is decided on its own
		}),
	Faults:  []fault.Code{fault.InvalidCursor},
	Example: ListInput{Query: "exam"},
	Result:  op.NewPage([]Org{example}, ""),
	Validate: func(in *ListInput) *fault.Fault {
		_, id, _ := strings.Cut(in.Cursor, " ")
		if in.Mine {
			return op.Paging{Cursor: cmp.Or(id, in.Cursor)}.CheckCursor(urn.PrefixMembership)
		}
		return in.CheckCursor(urn.PrefixScope, urn.PrefixOrg)
	},
}, func(v *op.View, in ListInput) (op.Page[Org], error) {
	in.Query = fold(in.Query)
	if in.Mine {
		return in.mine(v), nil
	}
	showIf := func(h *tenancy.Header) (Org, bool) {
		o := show(v.Now, h)
		return o, h.Kind == tenancy.KindOrg && v.InOrg(op.Scope(h.ID)) && in.matches(&o)
	}
	return op.PageOf(tenancy.All(v, urn.ID(in.Cursor)), in.Paging, showIf), nil
})

// matches reports whether an organization passes the filters. The query must be folded.
func (in *ListInput) matches(o *Org) bool {
	return (in.Status == "" || o.Status == in.Status) && (in.Query == "" || holds(optional.Or(o.Name, ""), in.Query) || holds(optional.Or(o.Slug, ""), in.Query))
}

// holds reports whether a text is not empty and contains a folded one.
func holds(text, folded string) bool { return text != "" && strings.Contains(fold(text), folded) }

// fold normalizes the case of a text. It maps each letter to the lowest code point among those
// that simple Unicode case folding considers equal. The result does not depend on a language,
// and letters are never expanded. The tables come from the Go release that built the
// program; a test pins their version.
func fold(text string) string {
	return strings.Map(func(r rune) rune {
		first := r
		for next := unicode.SimpleFold(r); next != r; next = unicode.SimpleFold(next) {
			first = min(first, next)
		}
		return first
	}, canon.NormalizeText(text))
}
