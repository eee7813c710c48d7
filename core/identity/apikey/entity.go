package apikey

import (
	"cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// content is the part of a key that a rollback compares. Secrets are not included, since
// they are never restored.
type content struct {
	Name      string     `json:"name"`
	ExpiresAt state.Time `json:"expires_at,omitzero"`
	Revoked   bool       `json:"revoked"`
}

func (c *Credential) content() content { return content{c.Name, c.ExpiresAt, c.RevokedAt != 0} }

// The history of keys, for their principals and cluster administrators.
var _ = op.NewRowEntity(Ops, op.RowEntity[Credential]{
	Name: op.EntityCredential, Prefixes: []string{urn.PrefixKey}, Find: Find,
	State: func(v state.View, c *Credential) op.EntityState {
		return op.EntityState{ScopeID: identity.OrgOf(v, c.PrincipalID), Ended: c.RevokedAt != 0, State: c, Content: c.content()}
	},
	Rights: func(_ state.View, id urn.ID) (see, revert []op.Right) {
		both := []op.Right{{Target: op.Credential(id), Level: op.Own}, {Permission: op.Administer}}
		return both, both
	},
	Revert: revert,
})

var cannotRestore = fault.Reason("a key that was revoked stays dead; make a new one", "a revoked key cannot be restored; create a new one")

// revert revokes a key that did not exist at the earlier revision. All other changes of a
// key make a secret invalid, so they are not undone.
func revert(tx *op.Tx, now, was *Credential) error {
	switch {
	case was != nil && was.content() == now.content():
		return op.NothingToRevert("the key is already as it was")
	case was != nil:
		return fault.New(fault.PreconditionFailed, "%s", cannotRestore)
	case now.RevokedAt != 0:
		return op.NothingToRevert("the key is already revoked")
	}
	now.end(tx)
	return nil
}

// end revokes the key.
func (c *Credential) end(tx *op.Tx) {
	c.RevokedAt, c.RevokedBy = tx.Time(), tx.Caller.ID
	credentials.Put(tx.Tx, c)
}

// A key belongs to the organization that it is restricted to, or to the one of its service account.
var _ = op.Declare(Ops, op.Freezing{
	Entity: op.EntityCredential,
	Place: func(v state.View, id urn.ID) op.Target {
		c, ok := Find(v, id)
		if !ok {
			return op.Target{}
		}

		return op.Scope(cmp.Or(c.OrgID, identity.OrgOf(v, c.PrincipalID)))
	},
	Allows: op.IfEnded,
})
