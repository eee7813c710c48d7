package access

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/urn"
)

// Question asks whether a principal may perform an action.
type Question struct {
	PrincipalID urn.ID    `json:"principal_id,omitempty" op:"id=principal" doc:"the principal; yourself when absent"`
	Action      string    `json:"action" op:"required,min=1,max=64" doc:"read, list, write, update, delete, restore, rollback, ownership_transfer, share, projection, file_link, revoke, rule_change; for scopes also membership_change, scope_create, scope_modify, lifecycle_change, scope_dissolve"`
	ObjectID    urn.ID    `json:"object_id,omitempty" op:"id=obj" doc:"the object; specify either this or scope_id"`
	ScopeID     urn.ID    `json:"scope_id,omitempty" op:"id=scp|org" doc:"the scope; specify either this or object_id"`
	Paths       *[]string `json:"paths,omitempty" op:"max=64,words,schema=2" doc:"for an update of an object: the paths in its data that change, such as data.status; rules with the condition paths match only then"`
	Admit       string    `json:"admit,omitempty" op:"header=Weir-Admit,enum=objects,schema=3" doc:"for access.check: objects also admits a key whose permission scopes lack this operation, if it asks about its own access to an object, for an action that its scopes include"`
}

func (q *Question) target() op.Target {
	if q.ObjectID != "" {
		return op.Object(q.ObjectID)
	}
	return op.Scope(q.ScopeID)
}

// action returns the name of the action in the audit trail, which rules match.
func (q *Question) action() string {
	object, scope := rules.AuditActions(q.Action)
	if q.ObjectID != "" {
		return object
	}
	return scope
}

// need returns the level that the action requires on the target, or None for an unknown action.
func (q *Question) need() op.Level {
	a := rules.ActionOf(q.Action)
	if q.ObjectID != "" {
		return a.Object
	}

	return a.Scope
}

func (q *Question) validate() *fault.Fault {
	if (q.ObjectID == "") == (q.ScopeID == "") {
		return fault.InvalidInput("/object_id", "one-of", "specify either object_id or scope_id, but not both")
	}
	if q.need() != op.None {
		return validatePaths(q.Paths, q.ObjectID != "" && q.action() == "update")
	}
	var legal []string
	for _, a := range rules.Actions() {
		if other := (&Question{Action: a.Name, ObjectID: q.ObjectID}); other.need() != op.None {
			legal = append(legal, a.Name)
		}
	}
	return fault.InvalidAs("/action", "unknown-action", "must be one of "+strings.Join(legal, ", "))
}
