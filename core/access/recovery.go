package access

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
)

// Objects must stay manageable by their organization, and when their owner leaves. These reasons grant
// only actions that delete an object, bring it back or give it another owner, never its content.

// RollbackContent is the action of a rollback with content_only by an owner of the object's organization. No
// other reason counts for it, and rules see it as rollback. The action rollback would also restore shares.
const RollbackContent = "rollback_content"

// managerReasons returns the access that the owners of an organization have to all of its objects outside of environments.
func managerReasons(v state.View, r op.Request, h *objects.Header) []op.Reason {
	if r.Action != "delete" && r.Action != "restore" && r.Action != RollbackContent {
		return nil
	}
	if h.OrgID == "" || h.IsImport() || h.HomeID != "" {
		return nil
	}

	if !feature.OrgOwnerAccess.Enabled(v) || !org.IsOwner(v, h.OrgID, r.Principal, r.Time) {
		return nil
	}

	return []op.Reason{{Via: op.ViaMembership, ScopeID: h.OrgID, Role: string(tenancy.Owner), Level: op.Admin}}
}

// recoveryReasons returns the access to an object whose owner cannot act any more.
func recoveryReasons(v state.View, r op.Request, h *objects.Header) []op.Reason {
	if r.Action != "restore" && r.Action != "ownership_transfer" {
		return nil
	}
	var why []op.Reason
	if h.OrgID != "" && ownsOrg(v, r, h) {
		why = append(why, op.Reason{Via: op.ViaMembership, ScopeID: h.OrgID, Role: string(tenancy.Owner), Level: op.Own})
	}
	if r.Action == "restore" && maySucceedArchived(v, r, h) {
		why = append(why, op.Reason{Via: op.ViaPermission, Level: op.Admin})
	}
	return why
}

// ownsOrg reports whether the principal is an owner of the object's organization, of which the
// object's owner is not an active member.
func ownsOrg(v state.View, r op.Request, h *objects.Header) bool {
	in, ok := tenancy.Find(v, h.OrgID)
	return ok && org.IsOwner(v, h.OrgID, r.Principal, r.Time) && !tenancy.Belongs(v, in, h.OwnerID, r.Time)
}

// maySucceedArchived reports whether the principal is a cluster administrator, and the owner of the
// object is archived. Administrators can transfer every object by their permission alone.
func maySucceedArchived(v state.View, r op.Request, h *objects.Header) bool {
	owner, ok := identity.Find(v, h.OwnerID)
	if !ok || owner.Lifecycle != identity.Archived || !feature.AdminRestore.Enabled(v) {
		return false
	}
	p, ok := identity.Find(v, r.Principal)
	return ok && r.Agent == "" && p.Holds(v, r.Time, op.Administer)
}

// undoesDeletion reports whether the principal wants to undo its own deletion of the object. Its
// other access to the object then counts as if the object were not deleted.
func undoesDeletion(v state.View, r op.Request, h *objects.Header) bool {
	switch r.Action {
	case "delete", "restore", "rollback": // delete, because repeating a request must not fail
		return h.Lifecycle == objects.Tombstoned && objects.DeletedBy(v, h.ID, r.Principal)
	}
	return false
}
