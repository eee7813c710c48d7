package access

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/urn"
)

// actions lists the level that each action requires on an object and on a scope; None if the action
// does not exist there. It contains the actions of the audit trail, which rules match, and the
// general terms that callers use.
var actions = []struct {
	name          string
	object, scope op.Level
}{
	{"read", op.Read, op.Read},
	{"list", op.Read, op.Read},
	{"write", op.Write, op.Write},
	{"update", op.Write, op.Admin},
	{"delete", op.Admin, op.None},
	{"restore", op.Admin, op.None},
	{"rollback", op.Admin, op.Own},
	{"ownership_transfer", op.Own, op.None},
	{"share", op.Own, op.Write},
	{"projection", op.Own, op.Write},
	{"file_link", op.Read, op.None},
	{"revoke", op.Own, op.Admin},
	{"membership_change", op.None, op.Admin},
	{"scope_create", op.None, op.Admin},
	{"scope_modify", op.None, op.Admin},
	{"lifecycle_change", op.None, op.Own},
	{"scope_dissolve", op.None, op.Own},
	{"rule_change", op.Own, op.Admin},
}

// Question asks whether a principal may perform an action.
type Question struct {
	PrincipalID urn.ID    `json:"principal_id,omitempty" op:"id=principal" doc:"the principal; yourself when absent"`
	Action      string    `json:"action" op:"required,min=1,max=64" doc:"read, list, write, update, delete, restore, rollback, ownership_transfer, share, projection, file_link, revoke, rule_change; for scopes also membership_change, scope_create, scope_modify, lifecycle_change, scope_dissolve"`
	ObjectID    urn.ID    `json:"object_id,omitempty" op:"id=obj" doc:"the object; specify either this or scope_id"`
	ScopeID     urn.ID    `json:"scope_id,omitempty" op:"id=scp|org" doc:"the scope; specify either this or object_id"`
	Paths       *[]string `json:"paths,omitempty" op:"max=64,words,schema=2" doc:"for an update of an object: the paths in its data that change, such as status; rules with the condition paths match only then"`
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
	for _, a := range actions {
		switch {
		case a.name != q.Action:
		case q.ObjectID != "":
			return a.object
		default:
			return a.scope
		}
	}
	return op.None
}

func (q *Question) validate() *fault.Fault {
	if (q.ObjectID == "") == (q.ScopeID == "") {
		return fault.InvalidInput("/object_id", "one-of", "specify either object_id or scope_id, but not both")
	}
	if q.need() != op.None {
		return validatePaths(q.Paths, q.ObjectID != "" && q.action() == "update")
	}
	var legal []string
	for _, a := range actions {
		if other := (&Question{Action: a.name, ObjectID: q.ObjectID}); other.need() != op.None {
			legal = append(legal, a.name)
		}
	}
	return fault.InvalidAs("/action", "unknown-action", "must be one of "+strings.Join(legal, ", "))
}
