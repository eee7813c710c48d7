package oauth

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// The grant types.
const (
	grantCode    = "authorization_code"
	grantRefresh = "refresh_token"
)

// TokenInput is a token request (RFC 6749, sections 4.1.3 and 6).
type TokenInput struct {
	Grant        string `json:"grant_type" op:"required,max=256" doc:"authorization_code or refresh_token"`
	ClientID     string `json:"client_id,omitempty" op:"max=2048" doc:"the client that was approved; required with a code"`
	Code         string `json:"code,omitempty" op:"secret" doc:"the authorization code"`
	Verifier     string `json:"code_verifier,omitempty" op:"secret" doc:"the code verifier (RFC 7636); required with a code"`
	Redirect     string `json:"redirect_uri,omitempty" op:"max=2048" doc:"the redirect URI that received the code"`
	RefreshToken string `json:"refresh_token,omitempty" op:"secret" doc:"the most recent refresh token"`
	Resource     string `json:"resource,omitempty" op:"max=2048" doc:"must be the URL of this cluster, or of its MCP endpoint"`
	CodeDigest   string `json:"code_digest,omitempty" op:"prepared" doc:"digest of the code"`
	Challenge    string `json:"challenge,omitempty" op:"prepared" doc:"digest of the code verifier"`
	// SessionID, Shown, Next and Grace are as in session.RefreshInput. A code has only Next.
	SessionID urn.ID          `json:"session_id,omitempty" op:"prepared" doc:"the session of the refresh token"`
	Shown     session.Secrets `json:"shown,omitzero" op:"prepared" doc:"digests of the refresh token"`
	Next      session.Secrets `json:"next,omitzero" op:"prepared" doc:"digests of the new tokens"`
	Grace     *uint64         `json:"grace,omitempty" op:"prepared,schema=2,since=12" doc:"the grace period in microseconds"`
}

// Granted contains the tokens of a client.
type Granted struct {
	session.Tokens
	Scope string `json:"scope,omitempty" doc:"read, or read write"`
}

var exampleVerifier = strings.Repeat("v", 43)

// Token exchanges a code or a refresh token for new tokens. One that is used twice may have been stolen, so the agent ends.
var Token = op.NewCommand(Ops, op.Spec[TokenInput, Granted]{
	Name: "token", Schema: 2, Since: feature.Agents,
	Summary: "Exchange an authorization code or a refresh token for new tokens.", Route: "POST /oauth/token",
	Doc: "A code or a refresh token can be used once. If it is used again, the agent is revoked, except that a refresh returns the same " +
		"tokens for 30 seconds. Errors have the fields error and error_description.",
	Access:   op.Open("login"),
	Faults:   []fault.Code{fault.NotFound, fault.ValidationFailed, fault.InvalidToken},
	Example:  TokenInput{Grant: grantCode, ClientID: exampleClientID, Code: exampleCode, Verifier: exampleVerifier},
	Result:   Granted{session.Example, "read"},
	Undo:     op.Final(fault.Reason("oauth-tokens-issued", "the client has received its tokens; revoke its agent")),
	Alone:    true,
	Entry:    true,
	Frozen:   op.LogsIn,
	Needs:    []op.Service{issuerService, op.ServiceOf[session.Grace]()},
	Prepare:  func(env op.Env, in *TokenInput) (string, error) { return in.prepare(env) },
	Screen:   func(v *op.View, in TokenInput) error { _, err := in.approval(v); return err },
	Assemble: func(out *Granted, secret string) { session.Assemble(&out.Tokens, secret) },
	Options: []op.Option{op.AcceptsForm, op.WithRefusal(func(out Granted) *fault.Fault {
		if out.SessionID != "" {
			return nil
		}
		return invalidGrant("was already used, so the agent was revoked")
	})},
}, func(tx *op.Tx, in TokenInput) (Granted, error) {
	a, err := in.approval(tx.View())
	if err != nil {
		return Granted{}, err
	}
	var tokens session.Tokens
	switch {
	case in.Grant == grantRefresh:
		out, err := op.Execute(session.Refresh.Operation, tx, in.refresh())
		if err != nil {
			return Granted{}, err
		}
		tokens = out.(session.Tokens)
	case a.SessionID == "":
		tokens = session.Begin(tx, a.AgentID, session.MethodOAuth, "", in.Next)
		a.SessionID = tokens.SessionID
		approvals.Put(tx.Tx, a)
	}
	if tokens.SessionID == "" {
		a.end(tx)
	}
	return Granted{tokens, a.Scope}, nil
})

