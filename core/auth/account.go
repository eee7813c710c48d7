// Package auth implements registration, login, passwords and second factors. The receiving node
// does what is slow or needs a secret, such as hashing a password. The log entry holds the
// result, and apply checks that it is still valid.
package auth

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/identity/mfa"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations for registration, login and passwords.
var Ops = &op.Set{Noun: "auth", Group: "Authentication", Short: "Register, log in and reset passwords", Doc: "Register with an e-mail address, log in with a password, and reset a lost password."}

// account holds the password, second factors and recovery codes of a principal.
type account struct {
	PrincipalID urn.ID `cbor:"1,keyasint"`
	// Password is a hash in PHC format, or a sealed one; see sealedHash. Version is incremented with each new password.
	Password  string     `cbor:"2,keyasint"`
	Version   uint64     `cbor:"3,keyasint"`
	ChangedAt state.Time `cbor:"4,keyasint"`
	// App holds the only factor in rows written below feature.SecurityKeys.
	App     *mfa.Factor `cbor:"5,keyasint,omitempty"`
	Factors mfa.Factors `cbor:"6,keyasint,omitempty"`
	// Recovery holds the digests of the unused recovery codes.
	Recovery []op.Digest `cbor:"7,keyasint,omitempty"`
}

var accounts = state.NewTable(state.Spec[account]{
	Space:      key.Account,
	Key:        func(a *account) key.Key { return accountKey(a.PrincipalID) },
	References: func(a *account, to func(key.Key)) { to(state.Key(key.Principal, string(a.PrincipalID))) },
	Indexes:    []*state.Index[account]{byAuthenticator},
})

func accountKey(principal urn.ID) key.Key { return state.Key(key.Account, string(principal)) }

// find returns the account of a principal, or a new one if none is stored.
func find(v state.View, principal urn.ID) *account {
	a, ok := accounts.Get(v, accountKey(principal))
	if !ok {
		return &account{PrincipalID: principal}
	}
	if a.App != nil {
		app := *a.App
		a.App, a.Recovery, app.Recovery = nil, app.Recovery, nil
		a.Factors = mfa.Factors{app}
	}
	return a
}

// LoginMethods reports whether a user has a password, and a second factor.
func LoginMethods(v state.View, user urn.ID) (password, factor bool) {
	a := find(v, user)
	return a.Password != "", a.Factors.Required()
}

// put stores the account in a format that all nodes of the cluster can read.
func (a *account) put(tx *op.Tx) {
	row := *a
	if len(a.Factors) > 0 && !feature.SecurityKeys.Enabled(tx) {
		app := a.Factors[0]
		app.Recovery = a.Recovery
		row.App, row.Factors, row.Recovery = &app, nil, nil
	}
	accounts.Put(tx.Tx, &row)
}

// setPassword replaces the password. Rollbacks never restore an old one.
func (a *account) setPassword(tx *op.Tx, hash string) {
	a.Password, a.ChangedAt = hash, tx.Time()
	a.Version++
	a.put(tx)
	a.recordPassword(tx)
	a.voidResetTokens(tx)
}

// voidResetTokens invalidates the tokens that were mailed to reset the password.
func (a *account) voidResetTokens(tx *op.Tx) {
	identifier.Each(tx, a.PrincipalID, func(id op.Identifier) bool {
		if x := loginStateOf(tx, id.Login); x.Reset != nil {
			x.Reset = nil
			x.save(tx)
		}
		return true
	})
}

func (a *account) recordPassword(tx *op.Tx) {
	tx.Record(op.Record{
		Action: "update", Entity: op.EntityPrincipal, TargetID: a.PrincipalID,
		Metadata: []fault.Member{{Name: "password", Value: a.Version}},
	})
}

// VerifyRow returns the principal of a stored account and an invariant that the account violates, or an empty text.
func VerifyRow(row any) (id urn.ID, problem string) {
	a := row.(*account)
	if a.Password != "" && !strings.HasPrefix(a.Password, "$") {
		return a.PrincipalID, "its password is not a hash in PHC format"
	}
	return a.PrincipalID, ""
}
