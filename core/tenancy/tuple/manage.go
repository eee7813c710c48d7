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
// deny the action. It is used for grants other than relationships.
func CheckManage(v *op.View, principal urn.ID, action string, object urn.ID) error {
	p, ok := partyOf(v, principal)
	if !ok {
		return fault.New(fault.PermissionDenied, "the principal is not active; only active principals can grant access")
	}
	if err := p.checkManage(action, object, writers); err != nil {
		return err
	}
	return checkExists(v, Key{Object: object}).ErrorOrNil()
}

// CheckSharing returns an error if a rule against sharing keeps a principal from granting a relation to an object. Call CheckManage first.
func CheckSharing(v *op.View, principal, object urn.ID, relation string) error {
	p, ok := partyOf(v, principal)
	if !ok {
		return op.NotFound()
	}
	return p.checkSharing(object, relation)
}
