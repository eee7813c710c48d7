package auth

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mail"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// noticeLifetime is how long the leader tries to send a notice about an account.
const noticeLifetime = 3 * state.Day

var addressIsFinal = fault.Reason("address-changed", "another person may now read the previous address; change the address again")

// setAddress makes a verified address the only identifier of a user, and ends the tokens that were mailed for the account. As in a
// registration, a user who has not verified the address loses it.
func (a *account) setAddress(tx *op.Tx, address op.Identifier) *fault.Fault {
	isNew := !identifier.Has(tx, a.PrincipalID, address)
	if isNew && identifier.IsVerified(tx, address) {
		return fault.New(fault.IdentifierInUse, "another user has this e-mail address; choose another one")
	}
	a.voidResetTokens(tx) // they would reset the password of the next user with the former address
	if f := identifier.Replace(tx, a.PrincipalID, address); f != nil {
		return f
	}
	a.voidResetTokens(tx) // they were requested for an earlier user with the new address
	if isNew {
		loginStateOf(tx, address.Login).clearFailures(tx) // they were not attempts on this account
	}
	if x := loginStateOf(tx, callerDigest(a.PrincipalID)); x.Change != nil {
		x.Change = nil
		x.save(tx)
	}
	return nil
}

// notify sends a notice to the current address of a user. Unlike mail.Notify, it also reaches suspended users and unverified addresses.
func notify(tx *op.Tx, user urn.ID, kind string) {
	if address, ok := identifier.First(tx, user); ok {
		mail.Enqueue(tx, mail.Message{Kind: kind, To: address.Sealed, Until: tx.Time() + noticeLifetime, RecipientID: user})
	}
}
