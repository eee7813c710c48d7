package apikey

import (
	"encoding/base64"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// CreateInput describes a new key.
type CreateInput struct {
	PrincipalID urn.ID     `json:"id" op:"path,id=principal" doc:"the principal that the key belongs to"`
	Name        string     `json:"name" op:"required,min=1,max=128" doc:"display name of the key"`
	ExpiresAt   state.Time `json:"expires_at,omitzero" doc:"time at which the key expires; never if absent"`
	// Scopes restrict the use of the key.
	Scopes []keyscope.Scope `json:"scopes,omitempty" op:"min=1,max=32" doc:"permission scopes that restrict the key, in the form NOUN.VERB: object.update allows one operation, object.* all operations on objects, object.read all queries for objects, and *.read all queries; if absent, the key gets the scopes of the key that you use"`
	OrgID  urn.ID           `json:"org_id,omitempty" op:"id=org,schema=3,since=7" doc:"restrict the key to this organization, of which the principal must be a member; if absent, the key gets the organization of the key that you use"`
	// Digest is the SHA-256 hash of the secret in hex, computed by the node that received
	// the request.
	Digest string `json:"digest,omitempty" op:"prepared" doc:"digest of the secret"`
}

// CreateOutput contains the token, which is returned only once.
type CreateOutput struct {
	Key   Key    `json:"key" doc:"the key"`
	Token string `json:"token,omitempty" doc:"the bearer token; it is not stored and cannot be shown again"`
}

// secretSize is the number of random bytes in a token, which are encoded as 43 characters.
const secretSize = 32

// Create creates a key for a principal, at the request of the principal or an
// administrator.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, CreateOutput]{
	Name:    "create",
	Schema:  3,
	Summary: "Create an API key for a principal. The token is shown only once.",
	Doc:     "A key that you create for yourself with another key expires with that key at the latest. The admins of an organization create keys for its service accounts, which are restricted to it.",
	Route:   "POST /v1/principals/{id}/keys",
	Status:  201,
	Access:  op.May("create", op.Own, func(in CreateInput) op.Target { return op.Principal(in.PrincipalID) }).OrHolding(op.Administer),
	Faults:  []fault.Code{fault.NotFound, fault.PrincipalInactive, fault.ValidationFailed, fault.InsufficientScope, fault.StepUpRequired, fault.LimitExceeded, fault.PreconditionFailed},
	Example: CreateInput{PrincipalID: "alice", Name: "laptop"},
	Result:  CreateOutput{Key: Key{example, StatusActive}, Token: exampleToken},
	Undo:    op.Reversible("key.revoke"),
	Prepare: func(env op.Env, in *CreateInput) (secret string, err error) {
		secret, in.Digest = NewSecret(env)
		return secret, nil
	},
	Assemble: assemble,
}, func(tx *op.Tx, in CreateInput) (CreateOutput, error) {
	p, ok := identity.Find(tx, in.PrincipalID)
	if !ok {
		return CreateOutput{}, op.NotFound()
	}
	if f := p.CheckOrdinary(); f != nil {
		return CreateOutput{}, f
	}
	if !p.IsActive(tx) {
		return CreateOutput{}, fault.New(fault.PrincipalInactive, "the principal is not active; resume it before you create a key")
	}
	if err := p.CheckDelegation(tx, "create"); err != nil {
		return CreateOutput{}, err
	}
	if err := session.StepUp(tx); err != nil {
		return CreateOutput{}, err
	}
	if in.ExpiresAt != 0 && in.ExpiresAt <= tx.Time() {
		return CreateOutput{}, fault.New(fault.ValidationFailed, "expires_at is in the past; choose a later time").
			At(fault.Item{Pointer: "/expires_at", Code: "past", Detail: "must be later than now"})
	}
	if len(in.Scopes) == 0 {
		in.Scopes = tx.Caller.Scopes
	}
	if err := checkScopes(tx, "create", op.Principal(p.ID), in.Scopes); err != nil {
		return CreateOutput{}, err
	}
	org, err := orgOf(tx, p.ID, in.OrgID)
	if err != nil {
		return CreateOutput{}, err
	}
	digest, f := parseDigest(in.Digest)
	if f != nil {
		return CreateOutput{}, f
	}
	c := Credential{
		ID: tx.NewID(urn.PrefixKey), PrincipalID: p.ID, Name: in.Name, Digest: digest,
		CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, ExpiresAt: limitExpiry(tx, p.ID, in.ExpiresAt), Scopes: sortScopes(in.Scopes), Host: hostOf(tx), Pending: needsAcceptance(tx, p), OrgID: org,
	}
	if f := Add(tx, &c); f != nil {
		return CreateOutput{}, f
	}
	return CreateOutput{Key: c.withStatus(tx, tx.Time())}, nil
})

