package invitation

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// AcceptInput is the input of Accept.
type AcceptInput struct {
	ID    urn.ID  `json:"id" op:"path,id=inv" doc:"ID of the invitation"`
	Text  *string `json:"accepting_identifier,omitempty" op:"personal" doc:"the identifier that the invitation was sent to; required if you have an account. A host must send exactly the same text"`
	Token *string `json:"token,omitempty" op:"secret" doc:"the token of the invitation; required without an account"`
	// Named and Digest are the stored forms of both.
	Named  *op.Identifier `json:"named,omitempty" op:"prepared" doc:"the identifier, sealed, and its digests"`
	Digest *op.Digest     `json:"digest,omitempty" op:"prepared" doc:"digest of the token"`
}

// Accepted is the result of Accept.
type Accepted struct {
	Invitation Invitation     `json:"invitation" doc:"the accepted invitation"`
	Membership org.Membership `json:"membership" doc:"the membership, which is accepted"`
	Tuples     []tuple.Tuple  `json:"materialized_tuples" doc:"the relation tuples for pre_tuples, in the same order; includes those that already existed"`
}

// Accept adds the invitee to the organization, and creates a user if there is none yet.
var Accept = op.NewCommand(Ops, op.Spec[AcceptInput, Accepted]{
	Name:    "accept",
	Summary: "Accept an invitation, with an existing or a new account.",
	Doc: "An existing user must send the identifier that the invitation was sent to. The identifier must be verified, unless a host acts for the user (X-Act-As) and has verified it. " +
		"A host that acts as itself, or a caller with the token and no API key, creates a new user with the identifier. If only the token was presented, another user can still register and verify the identifier.",
	Route:  "POST /v1/invitations/{id}/accept",
	Access: op.Open(actionAccept),
	Faults: []fault.Code{
		fault.NotFound, fault.InvitationNotPending, fault.InvitationExpired, fault.OrgNotActive, fault.ScopeFrozen, fault.PermissionDenied,
		fault.IdentifierBindingRequired, fault.IdentifierMismatch, fault.IdentifierInUse, fault.DuplicateMembership, fault.ValidationFailed, fault.InvalidIDType,
	},
	Example: AcceptInput{ID: exampleID, Text: new(exampleText)},
	Result:  exampleAccepted(),
	Undo:    op.Reversible("membership.admin_remove"),
	Validate: func(in *AcceptInput) *fault.Fault {
		if in.Text != nil && len(*in.Text) > maxIdentifier {
			return tooLong("accepting_identifier")
		}
		return nil
	},
	Prepare: func(env op.Env, in *AcceptInput) (secret string, err error) {
		if in.Text != nil {
			named, err := Named(env, in.ID, *in.Text)
			if err != nil {
				return "", err
			}
			in.Named = &named
		}
		in.Digest = digest(in.Token)
		in.Text, in.Token = nil, nil
		return "", nil
	},
	Screen: func(v *op.View, in AcceptInput) error {
		_, _, _, err := checkAccept(v, &in)
		return err
	},
}, func(tx *op.Tx, in AcceptInput) (Accepted, error) {
	r, o, user, err := checkAccept(tx.View(), &in)
	if err != nil {
		return Accepted{}, err
	}
	isNew := user == ""
	if isNew {
		user = tx.NewID(urn.PrefixUser)
	}
	r.finish(tx, actionAccept, end{status: StatusAccepted, at: tx.Time(), by: user})
	if isNew {
		if f := createUser(tx, user, r.Identifier); f != nil {
			return Accepted{}, f
		}
	}
	m, err := r.admit(tx, o, user)
	if err != nil {
		return Accepted{}, err
	}
	tuples, err := r.createRelationships(tx, user, m.Root)
	if err != nil {
		return Accepted{}, err
	}
	return Accepted{r.shown(tx, o, tx.Time()), org.Shown(tx, m, tx.Time()), tuples}, nil
})

// IsTo reports whether an invitation was sent to exactly this identifier.
func IsTo(v state.View, id urn.ID, named op.Identifier) bool {
	r, _, ok := find(v, id)
	return ok && r.Identifier.Exact == named.Exact
}

