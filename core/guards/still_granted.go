package guards

import (
	"fmt"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/grants"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// A grant to a scope outlasts the end of a share into it. The functions of this file report that.

// mayStayGranted reports whether the type of an unshared object may have a grant.
func mayStayGranted(call op.Applied) bool {
	possible := true
	call.Peek(func(v state.View) {
		if h, known := objects.Find(v, call.ID("object_id")); known {
			possible = grants.Applies(v, h.Type, "")
		}
	})

	return possible
}

func ofUnproject(v *op.View, in tenancy.UnprojectInput, _ op.Nothing) []finding {
	return ofEndedShare(v, in.ID, in.ObjectID, "/object_id")
}

// ofEndedShare returns a finding if the caller reads an object that a grant still gives to a scope.
func ofEndedShare(v *op.View, scope, object urn.ID, pointer string) []finding {
	h, ok := objects.Find(v, object)
	if !ok || h.Lifecycle != objects.Active || !grants.InScope(v, h, scope) {
		return nil
	}

	if !v.WithPublicIn(op.AnyScope).Decide("read", op.Read, op.Object(h.ID)).Allowed {
		return nil
	}

	return []finding{{
		Code: "still-granted", Pointer: pointer,
		Detail: fmt.Sprintf("the scope %s still has %s, by a grant of the contract of its type", scope, object),
		Fix:    "change its data so that the grant ends",
	}}
}
