package compliance

import (
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

func checkConnector(c *checkRun, row any) {
	switch x := row.(type) {
	case *connector.Row:
		checkConnectorParts(c, x)
		if x.State == connector.Active || x.State == connector.Suspended {
			checkApprovals(c, x)
		}
	case *exchange.Import:
		checkImport(c, x)
	}
}

// checkConnectorParts compares the scopes and the principal of a connector with its state.
func checkConnectorParts(c *checkRun, x *connector.Row) {
	for _, id := range []urn.ID{x.OutgoingScopeID(), x.IncomingScopeID} {
		switch h, ok := tenancy.Find(c.v, id); {
		case !ok || h.ConnectorID() != x.ID || h.ParentID != x.OrgID:
			c.violation(x.ID, "its scope %s does not exist, or belongs to another connector or organization", id)
		case h.Suspended != (x.State == connector.Suspended) || h.Archived != x.Ended():
			c.violation(x.ID, "it is %s, but its scope %s has suspended=%t and archived=%t", x.State, id, h.Suspended, h.Archived)
		}
	}
	switch p, ok := identity.Find(c.v, x.PrincipalID()); {
	case !ok || p.ConnectorID != x.ID:
		c.violation(x.ID, "its principal does not exist, or belongs to no connector")
	case (p.Lifecycle == identity.Active) != (x.State == connector.Active):
		c.violation(x.ID, "it is %s, but its principal is %s", x.State, p.Lifecycle)
	}
}

// checkApprovals verifies that both sides have approved the agreement in force. The partner's signature was checked at its arrival,
// with a key that a restore may have replaced since.
func checkApprovals(c *checkRun, x *connector.Row) {
	a, ok := x.Agreement(c.v, x.InForce)
	if !ok || wire.Digest(a.Text) != x.InForce {
		c.violation(x.ID, "it is %s, but has no agreement with the digest %q", x.State, x.InForce)
		return
	}
	approves := func(body []byte) bool {
		var approval wire.Approval
		return wire.Decode(string(body), &approval) && (approval.Agreement == a.Digest || approval.Agreement == a.Text)
	}
	// Pruning the trail removes the own statement.
	if body, kept := audit.BodyOf(c.v.Now, a.Local); a.Local == 0 || kept && !approves(body.Text) || !kept && a.Local > audit.Pruned(c.v.Now) {
		c.violation(x.ID, "this side has not approved the agreement %s", a.Digest)
	}
	if a.Remote == nil || !approves([]byte(a.Remote.Body)) {
		c.violation(x.ID, "the partner has not approved the agreement %s", a.Digest)
	}
}

func checkImport(c *checkRun, x *exchange.Import) {
	switch h, ok := objects.Find(c.v, x.ObjectID); {
	case !ok || !h.IsImport() || h.ConnectorID() != x.ConnectorID || h.Origin.ObjectID != x.OriginID:
		c.violation(x.ObjectID, "it is not the copy of %s that %s has received", x.OriginID, x.ConnectorID)
	case h.IsFile() && h.ErasedAt != 0:
		// The files of a purged copy keep their lifecycle and their rows.
	case h.Lifecycle == objects.Tombstoned && h.ErasedAt != 0 && state.IsFinal(c.v.Now, h.OrgID):
		// The erasure of an organization also deletes the copies that the partner has not withdrawn.
	case x.Withdrawn != (h.Lifecycle == objects.Tombstoned):
		c.violation(x.ObjectID, "it is %s, but its import has withdrawn=%t", h.Lifecycle, x.Withdrawn)
	}
	if !x.HasReceipt(c.v.Now) {
		c.violation(x.ObjectID, "entry %d is not a receipt of %s", x.Receipt, x.ConnectorID)
	}
}
