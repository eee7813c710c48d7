package apikey

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// nothing is the scope of a key without permission scopes. It does not match any operation.
const nothing keyscope.Scope = "nothing.nothing"

// maxHours is the maximum lifetime of a key that a user creates.
const maxHours = 365 * 24

// IssueInput describes a key for a program of the caller.
type IssueInput struct {
	Name   string           `json:"name" op:"required,min=1,max=120" doc:"display name of the key"`
	Scopes []keyscope.Scope `json:"scopes" op:"required,max=32" doc:"permission scopes of the key in the form NOUN.VERB, such as object.read or object.*; an empty list allows nothing; the key never allows more than you may do"`
	Hours  int64            `json:"ttl_hours,omitempty" op:"min=1,max=8760" doc:"lifetime in hours; a year if absent; a key that you create with another key expires with that key at the latest"`
	Owner  urn.ID           `json:"owner,omitempty" op:"id=principal" doc:"owner of the key, if you have the permission apikey.manage or it is a service account of your organization; you if absent"`
	OrgID  urn.ID           `json:"org_id,omitempty" op:"id=org,schema=2,since=7" doc:"restrict the key to this organization, of which its owner must be a member; if absent, the key gets the organization of the key that you use"`
	// Digest is the SHA-256 hash of the secret in hex, computed by the node that received
	// the request.
	Digest string `json:"digest,omitempty" op:"prepared" doc:"digest of the secret"`
}

// Issued is the representation of a key for its owner, with the token if it was just
// created.
type Issued struct {
	ID        urn.ID           `json:"id" doc:"ID of the key"`
	Owner     urn.ID           `json:"owner" doc:"owner of the key"`
	Name      string           `json:"name" doc:"display name of the key"`
	Token     *string          `json:"key" doc:"the bearer token; returned only when the key is created"`
	Prefix    string           `json:"key_prefix" doc:"first characters of the token, to identify a leaked one"`
	Scopes    []keyscope.Scope `json:"scopes" doc:"permission scopes of the key"`
	Status    string           `json:"status" doc:"active, pending (until its owner accepts it), expired, revoked, or suspended (while its owner is not active)"`
	CreatedAt state.Time       `json:"created_at" doc:"time at which it was created"`
	ExpiresAt *state.Time      `json:"expires_at" doc:"time at which it expires; null if it does not"`
	OrgID     urn.ID           `json:"org_id,omitempty" doc:"the organization that the key is restricted to"`
	OfferedBy urn.ID           `json:"offered_by,omitempty" doc:"the principal that created the key and knows its token, while the key waits for its owner's acceptance"`
}

// TableColumns implements op.Listed.
func (Issued) TableColumns() []string {
	return []string{"id", "name", "status", "scopes", "org_id?", "expires_at", "created_at"}
}

// issued returns the representation of a key for its owner.
func (c *Credential) issued(v state.View, t state.Time) Issued {
	out := Issued{
		ID: c.ID, Owner: c.PrincipalID, Name: c.Name, Prefix: strings.TrimSuffix(urn.Token{KeyID: c.ID}.Reveal(), "_"),
		Scopes: []keyscope.Scope{}, Status: c.withStatus(v, t).Status, CreatedAt: c.CreatedAt, OrgID: c.OrgID,
	}
	switch {
	case len(c.Scopes) == 0:
		out.Scopes = []keyscope.Scope{"*.*"}
	case c.Scopes[0] != nothing:
		out.Scopes = c.Scopes
	}
	out.ExpiresAt = optional.Of(c.ExpiresAt)
	if c.Pending {
		out.OfferedBy = c.CreatedBy
	}
	return out
}

