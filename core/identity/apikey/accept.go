package apikey

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// needsAcceptance reports whether a new key must be accepted by its owner. Otherwise a
// principal with the permission to manage keys could read the data of others with a key
// that it creates. Only permanent cluster administrators create keys for others that work
// immediately, and the admins of an organization for its service accounts.
func needsAcceptance(tx *op.Tx, owner *identity.Principal) bool {
	return owner.ID != tx.Caller.ID && !tx.Caller.HoldsPermanently(op.Administer) && feature.KeyAcceptance.Enabled(tx) &&
		!identity.Manages(tx, "create", owner.ID)
}

// AcceptInput selects a key.
type AcceptInput struct {
	ID urn.ID `json:"id" op:"path,id=pat" doc:"the key"`
}

// Accept activates a key that another principal created for the caller.
var Accept = op.NewCommand(Ops, op.Spec[AcceptInput, Issued]{
	Name:    "accept",
	Since:   feature.KeyAcceptance,
	Summary: "Accept an API key that another principal created for you.",
	Doc: "The creator of the key knows its token and can act as you within the key's permission scopes. If you use a session, it must " +
		"have started within the last 30 minutes. Accepting a key again has no effect.",
	Route:   "POST /v1/auth/api-keys/{id}/accept",
	Access:  op.May("update", op.Own, func(in AcceptInput) op.Target { return op.Credential(in.ID) }),
	Faults:  []fault.Code{fault.NotFound, fault.PreconditionFailed, fault.InsufficientScope, fault.StepUpRequired},
	Example: AcceptInput{ID: example.ID},
	Result:  exampleIssued,
	Undo:    op.Final("revoke the key"),
}, func(tx *op.Tx, in AcceptInput) (Issued, error) {
	c, ok := Find(tx, in.ID)
	if !ok {
		return Issued{}, op.NotFound()
	}
	if err := session.StepUp(tx); err != nil {
		return Issued{}, err
	}
	if !c.live(tx.Time()) {
		return Issued{}, fault.New(fault.PreconditionFailed, "the key was revoked or has expired; ask for a new one")
	}
	if err := checkScopes(tx, "update", op.Credential(c.ID), c.Scopes); err != nil {
		return Issued{}, err
	}
	if err := checkExpiry(tx, c); err != nil {
		return Issued{}, err
	}
	if c.Pending {
		before := *c
		c.Pending = false
		credentials.Put(tx.Tx, c)
		c.record(tx, op.Record{Action: "update", Before: &before, After: c})
	}
	return c.issued(tx, tx.Time()), nil
})
