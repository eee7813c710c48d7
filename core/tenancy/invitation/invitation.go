// Package invitation implements invitations to organizations. An invitation is sent to an
// identifier, such as an e-mail address. It is accepted by the user who has the identifier, or
// creates one.
package invitation

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on invitations.
var Ops = &op.Set{Noun: "invitation", Group: "Identity", Short: "Invite users into an organization", InOrgs: true, Doc: "Invitations let users " +
	"join an organization, with a role and further relation tuples."}

// Entity is the entity name of invitations in the audit trail.
const Entity = "invitation"

// Statuses of an invitation. All except pending are final.
const (
	StatusPending  = "pending"
	StatusAccepted = "accepted"
	StatusDeclined = "declined"
	StatusRevoked  = "revoked"
	StatusExpired  = "expired"
)

// Actions in the audit trail.
const (
	actionCreate  = "invitation_create"
	actionAccept  = "invitation_accept"
	actionDecline = "invitation_decline"
	actionRevoke  = "invitation_revoke"
	actionExpire  = "invitation_expire"
)

// Row is a stored invitation. Only the status and the fields that describe its end change, and
// only once.
type Row struct {
	ID         urn.ID        `cbor:"1,keyasint" json:"id"`
	OrgID      urn.ID        `cbor:"2,keyasint" json:"org_id"`
	Identifier op.Identifier `cbor:"3,keyasint" json:"identifier"`
	Role       tenancy.Role  `cbor:"4,keyasint" json:"role"`
	Status     string        `cbor:"5,keyasint" json:"status"`
	Grants     []Grant       `cbor:"6,keyasint,omitempty" json:"grants,omitempty"`
	InvitedBy  urn.ID        `cbor:"7,keyasint" json:"invited_by"`
	// Member is the membership that permitted the sender to invite; empty for a host that acted
	// as itself.
	Member     urn.ID     `cbor:"8,keyasint,omitempty" json:"member,omitempty"`
	UserID     urn.ID     `cbor:"9,keyasint,omitempty" json:"invited_user_id,omitempty"`
	CreatedAt  state.Time `cbor:"10,keyasint" json:"created_at"`
	ExpiresAt  state.Time `cbor:"11,keyasint" json:"expires_at"`
	TerminalAt state.Time `cbor:"12,keyasint,omitempty" json:"terminal_at,omitzero"`
	TerminalBy urn.ID     `cbor:"13,keyasint,omitempty" json:"terminal_by,omitempty"`
	// Digest is the SHA-256 of the token.
	Digest  op.Digest `cbor:"14,keyasint" json:"-"`
	Version uint64    `cbor:"15,keyasint" json:"version"`
	// Listed adds the invitation to the index for offer.list. Earlier feature levels do not set it.
	Listed bool `cbor:"16,keyasint,omitempty" json:"-"`
	// TerminalByActor is the agent that acted for TerminalBy, if any.
	TerminalByActor urn.ID `cbor:"20,keyasint,omitempty" json:"terminal_by_actor,omitempty"`
}

// Grant is a relationship that the invitee gets with the membership.
type Grant struct {
	Relation string `cbor:"1,keyasint" json:"relation"`
	Object   urn.ID `cbor:"2,keyasint" json:"object_id"`
}

func (g *Grant) to(subject urn.ID) tuple.Key {
	return tuple.Key{Subject: subject, Relation: g.Relation, Object: g.Object}
}

var byOrg = state.IndexOn(key.InvitationOrg, func(r *Row) []any { return []any{r.OrgID, r.ID} })

var (
	byPending = state.IndexOn(key.InvitationPending, func(r *Row) []any {
		return state.If(r.waits(), r.OrgID, string(r.Identifier.Exact[:]), r.ID)
	})
	byInviter = state.IndexOn(key.InvitationInviter, func(r *Row) []any {
		return state.If(r.Status == StatusPending, string(r.InvitedBy), r.OrgID, r.ID)
	})
	byExpiry = state.IndexOn(key.InvitationExpiry, func(r *Row) []any { return state.If(r.Status == StatusPending, r.ExpiresAt, r.ID) })
)

var rows = state.NewTable(state.Spec[Row]{
	Space: key.Invitation,
	Parts: func(r *Row) []any { return []any{r.ID} },
	References: func(r *Row, to func(key.Key)) {
		to(state.Key(key.Scope, r.OrgID))
		to(state.Key(key.Principal, string(r.InvitedBy)))
		if r.UserID != "" {
			to(state.Key(key.Principal, string(r.UserID)))
		}
	},
	Indexes: []*state.Index[Row]{byOrg, byPending, byInviter, byExpiry, byInvitee},
})

// find returns an invitation and its organization.
func find(v state.View, id urn.ID) (*Row, *tenancy.Header, bool) {
	if _, ok := id.Bytes(); !ok {
		return nil, nil, false
	}
	r, ok := rows.Find(v, id)
	if !ok {
		return nil, nil, false
	}
	org, ok := tenancy.Find(v, r.OrgID)
	return r, org, ok
}

