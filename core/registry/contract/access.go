package contract

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Managed is the Access of an operation whose handler calls RequireManager.
func Managed(action string) op.Access {
	return op.Anyone(action).InHandler("owners and admins of the organization that the call names; without one, principals with the permission cluster.admin",
		fault.PermissionDenied, fault.OrgNotActive, fault.ScopeFrozen)
}

// Readable is the Access of an operation that shows what belongs to the cluster or to OrgOfCall.
func Readable(action string) op.Access {
	return op.Anyone(action).InHandler("every active principal; if the call names an organization, its members")
}

// OrgOfCall returns the organization that the key or the header Weir-Org names, or "" for the cluster. A membership never
// selects one. The pipeline has checked that the caller is a member.
func OrgOfCall(v *op.View) urn.ID {
	if org := v.OrgID(); org != op.Personal {
		return org
	}
	return ""
}

// RequireManager returns OrgOfCall, or an error unless the caller administers that organization or the cluster. The
// organization must accept changes.
func RequireManager(v *op.View, action string) (urn.ID, error) {
	org := OrgOfCall(v)
	if org == "" {
		if v.Caller.Holds(op.Administer) {
			return "", nil
		}
		d := op.Decision{Visible: true, MissingPermissions: []op.Permission{op.Administer}}
		f := d.Fault(op.None)
		f.Detail = "without an organization this concerns the whole cluster and requires cluster.admin; name your organization in the header Weir-Org (--org on the command line)"
		return "", &op.AccessDenied{Fault: f, Action: action, Decision: d}
	}
	if err := v.RequireLevel(action, op.Admin, op.Scope(org)); err != nil {
		return "", err
	}
	if f := tenancy.CheckAllOpen(v.Now, org); f != nil {
		return "", f
	}
	return org, nil
}