// sortScopes returns the scopes sorted and without duplicates, as they are stored.
func sortScopes(scopes []keyscope.Scope) []keyscope.Scope {
	return slices.Compact(slices.Sorted(slices.Values(scopes)))
}

// limitExpiry returns the expiry of a key that a principal creates for itself with another
// key. It is limited to the expiry of the other key; otherwise a temporary key could be extended
// without end.
func limitExpiry(tx *op.Tx, owner urn.ID, requested state.Time) state.Time {
	used, ok := FindAny(tx, tx.Caller.Credential)
	if !ok || used.PrincipalID != owner || used.ExpiresAt == 0 || !feature.KeyExpiryLimit.Enabled(tx) {
		return requested
	}

	if requested != 0 && requested < used.ExpiresAt {
		return requested
	}

	return used.ExpiresAt
}

// checkExpiry returns an error if the secret of a key is requested with a key that expires
// earlier.
func checkExpiry(tx *op.Tx, c *Credential) error {
	if limitExpiry(tx, c.PrincipalID, c.ExpiresAt) == c.ExpiresAt {
		return nil
	}
	return &op.AccessDenied{
		Fault:  fault.New(fault.PermissionDenied, "the key that you use expires before this one; use another key, or log in"),
		Action: "update", Target: op.Credential(c.ID), Decision: op.Decision{Visible: true},
	}
}

// checkScopes returns an error if the scopes exceed the scopes of the caller's own key, or if that key cannot pass them on.
func checkScopes(tx *op.Tx, action string, target op.Target, scopes []keyscope.Scope) error {
	if tx.Caller.Covers(scopes) {
		return RefuseLeased(tx, action, target)
	}
	return &op.AccessDenied{Fault: ExceedsScopes(&tx.Caller, fault.InsufficientScope, scopes), Action: action, Target: target, Decision: op.Decision{Visible: true}}
}

// ExceedsScopes returns the fault for permission scopes that the caller's key does not cover. It names the first one that the key lacks.
func ExceedsScopes(c *op.Caller, code fault.Code, scopes []keyscope.Scope) *fault.Fault {
	for _, scope := range scopes {
		if !c.Covers([]keyscope.Scope{scope}) {
			return fault.New(code, "the key that you use lacks the permission scope %s; omit it, or use another key", scope).With("scope", string(scope))
		}
	}
	return fault.New(code, "a key with permission scopes cannot issue one without any; request some of its scopes, or use another key")
}

// NewSecret returns a random secret and its digest in hex.
func NewSecret(env op.Env) (secret, digest string) {
	secret = base64.RawURLEncoding.EncodeToString(env.Random(secretSize))
	sum := urn.Token{Secret: secret}.Digest()
	return secret, hex.EncodeToString(sum[:])
}

// assemble adds the token to the response.
func assemble(out *CreateOutput, secret string) {
	out.Token = urn.Token{KeyID: out.Key.ID, Secret: secret}.Reveal()
}

func parseDigest(text string) ([32]byte, *fault.Fault) {
	digest, err := hex.DecodeString(text)
	if err != nil || len(digest) != 32 {
		return [32]byte{}, fault.New(fault.ValidationFailed, "the digest of the key's secret is missing or invalid")
	}
	return [32]byte(digest), nil
}

// Add stores a new key and records its creation.
func Add(tx *op.Tx, c *Credential) *fault.Fault {
	if f := c.addLive(tx); f != nil {
		return f
	}
	credentials.Insert(tx.Tx, c)
	c.record(tx, op.Record{Action: "create", After: c})
	return nil
}

var exampleToken = "weir_01890a5d0c1e7000a000000000000002_" + strings.Repeat("x", 43)

var example = Credential{ID: "pat_01890a5d0c1e7000a000000000000002", PrincipalID: "alice", Name: "laptop", CreatedAt: sample.Time, CreatedBy: "root"}
