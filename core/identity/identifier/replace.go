package identifier

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxReplaced limits the identifiers that a user can have had. Their rows remain, and each search for the current one reads them.
const maxReplaced = 1000

// Replace is Bind for an identifier that becomes the only one of the user. If the user has it already, it gets the new spelling.
func Replace(tx *op.Tx, principal urn.ID, id op.Identifier) *fault.Fault {
	all := slices.Collect(state.ChargeLeftovers(tx, byPrincipal.Under(tx, string(principal))))
	if len(all) >= maxReplaced && !slices.ContainsFunc(all, func(b *binding) bool { return b.Login == id.Login }) {
		return fault.New(fault.LimitExceeded, "a user can have at most %d different addresses over time; choose one of the previous ones", maxReplaced)
	}
	for _, b := range all {
		switch {
		case b.Released:
		case b.Login == id.Login:
			b.Text, b.Unverified = id.Sealed, false
			put(tx, "update", b)
		default:
			b.Released = true
			put(tx, "revoke", b)
		}
	}
	return Bind(tx, principal, id)
}
