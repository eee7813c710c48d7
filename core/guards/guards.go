// Package guards finds the reasons why a guard has no effect, or less than it appears to have. A guard is a rule, a redaction,
// a contract, a unique constraint, a reference, a quota, a limit, a read policy or a hold.
//
// The node that receives a call runs this code, and replicas never do. So it needs no feature levels, and its texts can change.
package guards

import (
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rules"
)

// finding is a short name for the result of each function here.
type finding = op.GuardFinding

// Examiners returns the op.Wiring.Examiners of the commands that create, change or bind a guard.
func Examiners() []op.Examiner {
	return []op.Examiner{
		op.Examine(contract.Set, ofContractSet),
		op.Examine(unique.Create, ofUniqueCreate),
		op.Examine(rules.Create, func(v *op.View, _ rules.CreateInput, out rules.Rule) []finding { return OfRule(v, out.ID) }),
		op.Examine(rules.Update, func(v *op.View, _ rules.UpdateInput, out rules.Rule) []finding { return OfRule(v, out.ID) }),
	}
}
