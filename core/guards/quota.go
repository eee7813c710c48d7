package guards

import (
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/stored"
)

// ofQuotas returns the findings of quota.set.
func ofQuotas(v *op.View, in quota.SetInput, out quota.Quotas) []finding {
	given := []*int64{in.Members, in.Invitations, in.Keys, in.Objects, in.StoredObjects, in.StoredBytes}
	isSet := func(limit *int64) bool { return limit != nil }
	if !slices.ContainsFunc(given, isSet) {
		return ofEmptyQuotas(out)
	}

	found := ofEndedScope(v, in.ID, "/id")
	if in.Objects != nil && !limitsStorage(out) {
		found = append(found, finding{
			Code: "quota-counts-shares", Pointer: "/objects",
			Detail: "objects limits only the shares into the organization itself, not its objects or the scopes below it",
			Fix:    "set stored_objects too",
		})
	}

	if !limitsStorage(out) {
		return found
	}

	if !stored.ProgressOf(v).Complete {
		found = append(found, finding{
			Code:   "quota-not-counted",
			Detail: "stored_objects and stored_bytes refuse nothing until the cluster has counted its existing objects",
			Fix:    "wait for the count, which follows the upgrade",
		})
	}

	// This is the text of the released warning, so that the command line prints only one of them.
	return append(found, ofOwnership(v, in.ID, "do not count towards stored_objects and stored_bytes")...)
}

// ofEmptyQuotas returns the findings of a call without a metric, which is also the way to remove earlier quotas.
func ofEmptyQuotas(out quota.Quotas) []finding {
	if out.Version > 1 {
		return nil
	}

	return []finding{{
		Code: "quota-empty", Detail: "the call names no metric, so it limits nothing",
		Fix: "set a metric, such as members or stored_objects",
	}}
}

// limitsStorage reports whether an organization has a limit that counts only its own objects.
func limitsStorage(q quota.Quotas) bool {
	return slices.ContainsFunc(q.Items, func(x quota.Quota) bool { return billing.IsStored(x.Metric) && x.Limit != nil })
}
