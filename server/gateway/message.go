package gateway

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
)

// withRuleMessage returns a denial with the message of its rule, and any other fault as it is.
func (g *Gateway) withRuleMessage(f *fault.Fault) *fault.Fault {
	if rules.Denier(f) == "" {
		return f
	}

	_ = g.Look(func(v state.View) error { // after a failed read, the denial has its general text
		f = rules.WithMessage(v, f)
		return nil
	})

	return f
}
