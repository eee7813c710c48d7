package rules

import (
	"slices"

	"github.com/weir-store/weir/core/op"
)

// Subject is a set of the things that a call can show to rules. Every call also shows its caller and its environment.
type Subject uint8

// The things that calls are about.
const (
	// OnObject is an object, with the scopes through which the caller has access to it.
	OnObject Subject = 1 << iota
	// OnOwnObject is an object without these scopes, since the caller has its right in another way, such as ownership.
	OnOwnObject
	// OnNewObject is the type of an object that is created, with its organization and its environment.
	OnNewObject
	// OnScope is a scope or an organization, and OnOrg only the latter.
	OnScope
	OnOrg
	// OnSecret is the type secret, with the scope of the secret and of the call.
	OnSecret
	// OnEnv is the scope of an environment. Its members have no access through other scopes.
	OnEnv
)

// Sets of subjects.
const (
	Objects    = OnObject | OnOwnObject | OnNewObject
	AnySubject = Objects | OnScope | OnOrg | OnSecret | OnEnv
)

// Action describes how rules see the calls with an action.
type Action struct {
	Name string
	// On are the subjects of the calls that users mean by the name, and Also the subjects of further calls.
	On, Also Subject
	// AlsoAsEffect is set if the further calls have the action only as an effect.
	AlsoAsEffect bool
	// Gap describes the calls that users mean if a rule reaches only the further ones, and Instead is the action to deny
	// then.
	Gap, Instead string
	// Except describes calls that show no subject although others with the action do. Only a rule on their caller or on
	// their environment denies them.
	Except string
	// InOrg is set if the rules that are bound to an organization and name the action apply to all of its objects,
	// unless they have effects: false.
	InOrg bool
	// Connectors is set if rules apply when a connector performs the action, and Anonymous if its calls need no caller
	// that rules could match.
	Connectors, Anonymous bool
	// HostsOnly is set if rules deny the action to no other callers than host applications.
	HostsOnly bool
	// Implies are further actions that a call on an object has, and ImpliesEffects those that count only as its effects.
	Implies, ImpliesEffects []string
	// Object and Scope are the levels that access.check requires; None if it does not accept the action there.
	Object, Scope op.Level
}

// actions lists the pairs of action and subject that rules can deny. rule.evaluate, rule.explain, access.check, the
// findings of rules and the manual derive from it, and tests compare it with real calls. A rule can deny any other
// action only to a principal or in an environment.
var actions = []Action{
	{Name: "read", On: OnObject | OnScope, Connectors: true, Object: op.Read, Scope: op.Read},
	{
		Name: "list", Also: OnObject | OnScope, Object: op.Read, Scope: op.Read,
		Gap: "denies lists of members and shares, but not lists of objects", Instead: "read",
	},
	{
		Name: "export",
		Gap:  "denies exports of the audit trail, of reports and of users, but not exports of objects", Instead: "read",
	},
	{
		Name: "create", On: OnNewObject, Also: OnObject | OnScope, InOrg: true, Connectors: true,
		Gap: "denies only files, events, jobs and similar records, and objects in environments, " +
			"since any other object exists before it is shared",
		Instead: "projection",
	},
	{Name: "update", On: OnObject, Also: OnScope, Connectors: true, Object: op.Write, Scope: op.Admin},
	{Name: "delete", On: OnObject, Also: OnScope, Object: op.Admin},
	{Name: "restore", On: OnObject, Object: op.Admin},
	{Name: "purge", On: OnOwnObject, InOrg: true, Implies: []string{"delete"}},
	{Name: "rollback", On: OnObject | OnScope, Object: op.Admin, Scope: op.Own},
	{Name: "ownership_transfer", On: OnOwnObject | OnOrg, Object: op.Own},
	{
		Name: "projection", On: OnOwnObject | OnScope, Also: OnObject, AlsoAsEffect: true,
		Object: op.Own, Scope: op.Write,
		Gap: "denies only the tuples and links that members create, " +
			"since a share checks the object and the scope separately",
	},
	{Name: "revoke", On: OnOwnObject | OnScope, Object: op.Own, Scope: op.Admin},
	{Name: "file_link", On: OnObject, Object: op.Read},
	{Name: "tuple_create", On: OnOwnObject | OnScope, ImpliesEffects: []string{"projection"}},
	{Name: "tuple_delete", On: OnOwnObject | OnScope},
	{Name: "share_create", On: OnObject | OnScope, ImpliesEffects: []string{"projection"}},
	{Name: "share_revoke", On: OnObject | OnScope, Except: "the revocation of a link by its creator"},
	{Name: "access_check", On: OnObject | OnScope},
	{Name: "rule_change", On: OnOwnObject | OnScope, Object: op.Own, Scope: op.Admin},
	{Name: "promotion", On: OnObject | OnScope, ImpliesEffects: []string{"create"}},
	{Name: "stage_transition", On: OnObject | OnScope},
	{Name: "deploy", On: OnObject | OnScope},
	{Name: "membership_change", On: OnScope, Scope: op.Admin},
	{Name: "scope_create", On: OnScope, Scope: op.Admin},
	{Name: "scope_modify", On: OnScope, Scope: op.Admin},
	{Name: "lifecycle_change", On: OnScope, Scope: op.Own},
	{Name: "scope_dissolve", On: OnScope, Scope: op.Own},
	{Name: "secret_read", On: OnSecret},
	{Name: "secret_resolve", On: OnSecret},
	{Name: "archive", On: OnScope, Except: "the calls for webhooks, schedules and notification rules"},
	{Name: "resume", On: OnOrg, Except: "the calls for webhooks, schedules and notification rules"},
	{Name: "suspend", On: OnOrg, Except: "the suspension of a plugin"},
	{Name: "uninstall"},
	{Name: "env_discard", On: OnEnv | OnOrg},
	{Name: "env_merge", On: OnEnv},
	{Name: "env_snapshot", On: OnEnv},
	{
		Name: "invitation_decline", Also: OnOrg, HostsOnly: true,
		Gap: "denies only the calls of host applications, since an invitee can always decline",
	},
	{Name: "login", Anonymous: true},
	{Name: "refresh", Anonymous: true},
	{Name: "share_use", Anonymous: true},

	// The general terms, which rules do not store.
	{Name: "write", Object: op.Write, Scope: op.Write},
	{Name: "share", Object: op.Own, Scope: op.Write},
}

// These actions have no other property than their subject.
var (
	scopeActions = []string{"deploy_cancel", "deploy_start", "gate_check", "secret_create"}
	orgActions   = []string{
		"activate", "approve", "connector_accept", "connector_invite", "env_spawn", "invitation_accept",
		"invitation_create", "invitation_revoke", "plugin_retry", "reject", "repin", "retry",
	}
)

// Actions returns all actions that have a property.
func Actions() []Action {
	all := slices.Clone(actions)
	for _, name := range slices.Concat(scopeActions, orgActions) {
		all = append(all, ActionOf(name))
	}

	return all
}

// ActionOf returns the properties of an action, or of a general term.
func ActionOf(name string) Action {
	if i := slices.IndexFunc(actions, func(a Action) bool { return a.Name == name }); i >= 0 {
		return actions[i]
	}

	switch {
	case slices.Contains(scopeActions, name):
		return Action{Name: name, On: OnScope}
	case slices.Contains(orgActions, name):
		return Action{Name: name, On: OnOrg}
	}

	return Action{Name: name}
}

// IsGeneralTerm reports whether rules store other actions in the place of the name.
func (a Action) IsGeneralTerm() bool { return !slices.Contains(ruleActions(a.Name), a.Name) }
