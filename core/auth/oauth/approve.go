package oauth

import (
	"cmp"
	"encoding/base64"
	"net/url"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity/agent"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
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
	ClientID     string    `json:"client_id" op:"required,max=2048" doc:"a registered client, or the https URL of a metadata document"`
	Redirect     string    `json:"redirect_uri" op:"required,max=2048" doc:"one of the client's redirect URIs"`
	ResponseType string    `json:"response_type,omitempty" op:"max=64" doc:"must be code, which is the default"`
	Challenge    string    `json:"code_challenge" op:"required,max=128" doc:"the SHA-256 of the code verifier, in base64url"`
	Method       string    `json:"code_challenge_method" op:"required,max=64" doc:"must be S256"`
	State        string    `json:"state,omitempty" op:"secret,max=4096" doc:"a value that the redirect returns to the client"`
	Resource     string    `json:"resource,omitempty" op:"max=2048" doc:"must be the URL of this cluster, or of its MCP endpoint"`
	Scope        string    `json:"scope,omitempty" op:"max=1024" doc:"words with spaces between them; with write, the agent has the default permission scopes, and otherwise it can only read"`
	DryRun       bool      `json:"dry_run,omitempty" doc:"check the request and describe the client, without creating anything"`
	Name         string    `json:"client_name,omitempty" op:"prepared" doc:"name of the client"`
	Host         string    `json:"redirect_host,omitempty" op:"prepared" doc:"host of the redirect URI"`
	Code         string    `json:"code_digest,omitempty" op:"prepared" doc:"digest of the code"`
	Branch       *bool     `json:"branch,omitempty" op:"schema=2,since=12" doc:"confine the agent to a new branch with the client's name, so that its changes are proposals for your review; implies the scope write"`
	OrgID        urn.ID    `json:"org_id,omitempty" op:"id=org,schema=3,since=12" doc:"confine the agent to this organization, whose membership you must have accepted; by default the organization of your key or of the header Weir-Org"`
	EndAgents    *[]urn.ID `json:"end_agents,omitempty" op:"id=svc,max=50,schema=3,since=12" doc:"agents of yours to revoke with the approval, such as the earlier_agents of a dry run"`
	Fingerprint  *string   `json:"client_fingerprint,omitempty" op:"prepared,schema=3,since=12" doc:"digest by which a later approval recognizes the client"`
}

// Approved describes an approval, or the request for one.
type Approved struct {
	Name       string         `json:"client_name" doc:"the name that the client has chosen; it is not verified"`
	Host       string         `json:"redirect_host" doc:"the host that receives the code; for an app, its private scheme in the form cursor://"`
	Scope      string         `json:"scope" doc:"read, or read write"`
	AgentID    urn.ID         `json:"agent_id,omitempty" doc:"the new agent; absent in a dry run"`
	Code       string         `json:"code,omitempty" doc:"the authorization code, valid once and for 60 seconds; absent in a dry run"`
	RedirectTo string         `json:"redirect_to,omitempty" doc:"the redirect URI with code, state and iss; absent in a dry run"`
	DenyURL    string         `json:"deny_url,omitempty" doc:"in a dry run, the URL to open if the user denies the request"`
	BranchID   urn.ID         `json:"environment_id,omitempty" doc:"the new branch; absent without branch, and in a dry run"`
	Scheme     string         `json:"redirect_scheme,omitempty" doc:"the private scheme of the app that receives the code; absent for https and http"`
	AgentName  string         `json:"agent_name,omitempty" doc:"the name of the agent, if that is not client_name: it gets a suffix if one of your agents has that name"`
	OrgID      urn.ID         `json:"org_id,omitempty" doc:"the organization that the agent is confined to"`
	Earlier    *[]agent.Agent `json:"earlier_agents,omitempty" op:"max=50" doc:"in a dry run, your live agents from earlier approvals of this client"`
}

var exampleCode = strings.Repeat("x", 43)

