package retain

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Changed is called at the end of Replace.
	Changed func(tx *op.Tx, rule urn.ID)
}
