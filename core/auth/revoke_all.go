package auth

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// RevokeAllInput is the input of RevokeAll.
type RevokeAllInput struct {
	KeyID  urn.ID `json:"key_id" op:"required,id=pat" doc:"ID of the administrator's new API key"`
	Digest string `json:"digest" op:"required,min=64,max=64" doc:"SHA-256 of its secret, in hex"`
	After  urn.ID `json:"after,omitempty" op:"id=principal" doc:"last principal handled by the previous call; the first call omits it and creates the key"`
}

// RevokedAll counts what one call revoked.
type RevokedAll struct {
	Keys      int64  `json:"keys" doc:"number of API keys revoked"`
	Passwords int64  `json:"passwords" doc:"number of passwords removed"`
	Next      urn.ID `json:"next,omitempty" doc:"value of after for the next call; absent when all principals are done"`
}

// One command handles at most maxPrincipals. It stops early after enoughKeys revoked keys, so
// that its audit records fit into one log entry.
const (
	maxPrincipals = 100
	enoughKeys    = 100
)

// RevokeAll revokes all API keys and passwords, and creates one new key for an administrator. A
// restore calls it because the backup may contain credentials that were revoked after it was
// taken. Sessions end with the change of incarnation.
var RevokeAll = op.NewCommand(Ops, op.Spec[RevokeAllInput, RevokedAll]{
	Name:    "begin_anew",
	Summary: "Revoke all API keys and passwords, and create a new key for an administrator.",
	Access:  op.Internal("revoke"),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.ValidationFailed},
	Example: RevokeAllInput{KeyID: "pat_01890a5d0c1e7000a000000000000099", Digest: "5e884898da28047151d0e56f8dc6292773603d0d6aabbdd62a11ef721d1542d8"},
	Result:  RevokedAll{Keys: 12, Passwords: 7},
	Undo:    op.Final(fault.Reason("secrets that others may know do not come back; make new ones", "revoked credentials may be known to others; create new ones")),
}, func(tx *op.Tx, in RevokeAllInput) (RevokedAll, error) {
	var out RevokedAll
	if in.After == "" {
		if f := in.addAdminKey(tx, &out); f != nil {
			return RevokedAll{}, f
		}
	}

	all := slicesx.Map(state.Take(identity.Walk(tx, "", "", in.After), maxPrincipals), func(p *identity.Principal) urn.ID { return p.ID })
	for i, id := range all {
		if i > 0 && (out.Keys >= enoughKeys || !state.HasRoom(tx)) {
			out.Next = all[i-1]
			return out, nil
		}

		state.Charge(tx, 4*state.RecordWork)
		out.Keys += apikey.RevokeAll(tx, id, in.KeyID)
		a := find(tx, id)
		passkey := a.disablePasskeyLogin()
		if a.Password == "" {
			if passkey != "" {
				a.put(tx)
				a.recordFactor(tx, "update", passkey)
			}
			if feature.VoidedResetTokens.Enabled(tx) {
				a.voidResetTokens(tx) // such as users who joined through an invitation
			}
			continue
		}

		a.setPassword(tx, "")
		out.Passwords++
	}

	if len(all) == maxPrincipals {
		out.Next = all[maxPrincipals-1]
	} else if feature.BoundedRevocations.Enabled(tx) && !state.Wired[Wiring](tx).RemoveProviders(tx) {
		out.Next = in.After
		if len(all) > 0 {
			out.Next = all[len(all)-1]
		}
	}

	return out, nil
})

// addAdminKey creates the key for the first active administrator.
func (in *RevokeAllInput) addAdminKey(tx *op.Tx, out *RevokedAll) *fault.Fault {
	digest, err := hex.DecodeString(in.Digest)
	if err != nil || len(digest) != 32 {
		return fault.New(fault.ValidationFailed, "the digest must have 64 hex digits")
	}
	owner, ok := administrator(tx, tx.Time())
	if !ok {
		return fault.New(fault.PreconditionFailed, "no active principal has the permission to administer the cluster")
	}
	out.Keys = apikey.RevokeAll(tx, owner, "") // first, to make room for the new key
	return apikey.Add(tx, &apikey.Credential{
		ID: in.KeyID, PrincipalID: owner, Name: "restored", Digest: [32]byte(digest), CreatedAt: tx.Time(), CreatedBy: op.System,
	})
}

func administrator(v state.View, at state.Time) (id urn.ID, found bool) {
	is := func(p *identity.Principal) bool {
		return p.Lifecycle == identity.Active && p.Holds(v, at, op.Administer)
	}
	if p, ok := identity.Find(v, apikey.Root); ok && is(p) {
		return p.ID, true
	}
	for p := range identity.Walk(v, "", "", "") {
		if is(p) {
			return p.ID, true
		}
	}
	return "", false
}
