package org

import (
	"github.com/weir-store/weir/core/identity/impersonation"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

// CheckImpersonation lets callers that are not cluster administrators impersonate only members of their own organizations, and users
// without an organization. Offers do not count. For all others, the reply is not-found.
func CheckImpersonation(tx *op.Tx, in impersonation.StartInput) error {
	if tx.Caller.Holds(op.Administer) {
		return nil
	}
	belongs, together := false, false
	user := tenancy.SubjectOf(tx, in.UserID)
	user.EachJoinedOrg(tx, tx.Time(), func(h *tenancy.Header, _ tenancy.Role) bool {
		if _, _, active := tenancy.OrgRank(tx, h, in.UserID, tx.Time()); !active || !tenancy.Joined(tx, h.ID, in.UserID, tx.Time()) {
			return true
		}
		_, role, active := tenancy.OrgRank(tx, h, tx.Caller.ID, tx.Time())
		belongs, together = true, active && role != tenancy.Guest
		return !together
	})
	if belongs && !together {
		return impersonation.Denied(op.NotFound(), in.UserID)
	}
	return nil
}
