package guards

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/urn"
)

// OfRule returns the findings of a rule that the caller may read.
func OfRule(v *op.View, id urn.ID) []finding {
	for _, b := range rules.BindingsAbout(v, id) {
		if b.Lifecycle == rules.Active {
			return nil
		}
	}

	return []finding{{
		Code: "rule-unbound", Pointer: "/targets",
		Detail: "the rule has no effect, because it is not bound to a target", Fix: "bind it with rule.bind",
	}}
}