// Issue creates a key for a program of the caller.
var Issue = op.NewCommand(Ops, op.Spec[IssueInput, Issued]{
	Name:    "issue",
	Schema:  2,
	Since:   feature.Accounts,
	Summary: "Create an API key for one of your programs. The token is shown only once.",
	Doc: "If you use a session, it must have started within the last 30 minutes. With the permission apikey.manage you can create a " +
		"key for another principal; it becomes active when its owner accepts it.",
	Route:   "POST /v1/auth/api-keys",
	Status:  201,
	Access:  op.Anyone("create"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.PrincipalInactive, fault.InsufficientScope, fault.StepUpRequired, fault.LimitExceeded, fault.PreconditionFailed},
	Example: IssueInput{Name: "backup", Scopes: []keyscope.Scope{"object.read"}, Hours: 24},
	Result:  exampleIssued,
	Undo:    op.Reversible("key.revoke"),
	Prepare: func(env op.Env, in *IssueInput) (secret string, err error) {
		secret, in.Digest = NewSecret(env)
		return secret, nil
	},
	Assemble: func(out *Issued, secret string) {
		token := urn.Token{KeyID: out.ID, Secret: secret}.Reveal()
		out.Token = &token
	},
}, func(tx *op.Tx, in IssueInput) (Issued, error) {
	owner := cmp.Or(in.Owner, tx.Caller.ID)
	if owner != tx.Caller.ID && !identity.Manages(tx, "create", owner) {
		if err := tx.RequirePermission("create", op.Principal(in.Owner), op.ManageKeys, op.Administer); err != nil {
			return Issued{}, err
		}
	}
	if err := session.StepUp(tx); err != nil {
		return Issued{}, err
	}
	p, ok := identity.Find(tx, owner)
	switch {
	case !ok:
		return Issued{}, op.NotFound()
	case p.CheckOrdinary() != nil:
		return Issued{}, p.CheckOrdinary()
	case !p.IsActive(tx):
		return Issued{}, fault.New(fault.PrincipalInactive, "the principal is not active; resume it before you create a key")
	}
	if err := p.CheckDelegation(tx, "create"); err != nil {
		return Issued{}, err
	}
	switch {
	case len(in.Scopes) == 0:
		in.Scopes = []keyscope.Scope{nothing}
	default:
		if err := checkScopes(tx, "create", op.Principal(owner), in.Scopes); err != nil {
			return Issued{}, err
		}
	}
	org, err := orgOf(tx, owner, in.OrgID)
	if err != nil {
		return Issued{}, err
	}
	digest, f := parseDigest(in.Digest)
	if f != nil {
		return Issued{}, f
	}
	in.Hours = cmp.Or(in.Hours, maxHours)
	c := Credential{
		ID: tx.NewID(urn.PrefixKey), PrincipalID: owner, Name: in.Name, Digest: digest, CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID,
		ExpiresAt: limitExpiry(tx, owner, tx.Time()+state.Time(in.Hours)*state.Hour), Scopes: sortScopes(in.Scopes), Host: hostOf(tx), Pending: needsAcceptance(tx, p), OrgID: org,
	}
	if f := Add(tx, &c); f != nil {
		return Issued{}, f
	}
	return c.issued(tx, tx.Time()), nil
})

// MineInput selects a page of keys.
type MineInput struct {
	Include string `json:"include,omitempty" op:"query,enum=archived,schema=2" doc:"archived: also list keys that were removed from the list"`
	op.Paging
}

// Mine lists the keys of the caller without their secrets.
var Mine = op.NewQuery(Ops, op.Spec[MineInput, op.Page[Issued]]{
	Name:    "mine",
	Schema:  2,
	Summary: "List your API keys without their secrets.",
	Route:   "GET /v1/auth/api-keys",
	Access:  op.Anyone("list"),
	Result:  op.NewPage([]Issued{exampleIssued}, ""),
	Cursor:  []string{urn.PrefixKey},
}, func(v *op.View, in MineInput) (op.Page[Issued], error) {
	show := func(c *Credential) (Issued, bool) {
		return c.issued(v, v.At), (c.ArchivedAt == 0 || in.Include != "") && v.InOrg(op.Credential(c.ID))
	}
	return op.PageOf(keysOf(v, v.Caller.ID, urn.ID(in.Cursor)), in.Paging, show), nil
})

var exampleIssued = Issued{
	ID: example.ID, Owner: example.PrincipalID, Name: "backup", Prefix: "weir_01890a5d0c1e7000a000000000000002",
	Scopes: []keyscope.Scope{"object.read"}, Status: StatusActive, CreatedAt: example.CreatedAt,
}
