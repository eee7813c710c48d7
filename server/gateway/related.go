package gateway

import (
	"slices"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/op"
)

// decisionFor returns the decision by which the read policies apply to a record. call is the decision that allowed the call, which is
// not about related objects.
func decisionFor(v *op.View, r *op.Record, call *op.Decision) *op.Decision {
	switch {
	case !r.Related:
		return call
	case r.TargetID == "" || !reads.HasScopePolicies(v.Now):
		return &op.Decision{}
	}
	explaining := *v
	explaining.AllReasons, explaining.PublicIn = true, r.PublicIn
	return new(explaining.Decide("read", op.Read, op.Object(r.TargetID)))
}

// addToList adds the read of an included object to the list of its type, so that an answer needs few audit entries.
func addToList(lists []op.Record, read *op.Record) []op.Record {
	i := slices.IndexFunc(lists, func(list op.Record) bool { return list.TargetType == read.TargetType })
	if i < 0 {
		i = len(lists)
		lists = append(lists, op.Record{Action: read.Action, Entity: read.Entity, TargetType: read.TargetType, Ordinary: true})
	}
	lists[i].Items++
	lists[i].IDs = append(lists[i].IDs, read.TargetID)
	return lists
}
