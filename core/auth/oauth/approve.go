package oauth

import (
	"cmp"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	codeLifetime  = state.Minute
	agentLifetime = 30 * state.Day
	codeEntropy   = 32 // bytes
	challengeSize = 43 // characters
)

// ApproveInput contains the parameters of an authorization request, with the scope that the user has chosen.
type ApproveInput struct {
	ClientID     string `json:"client_id" op:"required,max=2048" doc:"a registered client, or the https URL of a metadata document"`
	Redirect     string `json:"redirect_uri" op:"required,max=2048" doc:"one of the client's redirect URIs"`
	ResponseType string `json:"response_type,omitempty" op:"max=64" doc:"must be code, which is the default"`
	Challenge    string `json:"code_challenge" op:"required,max=128" doc:"the SHA-256 of the code verifier, in base64url"`
	Method       string `json:"code_challenge_method" op:"required,max=64" doc:"must be S256"`
	State        string `json:"state,omitempty" op:"secret,max=4096" doc:"a value that the redirect returns to the client"`
	Resource     string `json:"resource,omitempty" op:"max=2048" doc:"must be the URL of this cluster, or of its MCP endpoint"`
	Scope        string `json:"scope,omitempty" op:"max=1024" doc:"words with spaces between them; with write, the agent has the default permission scopes, and otherwise it can only read"`
	DryRun       bool   `json:"dry_run,omitempty" doc:"check the request and describe the client, without creating anything"`
	Name         string `json:"client_name,omitempty" op:"prepared" doc:"name of the client"`
	Host         string `json:"redirect_host,omitempty" op:"prepared" doc:"host of the redirect URI"`
	Code         string `json:"code_digest,omitempty" op:"prepared" doc:"digest of the code"`
	Branch       *bool  `json:"branch,omitempty" op:"schema=2,since=12" doc:"confine the agent to a new branch with the client's name, so that its changes are proposals for your review; implies the scope write"`
}

// Approved describes an approval, or the request for one.
type Approved struct {
	Name       string `json:"client_name" doc:"the name that the client has chosen; it is not verified"`
	Host       string `json:"redirect_host" doc:"the host that receives the code"`
	Scope      string `json:"scope" doc:"read, or read write"`
	AgentID    urn.ID `json:"agent_id,omitempty" doc:"the new agent; absent in a dry run"`
	Code       string `json:"code,omitempty" doc:"the authorization code, valid once and for 60 seconds; absent in a dry run"`
	RedirectTo string `json:"redirect_to,omitempty" doc:"the redirect URI with code, state and iss; absent in a dry run"`
	DenyURL    string `json:"deny_url,omitempty" doc:"in a dry run, the URL to open if the user denies the request"`
	BranchID   urn.ID `json:"environment_id,omitempty" doc:"the new branch; absent without branch, and in a dry run"`
}

var exampleCode = strings.Repeat("x", 43)

