package gateway

import (
	"slices"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// decisionFor returns the decision by which the read policies apply to a record. call is the decision that allowed the
// call, which need not be about the object of the record. With v.AllReasons, each object gets a decision of its own.
func decisionFor(v *op.View, r *op.Record, call *op.Decision) *op.Decision {
	if r.Related {
		call = &op.Decision{}
	}

	decides := v.AllReasons || r.Related || r.ScopeID.IsBranch() || v.Branch() != ""
	if !decides || r.Entity != op.EntityObject || r.TargetID == "" || !reads.HasScopePolicies(v.Now) {
		return call
	}

	explaining := *v
	explaining.AllReasons, explaining.PublicIn = true, r.PublicIn
	d := op.Decision{Reasons: slices.Clone(call.Reasons)}
	for _, id := range objectsRead(v, r.TargetID) {
		d.Reasons = append(d.Reasons, explaining.Decide("read", op.Read, op.Object(id)).Reasons...)
	}
	return &d
}

// objectsRead returns the objects whose policies apply to a read of a target. A draft and its original count together.
func objectsRead(v *op.View, target urn.ID) []urn.ID {
	h, ok := objects.Find(v, target)
	switch {
	case !ok:
		return nil
	case h.IsDraft():
		return []urn.ID{target, h.OriginalID}
	case v.Branch() != "":
		if draft, ok := objects.FindDraft(v, objects.HomeOf(v.Branch()), target); ok {
			return []urn.ID{target, draft.ID}
		}
	}
	return []urn.ID{target}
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
