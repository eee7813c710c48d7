package login

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// caller describes the principal as which commands run. Members that the credential may not read are absent.
type caller struct {
	ID          urn.ID     `json:"id,omitempty"`
	Kind        string     `json:"kind,omitempty"`
	DisplayName string     `json:"display_name,omitempty"`
	Email       string     `json:"email,omitempty"`
	Credential  credential `json:"credential"`
	// AuthenticatedAs is the owner of the credential if it acts as another principal, and AgentOf the user of an agent.
	AuthenticatedAs *named   `json:"authenticated_as,omitempty"`
	Impersonation   urn.ID   `json:"impersonation,omitempty"`
	AgentOf         *named   `json:"agent_of,omitempty"`
	Servers         []string `json:"servers"`
	// Org and Environment are those that the calls are confined to.
	Org           *named          `json:"org,omitempty"`
	Environment   *named          `json:"environment,omitempty"`
	Roles         []string        `json:"roles,omitempty"`
	Permissions   []op.Permission `json:"permissions,omitempty"`
	Organizations []auth.Tenant   `json:"organizations,omitempty"`
}

type named struct {
	ID   urn.ID `json:"id"`
	Name string `json:"name,omitempty"`
}

// credential describes a token without its secret.
type credential struct {
	// Kind is api_key, agent_key or session.
	Kind      string     `json:"kind"`
	ID        urn.ID     `json:"id,omitempty"`
	Name      string     `json:"name,omitempty"`
	Scopes    []string   `json:"scopes,omitempty"`
	ExpiresAt state.Time `json:"expires_at,omitzero"`
}

// Whoami returns the command weir whoami.
func Whoami(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "whoami", Short: "Show your identity, credential, server and roles",
		Long: "Whoami shows as which principal other commands with the same flags and environment would run. It omits what the\n" +
			"permission scopes of a key do not let it read, and never prints the token.",
		Example: "  weir whoami\n  weir whoami -o jsonpath=.id",
	}
	target.Register(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		runner, e, err := target.Connect(true)
		if err != nil {
			return err
		}
		who := &caller{Servers: slicesx.Map(e.Servers, withoutPassword), Impersonation: e.Impersonation}
		if e.Token == "" {
			return fmt.Errorf("not signed in at %s: %w", strings.Join(who.Servers, ", "), target.NoToken())
		}
		ctx, cancel := target.Context(c.Context())
		defer cancel()
		if err := who.load(ctx, target, runner, e); err != nil {
			return &failure.CallError{Err: err}
		}
		return target.Report(c, who, who.text())
	}
	return c
}

func withoutPassword(server string) string {
	if u, err := url.Parse(server); err == nil {
		return u.Redacted()
	}
	return server
}

// load asks the store. Only the first call must succeed.
func (w *caller) load(ctx context.Context, target *remote.Target, runner op.Runner, e remote.Endpoint) error {
	me, err := identity.Me.Call(ctx, runner, identity.MeInput{Admit: identity.AdmitObjects})
	if err != nil && !fault.Is(err, fault.InsufficientScope) {
		return err
	}
	w.ID, w.Kind, w.DisplayName = me.ID, me.Kind, me.DisplayName
	w.AgentOf, w.Org, w.Environment = optional(me.UserID), optional(e.Org), optional(cmp.Or(e.Branch, me.EnvironmentID))
	token, _ := urn.ParseToken(e.Token) // the store has accepted it
	w.Credential = credential{Kind: "api_key", ID: token.KeyID}
	switch {
	case me.UserID != "":
		w.Credential.Kind = "agent_key"
	case urn.IsValid(token.KeyID, urn.PrefixSession):
		w.Credential.Kind = "session"
	}
	labeler := &names.Labeler{Kinds: target.Kinds, Runner: runner} // it stops at the first refusal
	w.loadProfile(ctx, labeler)
	own := op.Runner(labeler)
	if e.ActAs != "" || e.Impersonation != "" {
		if own, err = target.Dial(remote.Endpoint{Servers: e.Servers, Token: e.Token, CAFile: e.CAFile}); err != nil {
			return err
		}
		if owner, err := identity.Me.Call(ctx, own, identity.MeInput{Admit: identity.AdmitObjects}); err == nil && owner.ID != w.ID {
			w.AuthenticatedAs = &named{owner.ID, owner.DisplayName}
		}
	}
	w.loadCredential(ctx, own, e.Token)
	for _, n := range []*named{w.AgentOf, w.Org, w.Environment} {
		if n != nil && n.ID != op.Personal {
			n.Name = labeler.Names(ctx, []urn.ID{n.ID})[n.ID]
		}
	}
	return nil
}