// Approve creates an agent of the caller for a client, and the code with which the client gets its tokens.
var Approve = op.NewCommand(Ops, op.Spec[ApproveInput, Approved]{
	Name: "approve", Since: agent.Since, Schema: 2, Summary: "Allow an OAuth client to act as your agent for 30 days.", Route: "POST /v1/oauth/approvals",
	Doc: "The consent screen at /oauth/authorize calls this. The agent is revoked if the code is not redeemed. " +
		"If you use a session, it must have started within the last 30 minutes.",
	Access:  op.Anyone("create").InHandler("every active principal that can create an agent", fault.PermissionDenied, fault.StepUpRequired),
	Faults:  []fault.Code{fault.ValidationFailed, fault.LimitExceeded, fault.NotFound, fault.ScopeFrozen, fault.OrgNotActive, fault.TenantContextMissing, fault.InsufficientScope},
	Example: ApproveInput{ClientID: exampleClientID, Redirect: exampleRedirect, Challenge: challengeOf(exampleVerifier), Method: "S256", Scope: "read"},
	Result: Approved{
		Name: exampleClient.Name, Host: "chat.example.com", Scope: "read", AgentID: "svc_01890a5d0c1e7000a0000000000000a6", Code: exampleCode,
		RedirectTo: exampleRedirect + "?code=" + exampleCode + "&iss=https%3A%2F%2Fweir.example.com",
	},
	Undo:    op.Reversible("agent.revoke"),
	Alone:   true,
	Needs:   []op.Service{issuerService, documentsService},
	Prepare: func(env op.Env, in *ApproveInput) (string, error) { return in.prepare(env) },
	Assemble: func(out *Approved, secret string) {
		if code, address, _ := strings.Cut(secret, " "); code == "" {
			out.DenyURL = address
		} else {
			out.Code, out.RedirectTo = code, address
		}
	},
}, func(tx *op.Tx, in ApproveInput) (Approved, error) {
	out, scopes := Approved{Name: in.Name, Host: in.Host, Scope: "read"}, agent.ReadScopes
	if slices.Contains(strings.Fields(in.Scope), "write") || optional.Or(in.Branch, false) {
		out.Scope, scopes = "read write", agent.DefaultScopes
	}
	err := tx.AttemptOrPreview(in.DryRun, func() error {
		a, err := agent.Add(tx, agent.CreateInput{Name: in.Name, Scopes: scopes, ExpiresAt: tx.Time() + agentLifetime, Branch: in.Branch})
		if err != nil || in.DryRun {
			return err
		}
		out.AgentID, out.BranchID = a.ID, a.EnvironmentID
		approvals.Put(tx.Tx, &approval{
			Code: in.Code, Client: digest(in.ClientID), Redirect: digest(in.Redirect), Challenge: in.Challenge, Scope: out.Scope,
			AgentID: a.ID, CodeUntil: tx.Time() + codeLifetime,
		})
		deadline.Set(tx, deadlineKind, in.Code, tx.Time()+codeLifetime)
		return nil
	})
	return out, err
})

// prepare returns the code and the URL of the redirect, with a space between them. A dry run has no code, and the URL of a denial.
func (in *ApproveInput) prepare(env op.Env) (secret string, err error) {
	query := url.Values{}
	if in.State != "" {
		query.Set("state", in.State)
		in.State = ""
	}
	issuer, err := issuerOf(env)
	if err := cmp.Or(err, in.checkFlow(), issuer.checkResource(in.Resource)); err != nil {
		return "", err
	}
	if ok, err := mayApprove(env); !ok {
		return "", err // the log rejects the call
	}
	c, err := findClient(env, in.ClientID)
	if err != nil {
		return "", err
	}
	to, err := c.redirect(in.Redirect)
	if err != nil {
		return "", err
	}
	in.Name, in.Host = c.displayName(to), to.Hostname()
	query.Set("iss", string(issuer))
	if in.DryRun {
		query.Set("error", "access_denied")
	} else {
		secret = base64.RawURLEncoding.EncodeToString(env.Random(codeEntropy))
		in.Code = digest(secret)
		query.Set("code", secret)
	}
	to.RawQuery = strings.TrimPrefix(to.RawQuery+"&"+query.Encode(), "&")
	return secret + " " + to.String(), nil
}

func (in *ApproveInput) checkFlow() error {
	switch {
	case in.ResponseType != "" && in.ResponseType != "code":
		return invalid("unsupported_response_type", "/response_type", "must be code")
	case in.Method != "S256":
		return invalid("invalid_request", "/code_challenge_method", "must be S256")
	case len(in.Challenge) != challengeSize || !consistsOf(in.Challenge, "-_"):
		return invalid("invalid_request", "/code_challenge", "must be a SHA-256 in base64url, without padding")
	}
	return nil
}

// mayApprove reports whether the caller's credential can be used for approvals. Others, such as agents, must not make the node
// fetch a URL.
func mayApprove(env op.Env) (ok bool, err error) {
	err = env.Glance(func(v *op.View) {
		o, _ := v.Catalog.Lookup("oauth.approve")
		ok = op.Available(o, &v.Caller)
	})
	return ok, err
}
