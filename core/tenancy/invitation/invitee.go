package invitation

import (
	"crypto/sha256"
	"crypto/subtle"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// digest returns the SHA-256 of a token, or nil.
func digest(token *string) *op.Digest {
	if token == nil {
		return nil
	}
	d := op.Digest(sha256.Sum256([]byte(*token)))
	return &d
}

// matchesToken reports whether a token belongs to the invitation.
func (r *Row) matchesToken(proof *op.Digest) bool {
	return proof != nil && subtle.ConstantTimeCompare(proof[:], r.Digest[:]) == 1
}

// isUser reports whether the caller is a user, directly or through a host.
func isUser(c *op.Caller) bool { return c.ID != "" && c.Kind == identity.KindUser }

// isHost reports whether the caller is a host that acts as itself.
func isHost(c *op.Caller) bool { return !isUser(c) && c.Holds(op.ActAsHost) }

// isTo reports whether the invitation was sent to an identifier of a user.
func (r *Row) isTo(v state.View, user urn.ID) bool {
	return identifier.Has(v, user, r.Identifier)
}

// acceptingUser returns the user who accepts the invitation, or an empty ID if a user must be
// created. It returns an error if the caller cannot accept it.
func (r *Row) acceptingUser(v *op.View, in *AcceptInput) (urn.ID, *fault.Fault) {
	switch {
	case isUser(&v.Caller):
		return v.Caller.ID, r.checkIdentifier(v, in.Named)
	case isHost(&v.Caller):
	case v.Caller.ID != "":
		return "", fault.New(fault.PermissionDenied, "only users can accept invitations; hosts must set X-Act-As or create a user")
	case !r.matchesToken(in.Digest):
		return "", fault.New(fault.PermissionDenied, "the token of the invitation is required without an account")
	}
	if _, taken := identifier.Holder(v.Now, r.Identifier); taken {
		return "", fault.New(fault.IdentifierInUse, "a user already has this identifier; log in and accept the invitation as that user")
	}
	return "", nil
}

// checkIdentifier returns an error unless the user presents the identifier that the invitation
// was sent to. For a direct call, the identifier must also be verified as the user's; a host is
// trusted to have verified it.
func (r *Row) checkIdentifier(v *op.View, named *op.Identifier) *fault.Fault {
	host := v.Caller.Host != ""
	switch {
	case named == nil:
		return fault.New(fault.IdentifierBindingRequired, "accepting_identifier is required; set it to the identifier that the invitation was sent to")
	case subtle.ConstantTimeCompare(named.Exact[:], r.Identifier.Exact[:]) == 1 && (host || identifier.Has(v.Now, v.Caller.ID, *named)):
		return nil
	}
	f := fault.New(fault.IdentifierMismatch, "the invitation was not sent to this identifier, or the identifier is not verified as yours")
	if host {
		f = f.With("invitation_identifier", r.Identifier.Sealed).With("accepting_identifier", named.Sealed)
	}
	return f
}

// isVisible reports whether the caller can see the invitation: principals who can invite, the
// sender, the invitee and cluster administrators, unless a rule of the organization denies it.
func (r *Row) isVisible(v *op.View) bool {
	id := v.Caller.ID
	switch {
	case id == "":
		return false
	case id == r.InvitedBy, id == r.UserID, v.Caller.Holds(op.Administer), r.isTo(v.Now, id) && !consent.Blocks(v.Now, id, r.InvitedBy):
		return v.CheckRules("read", op.Scope(r.OrgID)) == nil
	}
	return v.Decide("read", op.Admin, op.Scope(r.OrgID)).Allowed
}

// checkRules returns an error if a rule of the organization denies the action to a caller
// without a role in it. Rules apply to principals only, so anonymous callers are not affected.
func (r *Row) checkRules(v *op.View, action string) error {
	if v.Caller.ID == "" {
		return nil
	}
	return v.CheckRules(action, op.Scope(r.OrgID))
}

// hidden returns the error for a caller who must not learn that the invitation exists.
func hidden(action string, id urn.ID) error {
	return op.DeniedAsNotFound(action, op.Target{Entity: Entity, ID: id}, op.Decision{})
}

// denied returns the error for a caller who can see the invitation.
func denied(action string, id urn.ID, why string) error {
	return &op.AccessDenied{
		Fault: fault.New(fault.PermissionDenied, "%s", why), Action: action,
		Target: op.Target{Entity: Entity, ID: id}, Decision: op.Decision{Visible: true},
	}
}
