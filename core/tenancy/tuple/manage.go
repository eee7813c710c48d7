package tuple

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// CheckOutside returns a fault for a file or an object in an environment, if the caller can read it, whatever its level is.
func CheckOutside(v *op.View, object urn.ID) *fault.Fault {
	if f := objects.CheckOutside(v.Now, object); f != nil && v.Decide("read", op.Read, op.Object(object)).Allowed {
		return f
	}
	return nil
}

// CheckManage returns an error if a principal cannot grant access to an object now. It must be
// active, and owner or admin of the object or hold tuples.write or org.host, and no rule may
// deny the action, or the sharing of relation, which may be empty. It is used for grants other than relationships.
func CheckManage(v *op.View, principal urn.ID, action string, object urn.ID, relation string) error {
	p, ok := partyOf(v, principal)
	if !ok {
		return fault.New(fault.PermissionDenied, "the principal is not active; only active principals can grant access")
	}
	if err := p.checkManage(action, object, writers); err != nil {
		return err
	}
	if f := checkExists(v, Key{Object: object}); f != nil {
		return f
	}
	return p.checkSharing(object, relation)
}
