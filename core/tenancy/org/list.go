package org

import (
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ListInput is the input of List.
type ListInput struct {
	Status string `json:"status,omitempty" op:"query,enum=active|suspended|revoked" doc:"only organizations with this status"`
	Query  string `json:"query,omitempty" op:"query,blank,max=256" doc:"only organizations whose name or slug contains this text; case does not matter, and there are no wildcards"`
	op.Paging
}

// List returns the organizations of the cluster, oldest first. It requires a permission in the
// cluster; users find their organizations through their memberships.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Org]]{
	Name:     "list",
	Summary:  "List the organizations of the cluster.",
	Route:    "GET /v1/orgs",
	Aliases:  []string{"GET /v1/admin/tenants"},
	Access:   op.Holding[ListInput]("list", op.ReadOrgs, op.ActAsHost, op.Administer),
	Faults:   []fault.Code{fault.InvalidCursor},
	Example:  ListInput{Query: "exam"},
	Result:   op.NewPage([]Org{example}, ""),
	Validate: func(in *ListInput) *fault.Fault { return in.CheckCursor(urn.PrefixScope, urn.PrefixOrg) },
}, func(v *op.View, in ListInput) (op.Page[Org], error) {
	query := fold(in.Query)
	showIf := func(h *tenancy.Header) (Org, bool) {
		o := show(h)
		return o, h.Kind == tenancy.KindOrg && v.InOrg(op.Scope(h.ID)) && (in.Status == "" || o.Status == in.Status) &&
			(holds(h.Name, query) || holds(h.Slug, query) || query == "")
	}
	return op.FillPage(tenancy.All(v, urn.ID(in.Cursor)), in.Paging, showIf, func(h *tenancy.Header) op.Cursor { return op.Cursor(h.ID) }), nil
})

// holds reports whether a text is not empty and contains a folded one.
func holds(text, folded string) bool { return text != "" && strings.Contains(fold(text), folded) }

// fold normalizes the case of a text. It maps each letter to the lowest code point among those
// that simple Unicode case folding considers equal. The result does not depend on a language,
// and letters are never expanded. The tables are those of the Go release that built the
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
