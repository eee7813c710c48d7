package tenancy

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// The audit actions for changes of Header.Routing.
const (
	ActionRoutingAllowed = "connector_routing_allowed"
	ActionRoutingEnded   = "connector_routing_ended"
)

// SetRouting records whether the terms of a connector let the admins of its incoming scope share imports.
func SetRouting(tx *op.Tx, incoming urn.ID, allowed bool) {
	h, ok := Find(tx, incoming)
	if !ok || h.Routing == allowed {
		return
	}

	action := ActionRoutingEnded
	if allowed {
		action = ActionRoutingAllowed
	}

	before := *h
	h.Routing = allowed
	h.change(tx, action, before)
}
