package invitation

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxIdentifier is the maximum length of an identifier in bytes.
	maxIdentifier = 320
	// secretSize is the number of random bytes in a token.
	secretSize = 32
)

// CreateInput is the input of Create.
type CreateInput struct {
	ID         urn.ID       `json:"id" op:"path,id=org" doc:"ID of the organization"`
	Identifier string       `json:"identifier,omitempty" op:"required,personal,min=1" doc:"the invitee: an e-mail address or another identifier of your users, 1 to 320 bytes; stored unchanged"`
	Role       tenancy.Role `json:"role" op:"required" doc:"owner, admin, editor, member, viewer or guest; not higher than your own role"`
	ExpiresAt  state.Time   `json:"expires_at" op:"required,default=7d" doc:"when the invitation expires"`
	PreTuples  []PreTuple   `json:"pre_tuples,omitempty" op:"max=100" doc:"relation tuples that the invitee gets with the membership and loses with it; you must be able to create each of them"`
	Send       bool         `json:"send,omitempty" op:"schema=2,since=11" doc:"mail the invitation to the identifier, with a link to the console; requires a host, or an organization with may_send"`
	// Named is the stored form of the identifier, and Digest the digest of the token.
	Named  op.Identifier `json:"named,omitzero" op:"prepared" doc:"the identifier, sealed, and its digests"`
	Digest op.Digest     `json:"digest,omitzero" op:"prepared" doc:"digest of the token"`
	// Token is set only with Send. Without it, the log entry has the schema that earlier releases know.
	Token *op.Sealed `json:"sealed_token,omitempty" op:"prepared,schema=2,since=11" doc:"the token, sealed"`
}

// CreateOutput contains the token, which is returned only once.
type CreateOutput struct {
	Invitation
	Token string `json:"token,omitempty" doc:"token to accept or decline the invitation without an account; it is not stored and cannot be shown again"`
}

// Create stores an invitation. The application delivers it, unless it asks for an e-mail.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, CreateOutput]{
	Name:    "create",
	Schema:  2,
	Summary: "Invite a user to an organization; the token of the invitation is shown once.",
	Doc:     "Set send, or deliver the token to the invitee, who can use it to accept the invitation without an account. An organization mails at most 500 invitations a day. There is one pending invitation per identifier: a new one revokes the previous one. The invitation also ends when it expires, when the organization is revoked, and when its sender can no longer invite.",
	Route:   "POST /v1/orgs/{id}/invitations",
	Status:  201,
	Access:  op.May(actionCreate, op.Admin, func(in CreateInput) op.Target { return op.Scope(in.ID) }),
	Faults: []fault.Code{
		fault.NotFound, fault.PermissionDenied, fault.RoleHierarchy, fault.OrgNotActive, fault.ScopeFrozen, fault.PastExpiration,
		fault.InvalidRole, fault.InvalidFormat, fault.InvalidID, fault.ManagedTuple, fault.ValidationFailed, fault.RateLimited,
	},
	Example:   CreateInput{ID: sample.Org, Identifier: exampleText, Role: tenancy.Member, ExpiresAt: exampleLate, PreTuples: []PreTuple{exampleGrant}},
	Result:    CreateOutput{exampleIn(StatusPending), exampleToken},
	Undo:      op.Reversible("invitation.revoke"),
	Normalize: func(in *CreateInput) *fault.Fault { return in.checkIdentifier() },
	Validate:  func(in *CreateInput) *fault.Fault { return in.validate() },
	Prepare: func(env op.Env, in *CreateInput) (secret string, err error) {
		secret = base64.RawURLEncoding.EncodeToString(env.Random(secretSize))
		in.Digest = sha256.Sum256([]byte(secret))
		in.Named, err = in.named(env)
		in.Identifier = ""
		if in.Send && err == nil {
			in.Token = new(op.Sealed)
			*in.Token, err = env.Seal(secret)
		}
		return secret, err
	},
	Assemble: func(out *CreateOutput, secret string) { out.Token = secret },
}, func(tx *op.Tx, in CreateInput) (CreateOutput, error) {
	org, ok := tenancy.Find(tx, in.ID)
	if !ok || org.Kind != tenancy.KindOrg {
		return CreateOutput{}, op.NotFound()
	}

	if f := org.CheckOpen(tx); f != nil {
		return CreateOutput{}, f
	}

	if in.ExpiresAt <= tx.Time() {
		detail := "must be in the future"
		return CreateOutput{}, fault.New(fault.PastExpiration, "expires_at %s", detail).
			At(fault.Item{Pointer: "/expires_at", Code: string(fault.PastExpiration), Detail: detail})
	}

	member, f := inviter(tx, org, in.Role)
	if f != nil {
		return CreateOutput{}, f
	}

	grants, err := in.parseGrants(tx)
	if err != nil {
		return CreateOutput{}, err
	}

	waiting := Pending(tx, org.ID, in.Named)
	r := &Row{
		ID: tx.NewID(urn.PrefixInvitation), OrgID: org.ID, Identifier: in.Named, Role: in.Role, Status: StatusPending, Grants: grants,
		InvitedBy: tx.Caller.ID, Member: member, CreatedAt: tx.Time(), ExpiresAt: in.ExpiresAt, Digest: in.Digest,
		Listed: feature.Offers.Enabled(tx),
	}
	if in.Token != nil {
		if err := r.send(tx, org, *in.Token); err != nil {
			return CreateOutput{}, err
		}
	}

	r.put(tx, actionCreate, nil)
	for _, old := range waiting {
		if !old.storeEnd(tx, org) {
			old.finish(tx, actionRevoke, revokedByCaller(tx))
		}
	}

	return CreateOutput{Invitation: r.shown(tx, org, tx.Time())}, nil
})

