package offer

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// ListInput is the input of List.
type ListInput struct {
	Blocked bool `json:"blocked,omitempty" op:"query" doc:"list the blocks instead of the offers; offer.accept lifts one"`
	op.Paging
}

// List returns the offers that the caller can answer. A cursor consists of a receiver and the ID of an offer.
var List = op.NewQuery(Ops, op.Spec[ListInput, op.Page[consent.Offer]]{
	Name:    "list",
	Schema:  2,
	Summary: "List the offers to you and to the groups that you administer, and invitations to your verified addresses.",
	Doc:     "Offers are ordered by receiver and ID. A page can be short or empty although has_more is true.",
	Route:   "GET /v1/offers",
	Access:  op.Always(op.Anyone("list"), func(*op.View, ListInput) bool { return true }),
	Faults:  []fault.Code{fault.InvalidCursor},
	Result:  op.NewPage([]consent.Offer{example}, ""),
}, func(v *op.View, in ListInput) (op.Page[consent.Offer], error) {
	sources := consent.Sources(v)
	if in.Blocked {
		sources = []consent.Source{consent.BlockSource}
	}
	if f := checkCursor(in.Paging, sources); f != nil {
		return op.Page[consent.Offer]{}, f
	}
	lastReceiver, lastID, _ := strings.Cut(in.Cursor, " ")
	lastPrefix, _, _ := strings.Cut(lastID, "_")
	page := op.PageBuilder[consent.Offer]{Paging: in.Paging}
	for _, receiver := range receivers(v) {
		for _, s := range sources {
			var after urn.ID
			switch {
			case string(receiver) < lastReceiver, string(receiver) == lastReceiver && s.Prefix < lastPrefix:
				continue
			case string(receiver) == lastReceiver && s.Prefix == lastPrefix:
				after = urn.ID(lastID)
			}
			for id := range s.Candidates(v, receiver, after) {
				if o, ok := find(v, &s, id); !page.Add(o, ok && !o.Accepted && !isBlocked(v, &o), op.Cursor(receiver+" "+id)) {
					return page.Page(), nil
				}
			}
		}
	}
	return page.Page(), nil
})

// receivers returns the caller and the groups that it administers, sorted.
func receivers(v *op.View) []urn.ID {
	all := []urn.ID{v.Caller.ID}
	for r := range relation.OfChild(v.Now, v.Caller.ID, relation.Administers).Each {
		if administers(v, r.ParentID) {
			all = append(all, r.ParentID)
		}
	}
	slices.Sort(all)
	return all
}

// checkCursor returns a fault unless the cursor ends with the ID of an offer.
func checkCursor(p op.Paging, sources []consent.Source) *fault.Fault {
	if _, id, ok := strings.Cut(p.Cursor, " "); ok {
		p.Cursor = id
	}
	return p.CheckCursor(slicesx.Map(sources, func(s consent.Source) string { return s.Prefix })...)
}
