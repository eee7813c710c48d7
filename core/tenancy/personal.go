package tenancy

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The guards of an organization cover only its own objects. With personal_objects off, no other object enters its
// scopes. Only feature.PersonalObjects can turn it off, so the functions here need no gate.

var (
	personalRefused = fault.Reason("personal-object-refused",
		"the scope accepts no personal objects, because its organization has turned personal_objects off; "+
			"as a member that has accepted, create the object with the header Weir-Org, or hand it over with org.adopt")
	personalShareReturns = fault.Reason("personal-share-returns",
		"the object is personal, and was shared into an organization that has turned personal_objects off; "+
			"end that share with scope.unproject, and then restore the object")
)

// refusingOrg returns the organization of a scope, if that has turned personal_objects off.
func refusingOrg(v state.View, scope urn.ID) (*Header, bool) {
	h, ok := Find(v, scope)
	if ok {
		h, ok = h.Root(v)
	}

	return h, ok && h.RefusesPersonal
}

// OrgOfScope implements op.Wiring.OrgOfScope. An offered membership does not count: a stranger could otherwise obtain
// the objects of a user who shares into its public scope.
func OrgOfScope(v state.View, scope, principal urn.ID, at state.Time) urn.ID {
	org, refuses := refusingOrg(v, scope)
	if !refuses {
		return ""
	}

	var joined bool
	state.ChargeIfVisible(v, func() bool {
		joined = Joined(v, org.ID, principal, at)
		return joined
	})
	if !joined {
		return ""
	}

	return org.ID
}

// checkPersonal returns a fault if an object is personal, and a scope refuses a new share or a higher level for it.
// The fault does not name the organization, which a caller with the public right to share cannot see.
func checkPersonal(v state.View, scope urn.ID, object *objects.Header) *fault.Fault {
	if object.OrgID != "" {
		return nil
	}

	if _, refuses := refusingOrg(v, scope); !refuses {
		return nil
	}

	return fault.New(fault.OrgMismatch, "%s", personalRefused)
}

// CheckPersonalRestore refuses the restore of a personal object if a share that checkPersonal refuses would take
// effect again. It skips archived scopes and revoked organizations, in which the owner could not end the share.
func CheckPersonalRestore(tx *op.Tx, c *objects.Mutation) error {
	if c.After.OrgID != "" {
		return nil
	}

	for p := range state.ChargeLeftovers(tx, Shares(tx, c.After.ID).Each) {
		if !p.Live() {
			continue
		}

		org, refuses := refusingOrg(tx, p.ScopeID)
		if !refuses || org.Archived {
			continue
		}

		if scope, _ := Find(tx, p.ScopeID); scope.Archived {
			continue
		}

		f := fault.New(fault.OrgMismatch, "%s", personalShareReturns)
		if c.After.OwnerID == tx.Caller.ID { // others do not see all shares
			f = f.With("scope_id", string(p.ScopeID))
		}

		return f
	}

	return nil
}
