package compliance

import (
	"fmt"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CheckWrites checks the changes of a command before they are kept: no row is deleted (invariant 5),
// no row contains a secret (10), and each row passes state.Spec.Verify of its table (8). A secret
// is the caller's mistake and returned as a fault. All other errors are defects of the operation.
func CheckWrites(tx *op.Tx) error {
	return tx.Changed(func(c *state.Change) error {
		switch {
		case c.Raw == nil:
			return fmt.Errorf("compliance: the operation deletes row %x of %s", []byte(c.Key), c.Space.Name)
		case !c.IsContent() && urn.ContainsToken(c.Raw):
			return fault.New(fault.ValidationFailed, "names, descriptions and metadata must not contain bearer tokens or API keys")
		}
		return c.Verify(tx.Tx)
	})
}
