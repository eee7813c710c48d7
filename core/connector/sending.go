package connector

import (
	"cmp"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Sending returns the connectors that have not ended, have an active object in their outgoing scope, and have its type
// in their terms. It ignores what holds the object back only for now, such as a suspension or a rule.
func Sending(v state.View, object urn.ID) (all []*Row) {
	for _, scope := range tenancy.OutgoingScopes(v, object) {
		h, ok := objects.Find(v, object)
		if !ok || h.Lifecycle != objects.Active {
			return nil
		}

		c, ok := Find(v, OfOutgoing(scope))
		if !ok || c.Ended() {
			continue
		}

		terms := c.ExpectedTerms(v)
		if _, allowed := terms.Send.Find(h.Type); allowed {
			all = append(all, c)
		}
	}

	return all
}

// IsKnownTo reports whether the caller may learn that the connector exists.
func (c *Row) IsKnownTo(v *op.View) bool {
	all := *v
	all.AllReasons = true // for hasJoined

	return knows(&all, c)
}

// SentBy is objects.Wiring.SentBy.
func SentBy(v *op.View, h *objects.Header) (sent bool, known []urn.ID) {
	if !tenancy.HasConnectors(v.Now) || v.Past() || v.ByLink || h.Lifecycle != objects.Active {
		return false, nil
	}

	// The rows of connectors come last, since an answer that depends on one is not cached.
	object := cmp.Or(h.ParentID, h.ID)
	if len(tenancy.OutgoingScopes(v.Now, object)) == 0 || !access.HasWriteLevel(v, object) {
		return false, nil
	}

	for _, c := range Sending(v.Now, object) {
		if h.IsFile() && !c.ExpectedTerms(v.Now).Files {
			continue
		}

		sent = true
		if c.IsKnownTo(v) {
			known = append(known, c.ID)
		}
	}

	return sent, known
}
