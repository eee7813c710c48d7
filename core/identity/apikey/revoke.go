package apikey

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// RevokeInput selects a key.
type RevokeInput struct {
	ID     urn.ID `json:"id" op:"path,id=pat" doc:"the key"`
	Reason string `json:"reason,omitempty" op:"query,max=1024,schema=2,since=4" doc:"reason for the revocation, recorded in the audit trail"`
}

var staysRevoked = fault.Reason("a revoked key stays dead; make a new one", "a revoked key cannot be restored; create a new one")

// Revoke revokes a key. From this revision on, all nodes reject it. Revoking it again has
// no effect.
var Revoke = op.NewCommand(Ops, op.Spec[RevokeInput, op.Nothing]{
	Name:    "revoke",
	Schema:  2,
	Summary: "Revoke an API key. All nodes reject it immediately.",
	Route:   "DELETE /v1/keys/{id}",
	Aliases: []string{"POST /v1/auth/api-keys/{id}/revoke"},
	Access:  op.May("revoke", op.Own, func(in RevokeInput) op.Target { return op.Credential(in.ID) }).OrHolding(op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: RevokeInput{ID: example.ID},
	Undo:    op.Final(staysRevoked),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in RevokeInput) (op.Nothing, error) {
	c, ok := FindAny(tx, in.ID)
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	if c.RevokedAt == 0 {
		tx.SetReason(in.Reason)
		c.Revoke(tx)
	}
	return op.Nothing{}, nil
})

// AdminRevoke revokes the key of another principal.
var AdminRevoke = op.AdminCommand(Ops, Revoke, 4, "DELETE /v1/admin/api-keys/{id}", op.ManageKeys, op.Administer)

// Revoke revokes the key and records it.
func (c *Credential) Revoke(tx *op.Tx) {
	r := op.Record{Action: "revoke"}
	if IsLeased(tx, c.ID) { // it has no history, so the entry has no states
		c.RevokedAt, c.RevokedBy = tx.Time(), tx.Caller.ID
		PutLeased(tx, c)
	} else {
		r.Before, r.After = new(*c), c
		c.end(tx)
	}
	c.record(tx, r)
	if c.UserID != "" {
		session.End(tx, c.PrincipalID, "", session.ByUser)
	}
}

// RevokeAll revokes the active keys of a principal except one, its agents, and the grants of its jobs. It returns the number of keys.
func RevokeAll(tx *op.Tx, principal, except urn.ID) (n int64) {
	live := OfLiveAgents(tx, principal, tx.Time())
	EachLive(tx, principal, tx.Time(), func(c *Credential) bool {
		if c.ID != except {
			live = append(live, c)
		}
		return true
	})
	for _, c := range live {
		c.Revoke(tx)
	}
	revokeGrants(tx, principal)
	return int64(len(live))
}