// prepare replaces the secrets of the request by their digests, and returns the secrets of the new tokens.
func (in *TokenInput) prepare(env op.Env) (secret string, err error) {
	issuer, err := issuerOf(env)
	if err := cmp.Or(err, in.checkGrant(), issuer.checkResource(in.Resource)); err != nil {
		return "", err
	}
	if in.Grant == grantCode {
		in.CodeDigest, in.Challenge = digest(in.Code), challengeOf(in.Verifier)
		secret, in.Next = session.Draw(env, "")
	} else {
		var prepared any
		prepared, secret, err = op.Prepare(session.Refresh.Operation, env, session.RefreshInput{Token: in.RefreshToken})
		if fault.Is(err, fault.Unauthenticated) {
			return "", invalidGrant(unknownGrant)
		}
		if err != nil { // invalid_grant would make the client discard a valid token
			return "", err
		}
		r := prepared.(session.RefreshInput)
		in.SessionID, in.Shown, in.Next, in.Grace = r.SessionID, r.Shown, r.Next, r.Grace
	}
	in.Code, in.Verifier, in.RefreshToken = "", "", ""
	return secret, nil
}

func (in *TokenInput) checkGrant() error {
	switch {
	case in.Grant != grantCode && in.Grant != grantRefresh:
		return invalid("unsupported_grant_type", "/grant_type", "must be authorization_code or refresh_token")
	case in.Grant == grantRefresh && in.RefreshToken == "":
		return invalid("invalid_request", "/refresh_token", "is required")
	case in.Grant == grantCode && (in.Code == "" || in.Verifier == "" || in.ClientID == ""):
		return invalid("invalid_request", "/grant_type", "authorization_code requires code, code_verifier and client_id")
	}
	return nil
}

func challengeOf(verifier string) string {
	sum := sha256.Sum256([]byte(verifier))
	return base64.RawURLEncoding.EncodeToString(sum[:])
}

func (in *TokenInput) refresh() session.RefreshInput {
	return session.RefreshInput{SessionID: in.SessionID, Shown: in.Shown, Next: in.Next, Grace: in.Grace}
}

// approval returns the approval of a valid request, even if its code or refresh token was used before.
func (in *TokenInput) approval(v *op.View) (a *approval, _ error) {
	if in.Grant == grantCode {
		found, ok := approvals.Find(v, in.CodeDigest)
		if ok && v.Time < found.CodeUntil && in.Challenge == found.Challenge && matches(in.Redirect, found.Redirect) {
			a = found
		}
	} else if session.Refresh.Screen(v, in.refresh()) == nil {
		a = approvalOf(v, in.SessionID)
	}
	if a == nil || !matches(in.ClientID, a.Client) || !agent.IsLive(v, a.AgentID, v.Time) {
		return nil, invalidGrant(unknownGrant)
	}
	return a, nil
}

// matches reports whether an optional parameter is absent or has a digest.
func matches(parameter, want string) bool { return parameter == "" || digest(parameter) == want }

const unknownGrant = "is unknown, has ended, or does not match the other parameters"

func invalidGrant(why string) *fault.Fault {
	return fault.New(fault.InvalidToken, "the code or refresh token %s; connect the client again", why).With("error", "invalid_grant")
}
