package contract

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Findings returns the reasons why a contract has less effect than it appears to have. Only queries call it.
	Findings func(v *op.View, c *Contract) []op.GuardFinding
}

// examinedBytes is the part of pageBytes that the findings of one contract take, since they read further rows.
const examinedBytes = pageBytes / 20

// shown returns the contract as the output of a query.
func (c *Contract) shown(v *op.View, withFindings bool) Contract {
	out := *c
	if withFindings {
		out.SetFindings(state.Wired[Wiring](v.Now).Findings(v, c))
	}

	return out
}
