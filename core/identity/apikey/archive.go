package apikey

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// ArchiveInput selects a key.
type ArchiveInput struct {
	ID    urn.ID `json:"id" op:"path,id=pat" doc:"the key"`
	Force bool   `json:"force,omitempty" op:"query" doc:"revoke the key if it is still active"`
}

// Archive removes a key from its owner's list. An active key is revoked if the caller sets
// force.
var Archive = op.NewCommand(Ops, op.Spec[ArchiveInput, op.Nothing]{
	Name:    "archive",
	Since:   feature.KeyArchival,
	Summary: "Remove an API key from the list; with force=true an active key is revoked first.",
	Doc:     "The key is kept; include=archived lists it. Archiving it again has no effect.",
	Route:   "DELETE /v1/auth/api-keys/{id}",
	Access:  op.May("revoke", op.Own, func(in ArchiveInput) op.Target { return op.Credential(in.ID) }).OrHolding(op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed},
	Example: ArchiveInput{ID: example.ID, Force: true},
	Undo:    op.Final(staysRevoked),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in ArchiveInput) (op.Nothing, error) {
	c, ok := Find(tx, in.ID)
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	if c.live(tx.Time()) {
		op.EndProbe(tx)
		if !in.Force && !c.Pending {
			return op.Nothing{}, fault.New(fault.PreconditionFailed, "the key is still active; revoke it first, or set force=true")
		}
		c.Revoke(tx)
	}
	if c.ArchivedAt != 0 {
		return op.Nothing{}, nil
	}
	before := *c
	c.ArchivedAt = tx.Time()
	credentials.Put(tx.Tx, c)
	c.record(tx, op.Record{Action: "archive", Before: &before, After: c})
	return op.Nothing{}, nil
})
