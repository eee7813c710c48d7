package tenancy

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// mayPropose returns an error unless a new object of the caller's branch can name a scope. That shares nothing, so it
// needs no permission scope, and for an agent the level of its user counts.
func mayPropose(tx *op.Tx, id urn.ID) error {
	v := tx.View()
	if v.Caller.Agent != nil {
		if err := v.RequireLevel("read", op.Read, op.Scope(id)); err != nil {
			return err
		}

		if err := v.CheckRules("projection", op.Scope(id)); err != nil {
			return err
		}

		v.Caller.Agent = nil
	}

	if err := v.RequireLevel("projection", op.Write, op.Scope(id)); err != nil {
		return err
	}

	scope, err := findReceiving(tx, id)
	if err != nil {
		return err
	}

	if scope.Kind == KindEnvironment {
		return fault.Invalid("/scope_id", "is the scope of an environment; name a scope of the live data")
	}

	if scope.Readers != "" && tx.Caller.Agent != nil {
		return denied(scope, "projection", fault.PermissionDenied, agentPublishes)
	}

	return nil
}

// CheckDestination returns a fault if the merge could not share an object into a scope because of their organizations.
func CheckDestination(tx *op.Tx, scope urn.ID, object *objects.Header) *fault.Fault {
	return cmp.Or(checkSameOrg(tx, scope, object), checkPersonal(tx, scope, object))
}
