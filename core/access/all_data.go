package access

import (
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
)

// allDataReasons returns the only reason for access to an object in a call with all_data: an active ownership,
// for the actions of such calls. The standing of the real owner and the suspension of its organization do not count.
func allDataReasons(v state.View, r op.Request, h *objects.Header) []op.Reason {
	p, ok := identity.Peek(v, r.Principal)
	if !ok || !p.Holds(v, r.Time, allDataPermissions(&r)...) || !h.IsInAllData() {
		return nil
	}

	if h.OrgID != "" {
		if org, ok := tenancy.Find(v, h.OrgID); !ok || org.Archived {
			return nil
		}
	}

	return []op.Reason{{Via: op.ViaPermission, Level: op.Own}}
}

// allDataPermissions returns the permissions of which one allows a request with all_data.
func allDataPermissions(r *op.Request) []op.Permission {
	switch r.Action {
	case "read":
		if r.Need == op.None { // the target of a reference, of which a writer learns only that it exists
			return []op.Permission{op.ReadData, op.WriteData}
		}

		return []op.Permission{op.ReadData}
	case "update", "rollback", "delete": // a reference that cascades needs the right to delete its object
		return []op.Permission{op.WriteData}
	}

	return nil
}
