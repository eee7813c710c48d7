package invitation

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// DeclineInput is the input of Decline.
type DeclineInput struct {
	ID     urn.ID     `json:"id" op:"path,id=inv" doc:"ID of the invitation"`
	Token  *string    `json:"token,omitempty" op:"secret" doc:"the token of the invitation; required unless the identifier is verified as yours"`
	Digest *op.Digest `json:"digest,omitempty" op:"prepared" doc:"digest of the token"`
}

// Decline ends an invitation on behalf of the invitee.
var Decline = op.NewCommand(Ops, op.Spec[DeclineInput, Invitation]{
	Name:    "decline",
	Summary: "Decline an invitation.",
	Doc:     "For the user with the verified identifier that it was sent to, for callers with its token, with or without an API key, and for hosts.",
	Route:   "POST /v1/invitations/{id}/decline",
	Access:  op.Always(op.Open(actionDecline), func(v *op.View, _ DeclineInput) bool { return beyondRules(v) }),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.InvitationNotPending, fault.InvitationExpired},
	Example: DeclineInput{ID: exampleID},
	Result:  exampleIn(StatusDeclined),
	Undo:    op.Final(fault.Reason("an invitation that was declined stays declined; send a new one", "a declined invitation cannot be restored; send a new one")),
	Relief:  true,
	Prepare: func(_ op.Env, in *DeclineInput) (string, error) {
		in.Digest, in.Token = digest(in.Token), nil
		return "", nil
	},
	Screen: func(v *op.View, in DeclineInput) error {
		_, _, err := checkDecline(v, &in)
		return err
	},
	Frozen: op.EndsAccess,
}, func(tx *op.Tx, in DeclineInput) (Invitation, error) {
	r, o, err := checkDecline(tx.View(), &in)
	if err != nil {
		return Invitation{}, err
	}
	e := end{status: StatusDeclined, at: tx.Time()}
	if isUser(&tx.Caller) {
		e.by = tx.Caller.ID
	}
	r.finish(tx, actionDecline, e)
	return r.shown(tx, o, tx.Time()), nil
})

// beyondRules reports whether no rule can deny the call. Invitees can always decline; rules still apply to hosts.
func beyondRules(v *op.View) bool { return feature.Leaving.Enabled(v.Now) && !isHost(&v.Caller) }

func checkDecline(v *op.View, in *DeclineInput) (*Row, *tenancy.Header, error) {
	r, o, ok := find(v, in.ID)
	if !ok || !v.InOrg(op.Scope(o.ID)) {
		return nil, nil, system.MissingTarget(v, actionDecline, op.Target{Entity: Entity, ID: in.ID})
	}
	if !r.matchesToken(in.Digest) && !isHost(&v.Caller) && (!isUser(&v.Caller) || !r.isTo(v.Now, v.Caller.ID)) {
		if v.Caller.ID != "" && !r.isVisible(v) {
			return nil, nil, hidden(actionDecline, r.ID)
		}
		return nil, nil, denied(actionDecline, r.ID, "only the invitee can decline an invitation; use invitation.revoke")
	}
	if !beyondRules(v) {
		if err := r.checkRules(v, actionDecline); err != nil {
			return nil, nil, err
		}
	}
	if f := r.ended(v, o, v.Time).checkPending(); f != nil {
		return nil, nil, f
	}
	return r, o, nil
}
