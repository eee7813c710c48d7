package op

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/urn"
)

// Agent is a principal that makes a call with a part of its user's rights.
type Agent struct {
	ID urn.ID
	// EnvironmentID is the environment to which its commands are confined; empty if they are not.
	EnvironmentID urn.ID
	// CreatorScopes are the permission scopes of the credential that created it. They apply in addition to Caller.Scopes.
	CreatorScopes []keyscope.Scope
}

// Delegable allows a command to agents. A rollback must be able to undo it.
func (a Access) Delegable() Access {
	a.delegable = true
	return a
}

// Confinable is Delegable for a command that agents can also run if they are confined to an environment. It may change only objects
// about which it asks the Authorizer.
func (a Access) Confinable() Access {
	a.delegable, a.confinable = true, true
	return a
}

// Delegable reports whether an agent can run an operation: a command that is declared so, or an Impersonable query or feed.
func Delegable(o *Operation) bool {
	if o.Kind == KindCommand {
		return o.rule.delegable
	}
	return Impersonable(o)
}

// Permits reports whether the caller's credential can be used for an operation. It does not look at levels, permissions and rules.
func (c *Caller) Permits(o *Operation) bool { return c.deniedToAgent(o) == nil && c.keyPermits(o) }

// deniedToAgent returns the decision for an operation that the calling agent cannot run, and nil otherwise.
func (c *Caller) deniedToAgent(o *Operation) *Decision {
	switch {
	case c.Agent == nil:
		return nil
	case !Delegable(o):
		return &Decision{Visible: true, NotDelegable: true}
	case c.Agent.EnvironmentID != "" && o.Kind == KindCommand && !o.rule.confinable:
		return &Decision{Visible: true, Confined: true}
	}
	return nil
}

// AgentOf returns the calling agent if it acts for the principal; empty otherwise.
func (c *Caller) AgentOf(principal urn.ID) urn.ID {
	if c.Agent == nil || principal != c.ID {
		return ""
	}
	return c.Agent.ID
}

// Confinement returns the environment to which the calling agent is confined; empty for all other callers.
func (c *Caller) Confinement() urn.ID {
	if c.Agent == nil {
		return ""
	}
	return c.Agent.EnvironmentID
}

// Accountable returns the principal for whose limits the call counts: the actor, or the user of an agent.
func (c *Caller) Accountable() urn.ID {
	if c.Agent != nil {
		return c.ID
	}
	return c.Actor()
}

var confined = fault.Reason("agent-confined", "this agent can only change the objects in its environment; ask its user to do this")

var published = fault.Reason("agent-public-object", "the object is shared into a public scope, so an agent cannot change it or its files; ask the agent's user to do it")

// Confined returns the error for a command of an agent outside its environment.
func Confined(action string, target Target) error {
	return Request{Action: action, Target: target}.demand(Decision{Visible: true, Confined: true})
}
