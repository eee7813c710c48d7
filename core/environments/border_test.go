package environments_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
)

func TestAdministratorWithoutARole(t *testing.T) {
	w := newEnvironmentWorld(t)
	for name, in := range map[string]environmentObject{"object.create": note("x"), "object.list": {}, "object.count": {}, "object.export": {}} {
		foreign := w.Refused(fault.NotFound, w.Admin(), name, with(in, "environment_id", w.env))
		w.equal(foreign, w.Refused(fault.NotFound, w.Admin(), name, with(in, "environment_id", "env"+unknown)))
	}
}

// bind binds a new rule that denies something to a scope.
func (w *environmentWorld) bind(scope string, conditions environmentObject) {
	w.t.Helper()
	rule := w.id(w.alice, "rule.create", environmentObject{"name": "no", "rule_type": "access", "effect": "deny", "conditions": conditions, "scope_id": scope})
	w.Call(w.alice, "rule.bind", environmentObject{"id": rule, "target_type": "scope", "target_id": scope})
}

func TestRulesOnScopesSeeTheType(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.bind(w.home, environmentObject{"action": "create", "object_type": "invoice"})
	w.inside(w.bob, "allowed")
	w.Refused(fault.PermissionDenied, w.bob, "object.create", with(note("x"), "type", "invoice", "environment_id", w.env))
	w.bind(w.team, environmentObject{"action": "promotion", "object_type": "note"})
	w.Refused(fault.PermissionDenied, w.alice, "environment.promote", w.promotion(w.doc))
	w.Call(w.alice, "environment.promote", w.it("object_ids", []string{w.doc}))
}

func TestMembersKeepTheEventsOfAPromotedObject(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.Call(w.alice, "event.emit", environmentObject{"type": "custom.checked", "scope_id": w.home, "target_id": w.doc})
	w.equal(len(w.column(w.alice, "event.list", environmentObject{"type": "custom.*"}, "type")), 0)
	w.Call(w.alice, "environment.promote", w.promotion(w.doc))
	w.hidden(w.bob, w.doc)
	inHome := environmentObject{"scope_id": w.home, "type": "object.*"}
	w.equal(len(w.column(w.bob, "event.list", inHome, "type")), 2)
	w.Call(w.alice, "scope.remove_member", environmentObject{"id": w.home, "principal_id": bob})
	w.equal(len(w.column(w.bob, "event.list", inHome, "type")), 0)
}

// Only an owner can end the rule of an object, and an object in an environment has none.
func TestRuleOfTheObjectPreventsItsReturn(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.Call(w.alice, "environment.promote", w.promotion(w.doc))
	rule := w.id(w.alice, "rule.create", environmentObject{"name": "no", "rule_type": "access", "effect": "deny", "conditions": environmentObject{"action": "update"}, "object_id": w.doc})
	w.Call(w.alice, "rule.bind", environmentObject{"id": rule, "target_type": "object", "target_id": w.doc})
	w.Refused(fault.RollbackConflict, w.alice, "rollback.create", w.undo("promotion"))
}

func TestOnlyThePromoterRedoesAPromotion(t *testing.T) {
	w := newEnvironmentWorld(t)
	w.join(w.home, carol, "owner")
	w.Call(w.alice, "environment.promote", w.it("object_ids", []string{w.doc}))
	w.Call(w.alice, "rollback.create", w.undo("promotion"))
	redo := w.undo("rollback")
	w.Refused(fault.PreconditionFailed, w.carol, "rollback.create", redo)
	w.Call(w.alice, "rollback.create", redo)
	got := w.get(w.alice, w.doc)
	w.equal([]any{got["owner_id"], got["environment_id"]}, []any{alice, nil})
}

func TestDeclinedOwnershipDiscards(t *testing.T) {
	w := newEnvironmentWorld(t)
	offer := w.id(w.alice, "scope.add_member", environmentObject{"id": w.home, "principal_id": carol, "role": "owner"})

	// An offered owner replaces the last one only while the cluster trusts all users.
	w.Call(w.Admin(), "cluster.configure", environmentObject{"trust_all_users": true})
	w.Call(w.alice, "scope.leave", environmentObject{"id": w.home})
	w.Call(w.Admin(), "cluster.configure", environmentObject{"trust_all_users": false})

	w.Call(w.carol, "offer.decline", environmentObject{"id": offer})
	w.hidden(w.bob, w.doc)
	w.equal(len(w.entries("env_discard", "id")), 1)
}
