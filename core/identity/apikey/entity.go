package apikey

import (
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

// Entity is the history of keys, for their principals and cluster administrators.
var Entity = op.NewEntity(Ops, op.Entity{
	Name: op.EntityCredential, Prefixes: []string{urn.PrefixKey},
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		c, ok := Find(v, id)
		if !ok {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: op.EntityCredential, ScopeID: identity.OrgOf(v, c.PrincipalID), Ended: c.RevokedAt != 0, State: c, Content: c.content()}, true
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
func revert(tx *op.Tx, id urn.ID, past state.View) error {
	now, ok := Find(tx, id)
	if !ok {
		return op.NotFound()
	}
	was, there := Find(past, id)
	switch {
	case there && was.content() == now.content():
		return op.NothingToRevert("the key is already as it was")
	case there:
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
