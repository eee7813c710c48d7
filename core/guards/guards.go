// Package guards finds the reasons why a guard has no effect, or less than it appears to have. A guard is a rule, a
// redaction, a contract, a unique constraint, a reference, a quota, a limit, a read policy or a hold.
//
// The node that receives a call runs this code, and replicas never do. So it needs no feature levels, and its texts can
// change.
package guards

import (
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/rules/ratelimit"
	"github.com/weir-store/weir/core/tenancy"
)

// finding is a short name for the result of each function here.
type finding = op.GuardFinding

// Examiners returns the op.Wiring.Examiners of the commands that create, change or bind a guard, or that share,
// unshare, write or delete objects.
func Examiners() []op.Examiner {
	all := slices.Concat(shareExaminers(), []op.Examiner{
		examine(contract.Set, ofContractSet),
		examine(unique.Create, ofUniqueCreate),
		examine(rules.Create, ofRuleCreate),
		examine(rules.Update, ofRuleUpdate),
		examine(rules.Bind, ofBinding),
		examine(quota.Set, ofQuotas),
		examine(ratelimit.Set, ofLimit),
		examine(reads.SetPolicy, ofReadPolicy),
		examine(audit.Place, ofHold),
		op.Examine(objects.Delete, ofDelete).If("", mayIgnoreReferrers),
		op.Examine(tenancy.Unproject, ofUnproject).If("", mayStayGranted),
		op.Examine(objects.Patch, ofPatch).If("patch", mayKeepValue("patch")),
		op.Examine(objects.Modify, ofModify).If("set", mayKeepValue("set")),
	})

	return op.MergeExaminers(append(all, partnerExaminers()...))
}

// examine is op.Examine for the command of a guard. It adds the findings of the guard's organization.
func examine[In, Out any](c op.Command[In, Out], find func(v *op.View, in In, out Out) []finding) op.Examiner {
	return op.Examine(c, func(v *op.View, in In, out Out) []finding {
		return slices.Concat(find(v, in, out), ofOrg(v, orgOfGuard(v, in, out)))
	})
}
