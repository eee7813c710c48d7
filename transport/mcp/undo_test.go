package mcp_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestUndoByField(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	agent := n.agent(alice)
	id := n.note(alice, object{"a": 0, "b": 0})["id"]
	patch := func(token string, fields object) any {
		return n.call(token, "update_object", object{"id": id, "patch": fields})["request_id"]
	}

	first := patch(agent, object{"a": 1})
	second := patch(agent, object{"b": 1})
	patch(alice, object{"b": 2})
	for request, want := range map[any]bool{first: true, second: false} {
		for _, isDryRun := range []bool{true, false} {
			out, _ := n.try(agent, "undo", object{"request_id": request, "dry_run": isDryRun})
			if got := strings.Contains(marshal(t, out), "mode fields"); got != want {
				t.Errorf("undo returned %v, want a suggestion of the mode fields: %t", out, want)
			}
		}
	}

	n.call(agent, "undo", object{"request_id": first, "mode": "fields", "split": true})
	testkit.EqualText(t, marshal(t, n.call(alice, "get_object", object{"id": id})["data"]), `{"a":0,"b":2}`)
}

func TestUndoSuggestsTheModeFieldsToAnAgentWithHiddenFields(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	agent := n.agent(alice)
	bob := n.User("bob")
	scope := n.Call(bob, "scope.create", `{"name":"Team"}`)["id"]
	offer := n.Call(bob, "scope.add_member", `{"id":%q,"principal_id":"alice","role":"admin"}`, scope)["id"]
	n.Call(n.As(alice), "offer.accept", `{"id":%q}`, offer)

	const hide = `{"name":"h","rule_type":"redaction","effect":"deny","scope_id":%q,` +
		`"conditions":{"redactions":{"who":{"strategy":"omit"}}}}`
	rule := n.Call(bob, "rule.create", hide, scope)["id"]
	n.Call(bob, "rule.bind", `{"id":%q,"target_type":"scope","target_id":%q}`, rule, scope)

	for _, level := range []string{"admin", "write"} {
		const note = `{"type":"note","data":{"n":1,"who":"x"},"scope_id":%q,"level":%q}`
		id := n.Call(bob, "object.create", note, scope, level)["id"]
		request := n.call(agent, "update_object", object{"id": id, "patch": object{"n": 2}})["request_id"]

		out, _ := n.try(agent, "undo", object{"request_id": request})
		testkit.Contains(t, marshal(t, out), "mode fields")
	}
}

func TestUndoByScopeKeepsChangesOfOthers(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	bob := n.Token("bob")
	id := n.note(alice, object{"by": "alice"})["id"]
	scope := n.call(alice, "create_scope", `{"name":"Team"}`)["id"]
	write := func(operation string, input object) object { return object{"operation": operation, "input": input} }
	admin := object{"id": scope, "principal_id": "bob", "role": "admin"}
	n.call(alice, "write_operation", write("scope.add_member", admin))
	n.call(alice, "write_operation", write("scope.project", object{"id": scope, "object_id": id, "level": "write"}))

	since := n.Clock.Now()
	foreign := n.call(bob, "update_object", object{"id": id, "patch": object{"by": "bob"}})["request_id"]
	entry := mcpList(n.call(alice, "list_audit", object{"request_id": foreign})["items"])[0]["id"]
	byEntry := write("rollback.create", object{"entry_id": entry, "mode": "fields"})
	n.refused(alice, "write_operation", byEntry, "permission-denied", "input/entry_id")

	byScope := object{"scope_id": scope, "since": since, "mode": "fields", "partial": true}
	n.refused(alice, "write_operation", write("rollback.create", byScope), "permission-denied", "input/scope_id")
	n.try(n.agent(alice), "write_operation", write("rollback.create", byScope))
	for _, blank := range []any{"", " ", nil} {
		byScope["request_id"] = blank
		n.try(alice, "write_operation", write("rollback.create", byScope))
	}

	testkit.EqualText(t, marshal(t, n.call(alice, "get_object", object{"id": id})["data"]), `{"by":"bob"}`)
}
