package oauth

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// RevokeInput is a revocation request (RFC 7009, section 2.1).
type RevokeInput struct {
	Token    string `json:"token,omitempty" op:"required,secret" doc:"an access token or a refresh token"`
	Hint     string `json:"token_type_hint,omitempty" op:"secret" doc:"access_token or refresh_token; it is not needed, and has no effect"`
	ClientID string `json:"client_id,omitempty" op:"secret" doc:"the client that has received the token"`
	// The log contains only these digests.
	ClientDigest string          `json:"client_digest,omitempty" op:"prepared" doc:"digest of the client ID"`
	SessionID    urn.ID          `json:"session_id,omitempty" op:"prepared" doc:"the session of the token"`
	Shown        session.Secrets `json:"shown,omitzero" op:"prepared" doc:"digests of the token"`
}

// Revocation is the empty response to a revocation, whose status must be 200.
type Revocation struct{}

// Revoke ends the agent of a token.
var Revoke = op.NewCommand(Ops, op.Spec[RevokeInput, Revocation]{
	Name: "revoke", Since: feature.OAuthRevocation,
	Summary: "End the connection of an OAuth client by one of its tokens (RFC 7009).", Route: "POST /oauth/revoke",
	Doc: "It revokes the agent, and so all tokens of the connection. The agent's changes remain, and can still be rolled back. " +
		"The status is 200 also for a token that is unknown or has ended. Errors have the fields error and error_description.",
	Access:  op.Open("revoke"),
	Faults:  []fault.Code{fault.NotFound, fault.ValidationFailed, fault.InvalidToken},
	Example: RevokeInput{Token: session.Example.RefreshToken, ClientID: exampleClientID},
	Undo:    op.Final(fault.Reason("oauth-tokens-revoked", "revoked tokens cannot be restored; connect the client again")),
	Alone:   true,
	Entry:   true,
	Relief:  true,
	Needs:   []op.Service{issuerService},
	Prepare: func(env op.Env, in *RevokeInput) (string, error) { return "", in.prepare(env) },
	Screen:  func(v *op.View, in RevokeInput) error { _, err := in.approval(v); return err },
	Options: []op.Option{op.AcceptsForm},
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in RevokeInput) (Revocation, error) {
	a, err := in.approval(tx.View())
	if err == nil {
		a.end(tx)
	}
	return Revocation{}, err
})

// prepare replaces the parameters by their digests.
func (in *RevokeInput) prepare(env op.Env) error {
	if _, err := issuerOf(env); err != nil {
		return err
	}
	if in.Token == "" {
		return invalid("invalid_request", "/token", "is required")
	}
	in.SessionID, in.Shown = session.Digests(in.Token)
	if in.ClientID != "" {
		in.ClientDigest = digest(in.ClientID)
	}
	in.Token, in.Hint, in.ClientID = "", "", ""
	return nil
}

// approval returns the approval of the token. The tokens of users and API keys are unknown here.
func (in *RevokeInput) approval(v *op.View) (a *approval, _ error) {
	if session.Issued(v, in.SessionID, in.Shown, v.Time) {
		a = approvalOf(v, in.SessionID)
	}
	switch {
	case a == nil:
		return nil, fault.New(fault.InvalidToken, "the token is unknown or has ended").With("error", unknownToken)
	case in.ClientDigest != "" && in.ClientDigest != a.Client:
		return nil, fault.New(fault.InvalidToken, "the token was issued to another client; send its client_id").With("error", "invalid_grant")
	}
	return a, nil
}

const unknownToken = "invalid_token"

// IsUnknownToken reports whether err is the refusal of Revoke for an unknown token. The refusal keeps the call out of the log, but
// the client must get the status 200.
func IsUnknownToken(err error) bool {
	f, ok := fault.Of(err)
	return ok && slices.ContainsFunc(f.Members, func(m fault.Member) bool { return m.Name == "error" && m.Value == unknownToken })
}
