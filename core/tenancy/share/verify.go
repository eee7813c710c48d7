package share

import (
	"crypto/sha256"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// VerifyInput is the input of Verify.
type VerifyInput struct {
	Token string `json:"token,omitempty" op:"required,secret" doc:"token of a share link"`
	// Digest is the SHA-256 of the token.
	Digest op.Digest `json:"digest,omitzero" op:"prepared" doc:"digest of the token"`
}

// Handle describes what the bearer of a token can do. The application that verified the token
// must enforce it.
type Handle struct {
	ShareID    urn.ID `json:"share_id" doc:"ID of the share link"`
	ObjectType string `json:"object_type" doc:"the type of the object"`
	ObjectID   urn.ID `json:"object_id" doc:"ID of the object"`
	Relation   string `json:"relation" doc:"relation that the link grants; permit nothing beyond it"`
}

// Verify returns what a token grants. It consumes a link that can be used only once.
var Verify = op.NewCommand(Ops, op.Spec[VerifyInput, Handle]{
	Name:    "verify",
	Summary: "Verify the token of a share link; this consumes a single-use link.",
	Doc:     "Errors are reported in this order: share-invalid, share-revoked, share-consumed, share-expired.",
	Route:   "POST /v1/shares/verify",
	Access:  op.Open(ActionUse),
	Faults:  []fault.Code{fault.ShareInvalid, fault.ShareRevoked, fault.ShareConsumed, fault.ShareExpired},
	Example: VerifyInput{Token: exampleToken},
	Result:  Handle{ShareID: example.ID, ObjectType: example.ObjectType, ObjectID: example.ObjectID, Relation: example.Relation},
	Undo:    op.Final(fault.Reason("what was learned by it stays known; revoke the share", "the caller has already received the result; revoke the share link")),
	Prepare: hashToken,
	Screen: func(v *op.View, in VerifyInput) error {
		r, f := findUsable(v, in.Digest)
		if f == nil {
			f = r.checkBudget(v)
		}
		return f.ErrorOrNil()
	},
	Frozen: op.Bookkeeping,
}, func(tx *op.Tx, in VerifyInput) (Handle, error) {
	r, f := findUsable(tx.View(), in.Digest)
	if f != nil {
		return Handle{}, f
	}
	growth.Links.Charge(tx.Tx, r.CreatedBy, 2*growth.EntryBytes)
	before := *r
	if r.SingleUse {
		r.consume(tx)
	}
	r.record(tx, ActionUse, &before, r)
	return Handle{ShareID: r.ID, ObjectType: typeOf(r.Object), ObjectID: textOf(r.Object), Relation: r.Relation}, nil
})

// hashToken replaces the token by its digest.
func hashToken(_ op.Env, in *VerifyInput) (string, error) {
	in.Digest, in.Token = sha256.Sum256([]byte(in.Token)), ""
	return "", nil
}

// CreatorOf returns the principal that created the share link of a token, whatever its status.
func CreatorOf(v state.View, token string) (urn.ID, bool) {
	if r := findByDigest(v, sha256.Sum256([]byte(token))); r != nil {
		return r.CreatedBy, true
	}
	return "", false
}

func (r *row) consume(tx *op.Tx) {
	r.ConsumedAt = tx.Time()
	shares.Put(tx.Tx, r)
}

// findUsable returns the share link of a token, or an error if it cannot be used.
func findUsable(v *op.View, digest op.Digest) (*row, *fault.Fault) {
	r := findByDigest(v, digest)
	if r == nil || !tuple.InOrg(v, r.Object) {
		return nil, fault.New(fault.ShareInvalid, "unknown token")
	}
	f := r.checkUsable(v)
	return r, f
}

// checkUsable returns the fault for the status of the share link, unless it is active.
func (r *row) checkUsable(v *op.View) *fault.Fault {
	switch r.status(v) {
	case StatusRevoked:
		return fault.New(fault.ShareRevoked, "the share link was revoked")
	case StatusConsumed:
		return fault.New(fault.ShareConsumed, "the share link can be used only once and was already used")
	case StatusExpired:
		return fault.New(fault.ShareExpired, "the share link has expired")
	}
	return nil
}