func (in *CreateInput) checkIdentifier() *fault.Fault {
	if in.Send && identifier.CheckAddress(in.Identifier) != nil {
		return fault.InvalidAs("/identifier", string(fault.InvalidFormat), "is not an e-mail address; correct it, or omit send")
	}
	return identifier.CheckVisible("identifier", in.Identifier)
}

func (in *CreateInput) validate() *fault.Fault {
	if len(in.Identifier) > maxIdentifier {
		return tooLong("identifier")
	}
	for i, p := range in.PreTuples {
		if _, f := tuple.ParseObject(p.Relation, p.ObjectType, p.ObjectID); f != nil {
			_ = op.AtItem(f, "pre_tuples", i) // changes f
			return f
		}
	}
	return nil
}

func tooLong(field string) *fault.Fault {
	return fault.InvalidAs("/"+field, string(fault.ValidationFailed), "must have at most 320 bytes")
}

// inviter returns the caller's membership that permits the invitation, or the membership of one of its groups.
// It is empty for a host that acts as itself.
func inviter(tx *op.Tx, org *tenancy.Header, role tenancy.Role) (member urn.ID, f *fault.Fault) {
	m, ok := senderMembership(tx, org, tx.Caller.ID, role, tx.Time())
	switch {
	case ok && m.Status == tenancy.StatusActive && canInvite(m.Role, role):
		return m.ID, nil
	case tx.Caller.Holds(op.ActAsHost):
		return "", nil
	case !ok:
		return "", fault.New(fault.PermissionDenied, "only members of the organization can invite to it")
	}
	return "", fault.New(fault.RoleHierarchy, "you cannot invite to a role higher than your own").With("role", string(m.Role))
}

// parseGrants parses the relationships of the invitation and checks that the caller can create
// them.
func (in *CreateInput) parseGrants(tx *op.Tx) ([]Grant, error) {
	grants := make([]Grant, 0, len(in.PreTuples))
	for i, p := range in.PreTuples {
		k, f := tuple.ParseObject(p.Relation, p.ObjectType, p.ObjectID)
		if f != nil {
			return nil, op.AtItem(f, "pre_tuples", i)
		}
		if err := tuple.Grantable(tx, k); err != nil {
			return nil, op.AtItem(err, "pre_tuples", i)
		}
		grants = append(grants, Grant{k.Relation, k.Object})
	}
	return grants, nil
}

// Pending returns the invitations of an organization to an identifier that are stored as
// pending.
func Pending(v state.View, org urn.ID, id op.Identifier) []*Row {
	return slices.Collect(byPending.Under(v, org, string(id.Exact[:])))
}
