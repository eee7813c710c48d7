package audit

import (
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/op"
)

// Wiring contains the callbacks of this package; see state.Wiring.
type Wiring struct {
	// Discarding is called when compaction or pruning deletes the body of an entry. BodyOf still returns the body. All functions together may
	// write two keys for each entry.
	Discarding []func(tx *op.Tx, e *chain.Entry)
}