// To returns the organization and the role of an invitation. Both are empty if it does not
// exist.
func To(v state.View, id urn.ID) (org urn.ID, role tenancy.Role) {
	r, _, ok := find(v, id)
	if !ok {
		return "", ""
	}
	return r.OrgID, r.Role
}

// CanGrant reports whether a principal could grant everything that an invitation contains in
// addition to the membership.
func CanGrant(v *op.View, principal, id urn.ID) bool {
	r, _, ok := find(v, id)
	return ok && !slices.ContainsFunc(r.Grants, func(g Grant) bool { return tuple.GrantableBy(v, principal, g.to("")) != nil })
}

// checkAccept returns the invitation, its organization and the accepting user. It returns an
// error if the invitation is not pending, if the organization does not accept members, if the
// sender can no longer invite, or if the caller cannot accept it. It changes nothing.
func checkAccept(v *op.View, in *AcceptInput) (*Row, *tenancy.Header, urn.ID, error) {
	r, o, ok := find(v, in.ID)
	if !ok || !v.InOrg(op.Scope(o.ID)) {
		return nil, nil, "", op.NotFound()
	}

	if f := r.ended(v, o, v.Time).checkPending(); f != nil {
		return nil, nil, "", f
	}

	if f := o.CheckWritable(); f != nil {
		return nil, nil, "", f
	}

	if f := r.checkSender(v, o); f != nil {
		return nil, nil, "", f
	}

	user, f := r.acceptingUser(v, in)
	if f != nil {
		return nil, nil, "", f
	}

	if err := r.checkRules(v, actionAccept); err != nil {
		return nil, nil, "", err
	}

	return r, o, user, nil
}

// createUser creates a user with an identifier. A host has verified the identifier. A token alone
// does not verify it, because the sender of the invitation knows the token too.
func createUser(tx *op.Tx, user urn.ID, id op.Identifier) *fault.Fault {
	if _, f := identity.Add(tx, identity.Principal{ID: user, Kind: identity.KindUser}); f != nil {
		return f
	}
	if tx.Caller.ID == "" && feature.UnverifiedInvitees.Enabled(tx) {
		return identifier.BindUnverified(tx, user, id)
	}
	return identifier.Bind(tx, user, id)
}

// createRelationships creates the relationships of the invitation. They end with the stay.
func (r *Row) createRelationships(tx *op.Tx, user, stay urn.ID) ([]tuple.Tuple, error) {
	for i := range r.Grants {
		if tuple.GrantableBy(tx.View(), r.InvitedBy, r.Grants[i].to(user)) != nil {
			return nil, fault.New(fault.PermissionDenied, "the invitation contains a relation tuple that its sender can no longer grant; ask for a new invitation").With("index", int64(i))
		}
	}
	tuples := make([]tuple.Tuple, 0, len(r.Grants))
	for i := range r.Grants {
		t, _, err := tuple.Grant(tx, r.Grants[i].to(user), r.InvitedBy, stay)
		if err != nil {
			return nil, err
		}
		tuples = append(tuples, t.ShownAt(tx, tx.Time()))
	}
	return tuples, nil
}

func exampleAccepted() Accepted {
	i := exampleIn(StatusAccepted)
	return Accepted{
		Invitation: i,
		Membership: org.Membership{
			ID: "mem_01890a5d0c1e7000a000000000000054", UsrID: *i.InvitedUserID, OrgID: i.OrgID, Role: i.Role, Status: tenancy.StatusActive,
			InvitedBy: &i.InvitedBy, CreatedAt: *i.TerminalAt, UpdatedAt: *i.TerminalAt, Version: 1,
		},
		Tuples: []tuple.Tuple{{
			ID: "tup_01890a5d0c1e7000a000000000000055", SubjectType: urn.PrefixUser, SubjectID: *i.InvitedUserID, Relation: exampleGrant.Relation,
			ObjectType: exampleGrant.ObjectType, ObjectID: exampleGrant.ObjectID, CreatedAt: *i.TerminalAt, CreatedBy: i.InvitedBy,
			MembershipID: "mem_01890a5d0c1e7000a000000000000054",
		}},
	}
}
