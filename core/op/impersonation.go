package op

import (
	"strings"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// ImpersonationDenied is the audit action for calls that are not allowed during an impersonation.
const ImpersonationDenied = "admin.impersonation.denied"

// Metadata of audit entries made during an impersonation: the impersonated user and the id of the
// impersonation.
const (
	FactOnBehalfOf    = "on_behalf_of"
	FactImpersonation = "impersonation_id"
)

// Impersonation permits a principal to act as a user until it expires.
type Impersonation struct {
	ID        urn.ID     `json:"id" doc:"id of the impersonation; send it in the Impersonation header together with your own credential"`
	UserID    urn.ID     `json:"user_id" doc:"the impersonated user"`
	ExpiresAt state.Time `json:"expires_at" doc:"when the impersonation expires"`
	// ActorID is the impersonating principal. Writes permits commands.
	ActorID urn.ID `json:"-"`
	Writes  bool   `json:"-"`
}

// Actor returns the principal that makes the call. During an impersonation this is the
// impersonating principal, not the user; likewise for an agent.
func (c *Caller) Actor() urn.ID {
	switch {
	case c.Impersonation != nil:
		return c.Impersonation.ActorID
	case c.Agent != nil:
		return c.Agent.ID
	}
	return c.ID
}

// OnBehalfOf returns the impersonated user or the user of an agent; empty if the caller acts as itself.
func (c *Caller) OnBehalfOf() urn.ID {
	if c.Actor() == c.ID {
		return ""
	}
	return c.ID
}

// Delegate returns the agent or impersonator that runs the command; empty if the caller acts as itself. A record that stores
// Caller.ID in a member such as granted_by stores this beside it, as granted_by_actor.
func (tx *Tx) Delegate() urn.ID {
	if tx.Caller.OnBehalfOf() == "" || !feature.DelegateNames.Enabled(tx) {
		return ""
	}
	return tx.Caller.Actor()
}

// Impersonable reports whether an operation is available during an impersonation. Commands must be
// declared so with Access.Impersonable. Queries and feeds are available if ordinary users can call them and
// they do not concern credentials. Administrative operations, local operations and byte streams are not
// available.
func Impersonable(o *Operation) bool {
	switch {
	case o.Kind == KindCommand:
		return o.rule.impersonable
	case o.Kind == KindQuery || o.Feed != nil || o.Composite:
		return (o.rule.kind == ruleAnyone || o.rule.kind == ruleMay) && !o.credentials && !strings.HasPrefix(o.Path, "/v1/admin/")
	}
	return false
}

// deniedByImpersonation reports whether the caller's impersonation excludes the operation.
func (c *Caller) deniedByImpersonation(o *Operation) bool {
	return c.Impersonation != nil && c.OnBehalfOf() != "" && (!Impersonable(o) || o.Kind == KindCommand && !c.Impersonation.Writes)
}
