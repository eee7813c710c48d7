// Package apikey manages the API keys with which principals authenticate: opaque bearer
// tokens, of which only a digest is stored.
package apikey

import (
	"cmp"
	"crypto/subtle"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on keys.
var Ops = &op.Set{Noun: "key", Group: "Identity", Short: "Create and revoke API keys", InOrgs: true, Credentials: true, Doc: "An API key " +
	"authenticates a principal. Its token is shown only once, and a revoked key is rejected immediately on every node."}

// Credential is an API key of a principal.
type Credential struct {
	ID          urn.ID     `cbor:"1,keyasint" json:"id" doc:"ID of the key"`
	PrincipalID urn.ID     `cbor:"2,keyasint" json:"principal_id" doc:"the principal that the key belongs to"`
	Name        string     `cbor:"3,keyasint" json:"name" doc:"display name of the key"`
	Digest      [32]byte   `cbor:"4,keyasint" json:"-"`
	CreatedAt   state.Time `cbor:"5,keyasint" json:"created_at" doc:"time at which it was created"`
	CreatedBy   urn.ID     `cbor:"6,keyasint" json:"created_by" doc:"the principal that created it"`
	ExpiresAt   state.Time `cbor:"7,keyasint,omitempty" json:"expires_at,omitzero" doc:"time at which it expires"`
	RevokedAt   state.Time `cbor:"8,keyasint,omitempty" json:"revoked_at,omitzero" doc:"time at which it was revoked"`
	RevokedBy   urn.ID     `cbor:"9,keyasint,omitempty" json:"revoked_by,omitempty" doc:"the principal that revoked it"`
	// Scopes are sorted. Without scopes, the key allows everything that the principal may
	// do.
	Scopes []keyscope.Scope `cbor:"10,keyasint,omitempty" json:"scopes,omitempty" doc:"permission scopes that restrict the key; if absent, it allows everything that the principal may do"`
	// Rotation is the number of previous secrets.
	Rotation  uint64     `cbor:"11,keyasint,omitempty" json:"rotation,omitempty" doc:"number of times the secret was replaced"`
	RotatedAt state.Time `cbor:"12,keyasint,omitempty" json:"rotated_at,omitzero" doc:"time at which the secret was last replaced"`
	// Former is the digest of the previous secret, while it is still valid.
	Former      []byte     `cbor:"13,keyasint,omitempty" json:"-"`
	FormerUntil state.Time `cbor:"14,keyasint,omitempty" json:"former_until,omitzero" doc:"time until which the previous secret is valid"`
	// Host is the host that received the current secret on behalf of the principal.
	Host urn.ID `cbor:"15,keyasint,omitempty" json:"host,omitempty" doc:"the host that received the secret on behalf of its user; the key is valid only while this host may act for users"`
	// ArchivedAt is the time at which the key was removed from its owner's list.
	ArchivedAt state.Time `cbor:"16,keyasint,omitempty" json:"archived_at,omitzero" doc:"time at which the key was removed from the list"`
	// Pending keys were created by a principal without access to the owner's data.
	Pending bool `cbor:"17,keyasint,omitempty" json:"pending,omitempty" doc:"whether the owner still has to accept this key, which another principal created"`
	// OrgID restricts the key to one organization.
	OrgID urn.ID `cbor:"18,keyasint,omitempty" json:"org_id,omitempty" doc:"the organization that the key is restricted to"`
	// UserID and CreatorScopes are set only for the key of an agent.
	UserID        urn.ID           `cbor:"19,keyasint,omitempty" json:"user_id,omitempty" doc:"for the key of an agent, the agent's user"`
	CreatorScopes []keyscope.Scope `cbor:"20,keyasint,omitempty" json:"creator_scopes,omitempty" doc:"for the key of an agent, the permission scopes of the key that created it"`
	// Client is the fingerprint of the OAuth client of an agent, from feature level 12.
	Client string `cbor:"21,keyasint,omitempty" json:"-"`
	// Indexed is set for the key of an agent from feature.AgentPolicies on. Earlier ones are not in agentsByOrg.
	Indexed bool `cbor:"22,keyasint,omitempty" json:"-"`
}

// The statuses of a key.
const (
	StatusActive    = "active"
	StatusPending   = "pending"
	StatusExpired   = "expired"
	StatusRevoked   = "revoked"
	StatusSuspended = "suspended"
)

// Key is the representation of a key in responses.
type Key struct {
	Credential
	Status string `json:"status" doc:"active, pending (until its owner accepts it), expired, revoked, or suspended (while its principal, or the host that received it, is suspended)"`
}

// TableColumns implements op.Listed.
func (Key) TableColumns() []string {
	return []string{"id", "name", "status", "principal_id", "scopes?", "org_id?", "expires_at", "created_at"}
}

// withStatus returns the key with its status at a time.
func (c *Credential) withStatus(v state.View, t state.Time) Key {
	return Key{*c, c.Status(v, t)}
}

// Status returns the status of the key at a time.
func (c *Credential) Status(v state.View, t state.Time) string {
	switch {
	case c.RevokedAt != 0:
		return StatusRevoked
	case !c.live(t):
		return StatusExpired
	case !identity.IsActive(v, c.PrincipalID) || !c.hostAllowed(v, t):
		return StatusSuspended
	case c.Pending:
		return StatusPending
	}
	return StatusActive
}

var byPrincipal = state.IndexOn(key.CredentialPrincipal, func(c *Credential) []any { return []any{string(c.PrincipalID), c.ID} })

var credentials = state.NewTable(state.Spec[Credential]{
	Space:      key.Credential,
	Key:        func(c *Credential) key.Key { return state.Key(key.Credential, c.ID) },
	References: func(c *Credential, to func(key.Key)) { to(state.Key(key.Principal, string(c.PrincipalID))) },
	Indexes:    []*state.Index[Credential]{byPrincipal, agentsByUser, agentsByExpiry, agentsByOrg},
})

// Find returns a key by its id.
func Find(v state.View, id urn.ID) (*Credential, bool) {
	if _, ok := id.Bytes(); !ok {
		return nil, false
	}
	return credentials.Get(v, state.Key(key.Credential, id))
}

// live reports whether the key is neither revoked nor expired at t.
func (c *Credential) live(t state.Time) bool {
	return c.RevokedAt == 0 && (c.ExpiresAt == 0 || t < c.ExpiresAt)
}

// hostAllowed reports whether the host that knows the secret may still act for users at t.
// Without this check, a host could keep access with a key that it created for a user.
func (c *Credential) hostAllowed(v state.View, t state.Time) bool {
	if c.Host == "" {
		return true
	}
	host, ok := identity.Find(v, c.Host)
	return ok && host.Lifecycle == identity.Active && host.Holds(v, t, op.ActAsHost)
}

// hostOf returns the host that receives the secret of a key in this request, if any:
// directly, or through a key that a host received before. It is not stored below feature
// level 4.
func hostOf(tx *op.Tx) urn.ID {
	if !feature.KeyHosts.Enabled(tx) {
		return ""
	}
	if c, ok := FindAny(tx, tx.Caller.Credential); ok && tx.Caller.Host == "" {
		return c.Host
	}
	return tx.Caller.Host
}

// accepts reports whether the secret of a rotation is valid at t.
func (c *Credential) accepts(rotation uint64, t state.Time) bool {
	return c.live(t) && !c.Pending && (rotation == c.Rotation || rotation+1 == c.Rotation && t < c.FormerUntil)
}

// IsLive reports whether a key or a session is valid at t.
func IsLive(v state.View, id urn.ID, t state.Time) bool {
	if urn.IsValid(id, urn.PrefixSession) {
		return session.IsLive(v, id, t)
	}
	c, ok := FindAny(v, id)
	return ok && c.accepts(c.Rotation, t)
}

// unauthenticated returns the fault for unknown, wrong, expired and revoked keys and for
// inactive principals. It is always the same, so it does not reveal which keys exist.
func unauthenticated() *fault.Fault {
	return fault.New(fault.APIKeyInvalid, "the API key is missing, invalid, expired or revoked; send a valid one in the header "+
		"Authorization: Bearer weir_...")
}

// Claim identifies the origin of a request: a principal, its key or session, and the secret
// that was used.
type Claim struct {
	Principal, Credential urn.ID
	Rotation              uint64
	// Host is the owner of the key if it acts for another principal.
	Host urn.ID
	// Ongoing is set for a transfer that has begun, and for a link to a file. It lasts as long as the session.
	Ongoing bool
}

// VerifyToken compares the token of a key or a session with the stored digests, and returns
// the claim that it proves.
func VerifyToken(v state.View, token urn.Token, t state.Time) (Claim, *fault.Fault) {
	if urn.IsValid(token.KeyID, urn.PrefixSession) {
		s, rotation, f := session.VerifyToken(v, token, t)
		if f != nil {
			return Claim{}, f
		}
		return Claim{Principal: s.PrincipalID, Credential: s.ID, Rotation: rotation}, nil
	}
	c, ok := peekAny(v, token.KeyID)
	if !ok {
		return Claim{}, unauthenticated()
	}
	claim := Claim{Principal: c.PrincipalID, Credential: c.ID, Rotation: c.Rotation}
	digest := token.Digest()
	isNow := subtle.ConstantTimeCompare(digest[:], c.Digest[:])
	isFormer := subtle.ConstantTimeCompare(digest[:], c.Former)
	if isNow != 1 {
		claim.Rotation--
	}
	if isNow|isFormer != 1 || !c.accepts(claim.Rotation, t) {
		return Claim{}, unauthenticated()
	}
	return claim, nil
}

// ActFor is the audit action of acting on behalf of another principal.
const ActFor = "act_for"

// Authenticate verifies a claim in a view at a time: the key or session and its secret must
// still be valid, and the principal must be active. The secret itself is not compared
// again. Only a host can act for a user, who must be active. If the caller is known but is
// not a host, the caller is returned with the fault.
func Authenticate(v state.View, claim Claim, t state.Time) (op.Caller, *fault.Fault) {
	if claim.Principal == op.System && claim.Credential == "" {
		return op.Caller{ID: op.System, Kind: string(op.System)}, nil
	}
	if strings.HasPrefix(string(claim.Credential), urn.PrefixPlugin) {
		return asPlugin(v, claim)
	}
	owner := cmp.Or(claim.Host, claim.Principal)
	scopes, org, f := claim.checkCredential(v, owner, t)
	if f != nil {
		return op.Caller{}, f
	}
	p, ok := identity.Peek(v, owner)
	if !ok || !p.IsActive(v) {
		return op.Caller{}, unauthenticated()
	}
	if p.IsAgent() {
		return asAgent(v, p, claim, t)
	}
	caller := op.Caller{ID: p.ID, Kind: p.Kind, Credential: claim.Credential, Rotation: claim.Rotation, Scopes: scopes, Permissions: p.PermissionsAt(v, t), Temporary: p.TemporaryPermissions(v, t)}
	if claim.Host != "" {
		caller, f = actFor(v, caller, claim.Principal, t)
	}
	return restrict(caller, org), f
}

// checkCredential checks that the key or session of the claim is still valid, and returns
// its scopes and its organization.
func (claim *Claim) checkCredential(v state.View, owner urn.ID, t state.Time) (scopes []keyscope.Scope, org urn.ID, f *fault.Fault) {
	if urn.IsValid(claim.Credential, urn.PrefixSession) {
		if claim.Ongoing {
			scopes, f = session.Continue(v, claim.Credential, t)
		} else {
			scopes, f = session.Authenticate(v, claim.Credential, owner, claim.Rotation, t)
		}
		return scopes, "", f
	}
	c, ok := peekAny(v, claim.Credential)
	if !ok || !c.accepts(claim.Rotation, t) || c.PrincipalID != owner || !c.hostAllowed(v, t) {
		return nil, "", unauthenticated()
	}
	return c.Scopes, c.OrgID, nil
}

// actFor returns the caller for a request that a host makes on behalf of a user. The caller
// has the permissions of the user, restricted by the scopes of the host's key.
func actFor(v state.View, host op.Caller, user urn.ID, t state.Time) (op.Caller, *fault.Fault) {
	if !host.Holds(op.ActAsHost) {
		return host, actForFault(fault.PermissionDenied, "acting for a user requires the permission "+string(op.ActAsHost)+"; omit the header X-Act-As")
	}
	p, ok := identity.Find(v, user)
	switch {
	case !ok:
		return op.Caller{}, actForFault(fault.NotFound, "the user does not exist; create it first")
	case p.Kind != identity.KindUser:
		return op.Caller{}, actForFault(fault.InvalidIDType, "the principal is not a user; a host can act only for principals of kind user")
	case p.Lifecycle != identity.Active:
		return op.Caller{}, actForFault(fault.PrincipalInactive, "the user is not active, so a host cannot act for it")
	}
	caller := op.Caller{
		ID: p.ID, Kind: p.Kind, Permissions: p.PermissionsAt(v, t), Temporary: p.TemporaryPermissions(v, t),
		Host: host.ID, Credential: host.Credential, Rotation: host.Rotation, Scopes: host.Scopes,
	}
	if !host.HoldsPermanently(op.ActAsHost) && feature.LastingGrants.Enabled(v) {
		caller.Temporary = caller.Permissions // a temporary host loses them too
	}
	return caller, nil
}

// actForFault returns the fault for a request that cannot be made on behalf of the named
// user.
func actForFault(code fault.Code, why string) *fault.Fault {
	return fault.New(code, "%s", why).At(fault.Item{Header: "X-Act-As", Code: string(code), Detail: why})
}
