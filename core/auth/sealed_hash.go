package auth

import (
	"strings"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// sealedHash precedes a hash that is stored as a sealed text. user.create seals its hashes, because an imported one can be cheap to
// attack. The login that replaces such a hash seals the new one too, because its password has not passed the policy.
const sealedHash = "$sealed$"

// SetUpLogin implements account.Wiring.SetUpLogin.
func SetUpLogin(tx *op.Tx, user urn.ID, address op.Identifier, hash op.Sealed) {
	a := find(tx, user)
	a.voidResetTokens(tx)                             // they were requested for an earlier user with the address
	loginStateOf(tx, address.Login).clearFailures(tx) // they were not attempts on this account
	if hash != "" {
		a.setPassword(tx, sealedHash+string(hash))
	}
}

// openHash returns the hash in a stored text, and whether it was sealed. The hash is empty if the node cannot decrypt it, so that
// no password matches.
func openHash(env op.Env, stored string) (hash string, sealed bool) {
	text, sealed := strings.CutPrefix(stored, sealedHash)
	if !sealed {
		return stored, false
	}
	hash, _ = env.Unseal(op.Sealed(text))
	return hash, true
}

// sealHash returns the text that stores a hash as a sealed one.
func sealHash(env op.Env, hash string) (string, error) {
	sealed, err := env.Seal(hash)
	return sealedHash + string(sealed), err
}
