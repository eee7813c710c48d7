package agent

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// RefuseDroppedOrg returns an error if the header Weir-Org asks for a confinement that is impossible, or that the feature level lacks.
// It must run before the log, whose earlier entries ignore the header.
func RefuseDroppedOrg(env op.Env) error {
	check := func(v *op.View) error {
		if v.Trace.OrgID == "" || v.Caller.OrgID != "" {
			return nil
		}
		if v.Trace.OrgID == op.Personal {
			const detail = "an agent can be confined only to an organization, not to none; name an organization, or omit Weir-Org, --org and WEIR_ORG"
			return fault.New(fault.ValidationFailed, "%s", detail).At(fault.Item{Header: "Weir-Org", Code: string(fault.ValidationFailed), Detail: detail})
		}
		return system.CheckLevel(v.Now, "confining an agent to the organization of the call", apikey.SinceOrgOfCall).ErrorOrNil()
	}
	var refusal error
	if err := env.Glance(func(v *op.View) { refusal = check(v) }); err != nil || refusal == nil {
		return err
	}
	return op.Inspect(env, check) // only a confirmed state may refuse
}

// orgOf returns the organization of a new agent: the requested one, or else the call's.
func orgOf(tx *op.Tx, requested urn.ID) (urn.ID, error) {
	ofCall := apikey.OrgOfCall(tx)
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
