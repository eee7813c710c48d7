package apikey

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// RotateInput selects a key, and how long its current secret stays valid.
type RotateInput struct {
	ID      urn.ID `json:"id" op:"path,id=pat" doc:"the key"`
	Overlap int64  `json:"overlap_seconds,omitempty" op:"min=0,max=604800" doc:"time in seconds for which the previous secret stays valid, at most a week; by default it becomes invalid immediately"`
	// Digest is the SHA-256 hash of the new secret in hex, computed by the node that
	// received the request.
	Digest string `json:"digest,omitempty" op:"prepared" doc:"digest of the secret"`
}

// Rotate replaces the secret of a key. Its id, scopes and expiry stay the same. The current
// secret stays valid for the overlap; an even older one becomes invalid immediately.
var Rotate = op.NewCommand(Ops, op.Spec[RotateInput, CreateOutput]{
	Name:    "rotate",
	Summary: "Replace the secret of an API key. The token is shown only once.",
	Doc: "With overlap_seconds the previous token stays valid for that time, so that its users can switch. A second rotation within " +
		"that time ends the oldest token immediately. Set an overlap if you rotate the key that you are using: otherwise you lose access if the " +
		"response is lost. You cannot rotate a key that is revoked or expired, or one that has more permission scopes or a later expiry than the " +
		"key that you use.",
	Route:   "POST /v1/keys/{id}/rotate",
	Aliases: []string{"POST /v1/auth/api-keys/{id}/rotate"},
	Access:  op.May("update", op.Own, func(in RotateInput) op.Target { return op.Credential(in.ID) }).OrHolding(op.Administer),
	Faults:  []fault.Code{fault.PreconditionFailed, fault.PrincipalInactive, fault.InsufficientScope, fault.StepUpRequired},
	Example: RotateInput{ID: example.ID, Overlap: 3600},
	Result:  CreateOutput{Key: Key{example, StatusActive}, Token: exampleToken},
	Undo:    op.Final(fault.Reason("an old secret that others may know does not come back; rotate again, or revoke the key", "the previous secret may be known to others; rotate again, or revoke the key")),
	Prepare: func(env op.Env, in *RotateInput) (secret string, err error) {
		secret, in.Digest = NewSecret(env)
		return secret, nil
	},
	Assemble: assemble,
	Frozen:   op.RotatesKey,
}, func(tx *op.Tx, in RotateInput) (CreateOutput, error) {
	c, ok := Find(tx, in.ID)
	if !ok {
		return CreateOutput{}, op.NotFound()
	}
	if err := session.StepUp(tx); err != nil {
		return CreateOutput{}, err
	}
	if !c.accepts(c.Rotation, tx.Time()) {
		return CreateOutput{}, fault.New(fault.PreconditionFailed, "the key is revoked, expired or not accepted yet, so it cannot be "+
			"rotated; create a new one")
	}
	p, _ := identity.Find(tx, c.PrincipalID) // exists as long as its keys
	if f := p.CheckOrdinary(); f != nil {
		return CreateOutput{}, f
	}
	if !p.IsActive(tx) {
		return CreateOutput{}, fault.New(fault.PrincipalInactive, "the principal is not active; resume it before you rotate its keys")
	}
	if err := p.CheckDelegation(tx, "update"); err != nil {
		return CreateOutput{}, err
	}
	if needsAcceptance(tx, p) { // the key is active already, so the owner would not be asked
		if err := tx.RequireGrantable("update", op.Credential(c.ID), op.Administer); err != nil {
			return CreateOutput{}, err
		}
	}
	if err := checkScopes(tx, "update", op.Credential(c.ID), c.Scopes); err != nil {
		return CreateOutput{}, err
	}
	if err := checkExpiry(tx, c); err != nil {
		return CreateOutput{}, err
	}
	digest, f := parseDigest(in.Digest)
	if f != nil {
		return CreateOutput{}, f
	}
	before := *c
	c.Former, c.FormerUntil = nil, 0
	if in.Overlap > 0 {
		c.Former, c.FormerUntil = before.Digest[:], tx.Time()+state.Time(in.Overlap)*state.Second
	}
	c.Digest, c.RotatedAt, c.Host = digest, tx.Time(), hostOf(tx)
	c.Rotation++
	credentials.Put(tx.Tx, c)
	c.record(tx, op.Record{Action: "update", Before: &before, After: c, Metadata: []fault.Member{{Name: "rotation", Value: c.Rotation}}})
	return CreateOutput{Key: c.withStatus(tx, tx.Time())}, nil
})
