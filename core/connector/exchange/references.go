package exchange

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ImportOf implements objects.Wiring.ImportOf.
func ImportOf(v state.View, connector, origin urn.ID) (urn.ID, bool) {
	row, ok := imports.Get(v, importKey(connector, origin))
	if !ok {
		return "", false
	}

	return row.ObjectID, true
}
