package identifier

import (
	"github.com/weir-store/weir/core/op"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Proved is called whenever an identifier is proved, also if it was verified before.
	Proved func(tx *op.Tx, login op.Digest)
}