func optional(id urn.ID) *named {
	if id == "" {
		return nil
	}
	return &named{ID: id}
}

// profile is auth.Profile as a client gets it, with the address as text.
type profile struct {
	Email     string          `json:"email"`
	Roles     []string        `json:"roles"`
	Tenants   []auth.Tenant   `json:"tenants"`
	Effective []op.Permission `json:"effective_permissions"`
}

// loadProfile adds the roles. An agent has the roles of its user.
func (w *caller) loadProfile(ctx context.Context, r op.Runner) {
	p, err := op.Query[auth.MeInput, profile]{Operation: auth.Me.Operation}.Call(ctx, r, auth.MeInput{})
	if err != nil {
		return
	}
	w.Roles, w.Permissions, w.Organizations = p.Roles, p.Effective, p.Tenants
	if w.AgentOf == nil {
		w.Email = p.Email
	}
}

// loadCredential adds the name and the restrictions of a key.
func (w *caller) loadCredential(ctx context.Context, r op.Runner, token string) {
	c := &w.Credential
	if c.Kind != "api_key" { // an agent may not look up keys
		return
	}
	if found, err := apikey.Introspect.Call(ctx, r, apikey.IntrospectInput{Token: token}); err == nil && found.Key != nil {
		c.Name, c.Scopes, c.ExpiresAt = found.Key.Name, slicesx.Strings(found.Key.Scopes), *cmp.Or(found.Key.ExpiresAt, new(state.Time))
		w.Org = cmp.Or(optional(found.Key.OrgID), w.Org)
	}
}

// String returns the name with the ID; empty for nil.
func (n *named) String() string {
	switch {
	case n == nil:
		return ""
	case n.Name == "" || n.Name == string(n.ID):
		return string(n.ID)
	}
	return n.Name + " (" + string(n.ID) + ")"
}

// text returns a line for each member that has a value.
func (w *caller) text() string {
	var rows [][]string
	add := func(label, value string) {
		if value != "" {
			rows = append(rows, []string{label, value})
		}
	}
	self := cmp.Or((&named{w.ID, w.DisplayName}).String(), "unknown: the permission scopes of the key do not include principal.me")
	if w.AuthenticatedAs == nil {
		add("signed in as", self)
	} else {
		add("signed in as", w.AuthenticatedAs.String())
		add("acting as", self)
	}
	add("impersonation", string(w.Impersonation))
	add("kind", w.Kind)
	add("agent of", w.AgentOf.String())
	add("e-mail", w.Email)
	kind := strings.NewReplacer("api", "API", "_", " ").Replace(w.Credential.Kind)
	add("credential", kind+" "+(&named{w.Credential.ID, w.Credential.Name}).String())
	add("permission scopes", strings.Join(w.Credential.Scopes, ", "))
	if at := w.Credential.ExpiresAt; at != 0 {
		add("expires", time.UnixMicro(int64(at)).UTC().Format(time.RFC3339))
	}
	add("server", strings.Join(w.Servers, ", "))
	add("organization", w.Org.String())
	add("environment", w.Environment.String())
	add("roles", strings.Join(w.Roles, ", "))
	add("permissions", strings.Join(slicesx.Strings(w.Permissions), ", "))
	for _, t := range w.Organizations {
		role := string(t.Role)
		if t.Accepted != nil && !*t.Accepted {
			role += " (offered)"
		}
		add("member of", (&named{t.ID, t.Name}).String()+" as "+role)
	}
	return output.Columns(rows)
}