// put stores an invitation and adds an audit record.
func (r *Row) put(tx *op.Tx, action string, before *Row) {
	r.Version++
	rows.Put(tx.Tx, r)
	tx.Record(op.Record{Action: action, Entity: Entity, TargetID: r.ID, ScopeID: r.OrgID, Before: optional.Any(before), After: r})
}

// finish stores the end of an invitation.
func (r *Row) finish(tx *op.Tx, action string, e end) {
	before := *r
	r.Status, r.TerminalAt, r.TerminalBy, r.TerminalByActor = e.status, e.at, e.by, e.actor
	if e.status == StatusAccepted {
		r.UserID = e.by
	}
	r.put(tx, action, &before)
}

// PreTuple is a relationship in requests and replies.
type PreTuple struct {
	Relation   string `json:"relation" op:"required" doc:"relation of the invitee to the object: 2 to 32 characters of a-z and _"`
	ObjectType string `json:"object_type" op:"required" doc:"type of the object: obj, org, scp, usr or a type of your own with 2 to 6 letters a-z"`
	ObjectID   urn.ID `json:"object_id" op:"required" doc:"ID or UUID of the object"`
}

// Invitation is the representation of an invitation in replies.
type Invitation struct {
	ID            urn.ID       `json:"id" doc:"ID of the invitation"`
	OrgID         urn.ID       `json:"org_id" doc:"ID of the organization"`
	Identifier    *op.Sealed   `json:"identifier" doc:"identifier that the invitation was sent to; null if it can no longer be decrypted"`
	Role          tenancy.Role `json:"role" doc:"role of the invitee: owner, admin, editor, member, viewer or guest"`
	Status        string       `json:"status" doc:"pending, accepted, declined, revoked or expired"`
	PreTuples     []PreTuple   `json:"pre_tuples" doc:"relation tuples that the invitee gets with the membership"`
	InvitedBy     urn.ID       `json:"invited_by" doc:"who sent it"`
	InvitedUserID *urn.ID      `json:"invited_user_id" doc:"ID of the user who accepted it; null before"`
	CreatedAt     state.Time   `json:"created_at" doc:"when it was sent"`
	ExpiresAt     state.Time   `json:"expires_at" doc:"when it expires"`
	TerminalAt    *state.Time  `json:"terminal_at" doc:"when it ended; null while it is pending"`
	TerminalBy    *urn.ID      `json:"terminal_by" doc:"who accepted, declined or revoked it; null if it expired, or if there was no account"`

	TerminalByActor urn.ID `json:"terminal_by_actor,omitempty" doc:"the agent that acted for terminal_by, if any"`
}

// TableColumns implements op.Listed.
func (Invitation) TableColumns() []string {
	return []string{"id", "identifier!", "role", "status", "expires_at", "invited_by"}
}

// shown returns the representation of an invitation as in effect at a time.
func (r *Row) shown(v state.View, org *tenancy.Header, at state.Time) Invitation {
	text := r.Identifier.Sealed
	s := Invitation{
		ID: r.ID, OrgID: r.OrgID, Identifier: &text, Role: r.Role, Status: r.Status, PreTuples: make([]PreTuple, 0, len(r.Grants)),
		InvitedBy: r.InvitedBy, CreatedAt: r.CreatedAt, ExpiresAt: r.ExpiresAt,
	}
	for _, g := range r.Grants {
		typ, id := g.to("").ShownObject()
		s.PreTuples = append(s.PreTuples, PreTuple{g.Relation, typ, id})
	}
	s.InvitedUserID = optional.Of(r.UserID)
	e := r.ended(v, org, at)
	if e.status == "" {
		return s
	}
	s.Status, s.TerminalAt = e.status, &e.at
	s.TerminalBy, s.TerminalByActor = optional.Of(e.by), e.actor
	return s
}

const (
	exampleID   urn.ID = "inv_01890a5d0c1e7000a000000000000051"
	exampleText        = "alice@example.com"
	exampleLate        = sample.Time + 7*state.Day
	// exampleToken has the format of a token.
	exampleToken = "Zm9yIHRoZSBkb2N1bWVudHMsIGFuZCBubyByZWFsIG9uZQ"
)

var exampleGrant = PreTuple{Relation: "editor", ObjectType: "doc", ObjectID: "01890a5d-0c1e-7000-a000-000000000052"}

// exampleIn returns the example in a status.
func exampleIn(status string) Invitation {
	text := op.Sealed(exampleText)
	i := Invitation{
		ID: exampleID, OrgID: sample.Org, Identifier: &text, Role: tenancy.Member, Status: status, PreTuples: []PreTuple{exampleGrant},
		InvitedBy: sample.User, CreatedAt: sample.Time, ExpiresAt: exampleLate,
	}
	if status != StatusPending {
		at, by := sample.Time+state.Hour, sample.User
		i.TerminalAt, i.TerminalBy = &at, &by
	}
	if status == StatusAccepted {
		user := urn.ID("usr_01890a5d0c1e7000a000000000000053")
		i.InvitedUserID, i.TerminalBy = &user, &user
	}
	return i
}
