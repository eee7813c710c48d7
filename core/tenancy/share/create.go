package share

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput is the input of Create.
type CreateInput struct {
	ObjectType string `json:"object_type" op:"required,suggest=obj|org|scp" doc:"type of the object: obj, org, scp, or a type of your own with two to six lower-case letters"`
	ObjectID   urn.ID `json:"object_id" op:"required" doc:"ID of the object: a UUID, its 32 hex digits, or an ID of the type"`
	Relation   string `json:"relation" op:"required" doc:"relation that the link grants: two to 32 lower-case letters or underscores"`
	ExpiresIn  int64  `json:"expires_in" op:"required" doc:"lifetime in seconds, at most 31536000 (365 days)"`
	SingleUse  bool   `json:"single_use,omitempty" doc:"whether the link can be used only once"`
	// Digest is the SHA-256 of the token, which the receiving node generates.
	Digest op.Digest `json:"digest,omitzero" op:"prepared" doc:"digest of the token"`
}

// CreateOutput contains the token, which is returned only once.
type CreateOutput struct {
	Share Share  `json:"share" doc:"the share link"`
	Token string `json:"token,omitempty" doc:"the token; it is not stored and cannot be shown again"`
}

const (
	// tokenSize is the size of a token in random bytes; the text has 43 characters.
	tokenSize = 32
	// maxLifetime is the maximum lifetime of a share link in seconds.
	maxLifetime = int64(365 * state.Day / state.Second)
)

// Create creates a share link for an object.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, CreateOutput]{
	Name:     "create",
	Schema:   2,
	Summary:  "Create a share link for an object; its token is shown once.",
	Doc:      "Requires the relation owner or admin to the object, the level admin on it, or the permission tuples.write or org.host. Only an owner of an organization or scope can share it with the relation owner. The link is suspended while its creator lacks this right.",
	Route:    "POST /v1/shares",
	Status:   201,
	Access:   op.Anyone(ActionCreate),
	Faults:   []fault.Code{fault.NotFound, fault.PermissionDenied, fault.RoleHierarchy, fault.ShareLifetime, fault.InvalidFormat, fault.InvalidID, fault.OrgNotActive, fault.ScopeFrozen, fault.IsolationViolation, fault.ImportedObject, fault.PreconditionFailed},
	Example:  CreateInput{ObjectType: example.ObjectType, ObjectID: example.ObjectID, Relation: example.Relation, ExpiresIn: 3600, SingleUse: true},
	Result:   CreateOutput{Share: example, Token: exampleToken},
	Undo:     op.Reversible("share.revoke"),
	Validate: func(in *CreateInput) *fault.Fault { return in.validate() },
	Prepare: func(env op.Env, in *CreateInput) (token string, err error) {
		token = base64.RawURLEncoding.EncodeToString(env.Random(tokenSize))
		in.Digest = sha256.Sum256([]byte(token))
		return token, nil
	},
	Assemble: func(out *CreateOutput, token string) { out.Token = token },
	Options:  []op.Option{op.Changes(placeOfGrant)},
}, func(tx *op.Tx, in CreateInput) (CreateOutput, error) {
	k, f := in.key()
	if f != nil {
		return CreateOutput{}, f
	}
	if f := tuple.CheckOutside(tx.View(), k.Object); f != nil {
		return CreateOutput{}, f
	}
	if err := checkCreate(tx.View(), tx.Caller.ID, k.Object, in.Relation); err != nil {
		return CreateOutput{}, err
	}
	if f := checkOpen(tx, k.Object); f != nil {
		return CreateOutput{}, f
	}
	if err := tx.View().RequireUnredacted(ActionCreate, k.Object); err != nil {
		return CreateOutput{}, err
	}
	r := &row{
		ID: tx.NewID(urn.PrefixShare), Object: k.Object, Relation: in.Relation, CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID,
		ExpiresAt: tx.Time() + state.Time(in.ExpiresIn)*state.Second, SingleUse: in.SingleUse, Digest: in.Digest,
	}
	shares.Insert(tx.Tx, r)
	r.record(tx, ActionCreate, nil, r)
	return CreateOutput{Share: r.shown(tx.View())}, nil
})

func (in *CreateInput) key() (tuple.Key, *fault.Fault) {
	return tuple.ParseObject(in.Relation, in.ObjectType, in.ObjectID)
}

func (in *CreateInput) validate() *fault.Fault {
	if _, f := in.key(); f != nil {
		return f
	}
	if in.ExpiresIn <= 0 || in.ExpiresIn > maxLifetime {
		return fault.New(fault.ShareLifetime, "expires_in must be between 1 and %d seconds", maxLifetime).
			At(fault.Item{Pointer: "/expires_in", Code: string(fault.ShareLifetime), Detail: "must be a positive number of seconds, at most 365 days"})
	}
	return nil
}

// checkOpen returns an error if nothing can be shared on the object in its current state.
func checkOpen(tx *op.Tx, object urn.ID) *fault.Fault {
	carries := inEffect(tx, object)
	t, _ := target(object)
	if t.Entity == op.EntityObject {
		if f := tenancy.CheckObjectOpen(tx, object); f != nil {
			return f
		}
	}

	switch {
	case t.Entity == op.EntityObject && !carries:
		return fault.New(fault.IsolationViolation, "the object is deleted; restore it first")
	case t.Entity != op.EntityScope:
		return nil
	}

	h, _ := tenancy.Find(tx, object)
	switch {
	case carries && h.CheckOpen(tx) == nil:
		return nil
	case h.Kind == tenancy.KindOrg && !carries:
		return fault.New(fault.OrgNotActive, "the organization is %s; nothing in it can be shared", h.Status())
	}

	return fault.New(fault.ScopeFrozen, "the scope or one above it is frozen or archived; nothing in it can be shared")
}

var exampleToken = strings.Repeat("x", 43)

func placeOfGrant(_ *op.View, in CreateInput) op.Target {
	k, _ := in.key()
	t, _ := target(k.Object)
	return t
}
