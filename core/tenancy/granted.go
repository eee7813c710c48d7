package tenancy

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CheckGranted returns an error unless a scope would accept a share of an object that a grant is about to give to it.
// An archived scope gets nothing, so it refuses nothing.
func CheckGranted(tx *op.Tx, scope urn.ID, object *objects.Header) (objects.Verdict, error) {
	if h, ok := Find(tx, scope); !ok || h.Archived {
		return objects.Verdict{}, nil
	}

	if err := checkReceiving(tx, scope); err != nil {
		return objects.Verdict{}, err
	}

	if err := state.Wired[Wiring](tx).CheckShare(tx, scope, object); err != nil {
		return objects.Verdict{}, err
	}

	return proposeShare(tx, scope, object, false)
}

// grantedWarning tells the owner of an object that a list of its shares lacks the scopes of its grants.
func grantedWarning(v *op.View, h *objects.Header) string {
	scopes := state.Wired[Wiring](v).GrantedScopes(v, h)
	if len(scopes) == 0 || h.OwnerID != v.Caller.ID || h.Lifecycle != objects.Active {
		return ""
	}

	return "a grant of its contract also gives the object to " + string(scopes[0]) +
		", which is not a share; access.who lists all readers"
}
