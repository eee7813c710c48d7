package contract

import (
	"cmp"
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// pageBytes limits the schemas that a page of the list reads, and the errors in a page of a check.
const pageBytes = 1 << 20

// ListInput filters the contracts.
type ListInput struct {
	Type   string `json:"type,omitempty" op:"query,compared=object_type,max=128" doc:"only the contracts of this type"`
	Status string `json:"status,omitempty" op:"query,enum=active|archived" doc:"only the contracts with this status; default: active"`
	op.Paging

	Findings bool `json:"findings,omitempty" op:"query,schema=2" doc:"add the reasons why a contract has less effect than it appears to have; a page then has at most 20 items"`
}

// List lists contracts by type: first for the cluster, then for the organization of the call.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[Contract]]{
	Name:    "list",
	Schema:  2,
	Needs:   Needs,
	Summary: "List the contracts of the cluster, and of the organization that the call names.",
	Route:   "GET /v1/contracts",
	Access:  Readable("list"),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage([]Contract{example}, ""),
}, func(v *op.View, in ListInput) (op.Page[Contract], error) {
	orgs := slices.Compact([]urn.ID{"", OrgOfCall(v)})
	org, after, valid := strings.Cut(cmp.Or(in.Cursor, ":"), ":")
	first := slices.Index(orgs, urn.ID(org))
	if !valid || first < 0 {
		return op.Page[Contract]{}, op.ForeignCursor()
	}
	page, size := op.PageBuilder[Contract]{Paging: in.Paging}, 0
	for _, org := range orgs[first:] {
		for c := range in.rows(v, org, after) {
			position := op.Cursor(string(org) + ":" + c.Type)
			if !page.Add(c.shown(v, in.Findings), c.Status == cmp.Or(in.Status, Active), position) {
				return page.Page(), nil
			}

			size += len(c.Schema)
			if in.Findings {
				size += examinedBytes
			}

			if size > pageBytes {
				return op.NewPage(page.Page().Items, position), nil
			}
		}
		after = ""
	}
	return page.Page(), nil
})

// rows returns the contracts of an organization or the cluster whose types follow after.
func (in *ListInput) rows(v state.View, org urn.ID, after string) iter.Seq[*Contract] {
	switch {
	case in.Type != "":
		return state.Where(contracts.Under(v, string(org), in.Type), func(c *Contract) bool { return c.Type > after })
	case in.Status == Archived:
		return contracts.Scan(v, state.AfterPart(after, key.Contract, string(org)))
	}
	return active.Scan(v, state.AfterPart(after, key.ContractActive, string(org)))
}
