package agent

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// orgOfCall returns the organization of the caller's key, or else of the header Weir-Org. It is never op.Personal, to which no
// credential can be confined.
func orgOfCall(tx *op.Tx) urn.ID {
	if !feature.AgentOrgs.Enabled(tx) || tx.Trace.OrgID == op.Personal {
		return tx.Caller.OrgID
	}
	return tx.View().OrgID()
}

// orgOf returns the organization of a new agent: the requested one, or else the call's.
func orgOf(tx *op.Tx, requested urn.ID) (urn.ID, error) {
	ofCall := orgOfCall(tx)
	if requested == "" || requested == ofCall {
		return ofCall, nil
	}
	if err := tx.View().RequireClusterWide("create"); err != nil {
		return "", err
	}
	if ofCall != "" {
		return "", fault.InvalidAs("/org_id", string(fault.OrgMismatch), "differs from the header Weir-Org; omit one of them")
	}
	if !tx.Belongs(tx.Caller.ID, requested) {
		return "", op.NotFound()
	}
	return requested, nil
}
