package mail

import (
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The statuses of a user's address. Notifications are sent only with AddressOK.
const (
	AddressOK         = "ok"
	AddressSuppressed = "suppressed"
	AddressUnverified = "unverified"
	AddressNone       = "none"
)

// AddressOf returns the status of a user's best address, and the address if it is verified. Without a sealer,
// as in the handler of a command, every identifier counts as an e-mail address.
func AddressOf(v state.View, by op.Sealer, user urn.ID) (address op.Identifier, status string) {
	status, read := AddressNone, 0
	identifier.Each(v, user, func(id op.Identifier) bool {
		switch {
		case by != nil && !isAddress(by, id.Sealed):
		case !identifier.IsVerified(v, id):
			if status == AddressNone {
				status = AddressUnverified
			}
		case isSuppressed(v, id.Login):
			address, status = id, AddressSuppressed
		default:
			address, status = id, AddressOK
		}
		read++
		return status != AddressOK && read < maxIdentifiers
	})
	return address, status
}

// isAddress reports whether an identifier is an e-mail address. One that cannot be decrypted may be.
func isAddress(by op.Sealer, sealed op.Sealed) bool {
	text, ok := by.Unseal(sealed)
	return !ok || identifier.CheckAddress(text) == nil
}
