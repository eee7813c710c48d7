package apikey

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// orgOf returns the organization of a new key: the requested one, or that of the key that the caller
// uses. The owner must be a member.
func orgOf(tx *op.Tx, owner, requested urn.ID) (urn.ID, error) {
	if requested == "" {
		requested = tx.Caller.OrgID
	}
	if requested != tx.Caller.OrgID {
		if err := tx.View().RequireClusterWide("create"); err != nil {
			return "", err
		}
	}
	if requested != "" && (!tx.Belongs(owner, requested) || !tx.View().InOrg(op.Scope(requested))) {
		return "", op.NotFound()
	}
	return requested, nil
}

// restrict returns the caller for a key of an organization. Of the cluster permissions only audit.read
// remains, which then covers the organization.
func restrict(c op.Caller, org urn.ID) op.Caller {
	if org == "" {
		return c
	}
	auditor := c.Holds(op.ReadAudit)
	c.OrgID, c.Permissions = org, nil
	if auditor {
		c.Permissions = []op.Permission{op.ReadAudit}
	}
	return c
}
