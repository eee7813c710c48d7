package connector

import (
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
)

var outsideTerms = fault.Reason("connector-type-not-allowed",
	"the object is not sent, because its type is outside the terms of the connector; an administrator can add the type with weir connector set-terms --send")

var neverSent = fault.Reason("connector-reserved-type", "the object is not sent, because objects of a reserved type never leave the cluster")

// ShareWarning returns a warning for a share outside the terms. Such a share is valid, since the object leaves as soon as the terms allow
// it.
func ShareWarning(tx *op.Tx, p *tenancy.Projection) (warning string) {
	c, ok := Find(tx, OfOutgoing(p.ScopeID))
	if !ok || !feature.ConnectorNotices.Enabled(tx) {
		return ""
	}

	terms := c.ExpectedTerms(tx)
	switch _, allowed := terms.Send.Find(p.ObjectType); {
	case allowed:
		return ""
	case wire.IsReserved(p.ObjectType):
		return neverSent
	}
	return outsideTerms
}
