package guards

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The sender decides about the copies that a connector receives, so the receiver's guards cover them only in part.

// ofHeldCopies returns a finding if a hold covers copies from a partner, or can come to. Only cluster administrators
// place holds, and they see all connectors.
func ofHeldCopies(v *op.View, h *audit.Hold) []finding {
	var pointer, cause string

	target, ok := objects.Find(v, h.TargetID)
	switch {
	case ok && target.IsImport():
		pointer = "/target_id"
		cause = "target_id is a copy from a partner"
	case h.ActorID != "" && anyReceiver(v, func(in *tenancy.Header) bool { return in.SourceID == h.ActorID }):
		pointer = "/actor_id"
		cause = "actor_id owns the copies from a partner"
	case h.ScopeID != "" && anyReceiver(v, func(in *tenancy.Header) bool { return hasCopiesOf(v, in, h.ScopeID) }):
		pointer = "/scope_id"
		cause = "scope_id has or can receive copies from a partner"
	case h.TargetID+h.ActorID+h.ScopeID == "" && anyReceiver(v, func(*tenancy.Header) bool { return true }):
		cause = "the cluster has or can receive copies from a partner"
	default:
		return nil
	}

	return []finding{{
		Code: audit.CodeHoldCopies, Pointer: pointer,
		Detail: cause + "; the hold keeps the organization's owners from purging a copy, but does not prevent its " +
			"withdrawal or purge by the partner, nor its destruction when either side revokes the connector",
		Fix: "ask the partner to hold the original, or export the copy if your agreement with it allows that",
	}}
}

// anyReceiver reports whether an incoming scope matches, and its connector has received copies or may receive some.
func anyReceiver(v *op.View, matches func(incoming *tenancy.Header) bool) bool {
	return state.Any(tenancy.IncomingScopes(v).Each, func(in *tenancy.Header) bool {
		if !matches(in) {
			return false
		}

		if c, ok := connector.Find(v, in.ConnectorID()); ok && len(c.ExpectedTerms(v).Receive.Types) > 0 {
			return true
		}

		return len(objects.TypesUnder(v, objects.OwnedPrefix(in.SourceID, in.ParentID))) > 0
	})
}

// hasCopiesOf reports whether a hold on a scope covers the copies of an incoming scope, or some of them.
func hasCopiesOf(v *op.View, incoming *tenancy.Header, scope urn.ID) bool {
	if _, ok := tenancy.Find(v, scope); !ok {
		return false
	}

	return scope == incoming.ID || scope == incoming.ParentID || tenancy.HasRouted(v, incoming.ConnectorID(), scope)
}

// ofCopies returns a finding if a connector that the caller knows receives a type for an organization, or for any if
// that is empty. The effect completes the sentence about the copies.
func ofCopies(v *op.View, typ string, org urn.ID, pointer, effect string) []finding {
	for _, c := range connector.Open(v) {
		if c.Ended() || (org != "" && c.OrgID != org) {
			continue
		}

		receives := slices.ContainsFunc(c.ExpectedTerms(v).Receive.Types, func(t wire.Type) bool { return t.As == typ })
		if receives && c.IsKnownTo(v) {
			return []finding{{
				Code: op.CodeCopiesNotCovered, Pointer: pointer,
				Detail: fmt.Sprintf("the connector %s receives copies of the type %q, and %s", c.ID, typ, effect),
				Fix:    "check the copies in your application, or receive them under another type",
			}}
		}
	}

	return nil
}

// ofCopiedTargets returns a finding for each reference whose on_delete does not apply to some targets, as they are
// copies.
func ofCopiedTargets(v *op.View, c *contract.Contract) (found []finding) {
	for i, r := range c.References {
		if r.OnDelete != contract.Keep {
			pointer := "/references/" + strconv.Itoa(i) + "/on_delete"
			found = append(found, ofCopies(v, r.Type, c.OrgID, pointer, "on_delete ignores their withdrawal")...)
		}
	}

	return found
}