// Approve creates an agent of the caller for a client, and the code with which the client gets its tokens.
var Approve = op.NewCommand(Ops, op.Spec[ApproveInput, Approved]{
	Name: "approve", Since: feature.Agents, Schema: 3, Summary: "Allow an OAuth client to act as your agent for 30 days.",
	Route: "POST /v1/oauth/approvals",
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
		code, address, _ := strings.Cut(secret, " ")
		if code == "" {
			out.DenyURL = address
		} else {
			out.Code, out.RedirectTo = code, address
		}
		if scheme, private := strings.CutSuffix(out.Host, "://"); private {
			out.Scheme = scheme
		}
	},
}, func(tx *op.Tx, in ApproveInput) (out Approved, _ error) {
	err := tx.AttemptOrPreview(in.DryRun, func() (err error) {
		out, err = approve(tx, &in)
		return err
	})
	return out, err
})

// approve creates the agent and the approval. The caller undoes a dry run.
func approve(tx *op.Tx, in *ApproveInput) (Approved, error) {
	out := Approved{Name: in.Name, Host: in.Host, Scope: "read"}
	create := agent.CreateInput{Name: in.Name, Scopes: agent.ReadScopes, ExpiresAt: tx.Time() + agentLifetime, Branch: in.Branch, OrgID: in.OrgID}
	if slices.Contains(strings.Fields(in.Scope), "write") || optional.Or(in.Branch, false) {
		out.Scope, create.Scopes = "read write", agent.DefaultScopes
	}

	fingerprint := optional.Or(in.Fingerprint, "")
	reconnects := feature.OAuthReconnection.Enabled(tx)
	if reconnects {
		create.Name = unusedName(tx, in.Name)
		if in.DryRun {
			out.Earlier = earlierAgents(tx, in.Name, fingerprint)
		}
		if err := endAgents(tx, optional.Or(in.EndAgents, nil)); err != nil {
			return Approved{}, err
		}
	}

	a, err := agent.Add(tx, create, fingerprint)
	if err != nil {
		return Approved{}, err
	}

	if err := checkAccepted(tx, a.OrgID); err != nil {
		return Approved{}, err
	}

	if a.Name != in.Name {
		out.AgentName = a.Name
	}

	if reconnects {
		out.OrgID = a.OrgID
	}

	if in.DryRun {
		return out, nil
	}

	out.AgentID, out.BranchID = a.ID, a.EnvironmentID
	approvals.Put(tx.Tx, &approval{
		Code: in.Code, Client: digest(in.ClientID), Redirect: digest(in.Redirect), Challenge: in.Challenge, Scope: out.Scope,
		AgentID: a.ID, CodeUntil: tx.Time() + codeLifetime,
	})

	deadline.Set(tx, deadlineKind, in.Code, tx.Time()+codeLifetime)
	return out, nil
}

// checkAccepted returns an error if the caller has chosen an organization whose membership is only offered. A stranger can give such
// an organization any name.
func checkAccepted(tx *op.Tx, org urn.ID) error {
	if org == tx.Caller.OrgID || tenancy.Joined(tx, org, tx.Caller.ID, tx.Time()) {
		return nil
	}
	return fault.Invalid("/org_id", "is an organization whose membership you have not accepted; accept the offer first")
}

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

	in.Name, in.Host = c.displayName(to), receiverOf(to)
	err = env.Look(func(v *op.View) {
		if feature.OAuthReconnection.Enabled(v) {
			in.Fingerprint = new(c.fingerprint())
		}
	})
	if err != nil {
		return "", err
	}

	query.Set("iss", string(issuer))
	if in.DryRun {
		query.Set("error", "access_denied")
	} else {
		secret = base64.RawURLEncoding.EncodeToString(env.Random(codeEntropy))
		in.Code = digest(secret)
		query.Set("code", secret)
	}

	return secret + " " + withQuery(in.Redirect, to, query), nil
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
