package unique

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Findings returns the reasons why a constraint has less effect than it appears to have. Only queries call it.
	Findings func(v *op.View, c *Constraint) []op.GuardFinding
}

// Space has the rows of the constraints, including deleted ones.
func Space() key.Space { return constraintSpace }

// IsDeleted reports whether the constraint only remains for its history.
func (c *Constraint) IsDeleted() bool { return c.Status == deleted }

// OfType returns the constraints that an organization has for a type, or the cluster if org is empty.
func OfType(v state.View, typ string, org urn.ID) []*Constraint {
	return state.Take(listed.Under(v, string(org), typ), MaxPerType+1)
}
