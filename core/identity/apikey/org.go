package apikey

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/relation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// orgOf returns the organization of a new key: the requested one, else the owner's organization, else the organization
// of the key that the caller uses. The owner must be a member.
func orgOf(tx *op.Tx, owner, requested urn.ID) (urn.ID, error) {
	own := identity.OrgOf(tx, owner)
	if own != "" && relation.IsGroup(tx, owner) {
		return "", fault.New(fault.PreconditionFailed, "a team of an organization cannot have keys; create a service account and add it to the team")
	}
	requested = cmp.Or(requested, own, tx.Caller.OrgID) // a service account is a member of no other organization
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

// record adds the audit record of a change of the key. The admins of a service account's organization see it.
func (c *Credential) record(tx *op.Tx, r op.Record) {
	r.Entity, r.TargetID, r.ScopeID = op.EntityCredential, c.ID, identity.OrgOf(tx, c.PrincipalID)
	r.Metadata = append([]fault.Member{{Name: "principal_id", Value: string(c.PrincipalID)}}, r.Metadata...)
	tx.Record(r)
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
