package agent

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/session"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The limits of agents. maxLive is for each user.
const (
	lifetime = 7 * state.Day
	maxDays  = 90
	maxLive  = 50
)

// The usual permission scopes. They exclude sharing, because stored text can mislead an agent.
var (
	ReadScopes    = []keyscope.Scope{"*.read"}
	DefaultScopes = []keyscope.Scope{"*.read", "object.*", "rollback.create", "scope.create"}
)

// CreateInput describes a new agent.
type CreateInput struct {
	Name          string           `json:"name" op:"required,compared,min=1,max=128" doc:"display name; need not be unique"`
	Scopes        []keyscope.Scope `json:"scopes,omitempty" op:"min=1,max=32" doc:"permission scopes in the form NOUN.VERB; by default *.read, object.*, scope.create and rollback.create, which allow no sharing"`
	ExpiresAt     state.Time       `json:"expires_at,omitzero" doc:"when it expires; by default in 7 days, at most in 90"`
	EnvironmentID urn.ID           `json:"environment_id,omitempty" op:"id=env" doc:"confine it to this environment: it creates its objects there, and changes no others, except as drafts in a branch"`
	Digest        string           `json:"digest,omitempty" op:"prepared" doc:"digest of the secret"`
	Branch        *bool            `json:"branch,omitempty" op:"schema=2,since=12" doc:"create a branch with the same name, and confine the agent to it: its changes are drafts until you merge them"`
	OrgID         urn.ID           `json:"org_id,omitempty" op:"id=org,schema=3,since=12" doc:"confine it to this organization, of which you must be a member; by default the organization of your key or of the header Weir-Org"`
}

// CreatedAgent is a new agent with its token, which is returned only once.
type CreatedAgent struct {
	Agent
	Token string `json:"token,omitempty" doc:"the bearer token; it is not stored and cannot be shown again"`
}

// Create creates an agent of the caller.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, CreatedAgent]{
	Name: "create", Since: feature.Agents, Schema: 3,
	Summary: "Create an agent that acts with a part of your rights. The token is shown only once.",
	Doc: "It has no cluster permissions, and the restrictions of the key that you use apply to it too. " +
		"From feature level 12, an organization in the header Weir-Org confines it like org_id; none does not. You can have 50 live agents. " +
		"If you use a session, it must have started within the last 30 minutes. " +
		"With branch, you also need the rights of environment.create, and environment_id in the response is the new branch, which outlasts the agent.",
	Route: "POST /v1/agents", Status: 201,
	Access:  op.Anyone("create").InHandler("every active principal that can create an API key for itself", fault.PermissionDenied, fault.StepUpRequired),
	Faults:  []fault.Code{fault.ValidationFailed, fault.LimitExceeded, fault.NotFound, fault.ScopeFrozen, fault.OrgNotActive, fault.TenantContextMissing, fault.InsufficientScope},
	Example: CreateInput{Name: example.Name},
	Result:  CreatedAgent{example, urn.Token{KeyID: example.KeyID, Secret: strings.Repeat("x", 43)}.Reveal()},
	Undo:    op.Reversible("agent.revoke"),
	Prepare: func(env op.Env, in *CreateInput) (secret string, err error) {
		secret, in.Digest = apikey.NewSecret(env)
		return secret, nil
	},
	Assemble: func(out *CreatedAgent, secret string) {
		out.Token = urn.Token{KeyID: out.KeyID, Secret: secret}.Reveal()
	},
}, func(tx *op.Tx, in CreateInput) (CreatedAgent, error) {
	a, err := Add(tx, in, "")
	return CreatedAgent{Agent: a}, err
})

// CheckCreator returns an error unless the caller may create a key for itself.
func CheckCreator(tx *op.Tx) error {
	self := op.Principal(tx.Caller.ID)
	return cmp.Or(tx.RequireLevel("create", op.Own, self), apikey.RefuseLeased(tx, "create", self), session.StepUp(tx))
}

// Add creates an agent of the caller. Without a digest it has no token, and acts only through sessions. client is the fingerprint of
// its OAuth client, if it has one.
func Add(tx *op.Tx, in CreateInput, client string) (Agent, error) {
	if err := cmp.Or(CheckCreator(tx), in.check(tx)); err != nil {
		return Agent{}, err
	}
	if len(in.Scopes) == 0 {
		in.Scopes = DefaultScopes
	}
	org, err := orgOf(tx, in.OrgID)
	if err != nil {
		return Agent{}, err
	}
	environment, err := in.environment(tx)
	if err != nil {
		return Agent{}, err
	}
	p, f := identity.Add(tx, identity.Principal{Kind: identity.KindAgent, DisplayName: in.Name, UserID: tx.Caller.ID, EnvironmentID: environment})
	if f != nil {
		return Agent{}, f
	}
	c, f := apikey.AddOfAgent(tx, p, apikey.AgentKey{
		Scopes: in.Scopes, ExpiresAt: cmp.Or(in.ExpiresAt, tx.Time()+lifetime), OrgID: org, Digest: in.Digest, Client: client,
	})
	if f != nil {
		return Agent{}, f
	}
	return Describe(tx, c, tx.Time()), nil
}

// environment checks the environment of a new agent, or creates its branch, and returns its ID. It must be in the agent's organization.
func (in *CreateInput) environment(tx *op.Tx) (urn.ID, error) {
	header := tx.Trace.OrgID
	tx.Trace.OrgID = cmp.Or(in.OrgID, header)
	defer func() { tx.Trace.OrgID = header }()
	if in.hasBranch() {
		return state.Wired[Wiring](tx.View()).CreateBranch(tx, in.Name)
	}
	if in.EnvironmentID == "" {
		return "", nil
	}
	_, err := objects.OrgOfEnvironment(tx.View(), in.EnvironmentID)
	return in.EnvironmentID, err
}

// hasBranch reports whether the agent gets a new branch.
func (in *CreateInput) hasBranch() bool { return optional.Or(in.Branch, false) }

func (in *CreateInput) check(tx *op.Tx) error {
	switch {
	case in.hasBranch() && in.EnvironmentID != "":
		return fault.Invalid("/branch", "cannot be combined with environment_id; omit branch to confine the agent to an existing branch")
	case in.Scopes != nil && len(in.Scopes) == 0:
		return fault.Invalid("/scopes", "must not be empty; omit it for the default scopes")
	case in.ExpiresAt != 0 && in.ExpiresAt <= tx.Time():
		return fault.Invalid("/expires_at", "must be in the future")
	case in.ExpiresAt > tx.Time()+maxDays*state.Day:
		return fault.Invalid("/expires_at", "must be within 90 days")
	case len(apikey.OfLiveAgents(tx, tx.Caller.ID, tx.Time())) >= maxLive:
		return fault.New(fault.LimitExceeded, "a principal can have at most %d live agents; revoke one", maxLive).With("limit", int64(maxLive))
	}
	return nil
}
