package mcp_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// instructions returns the instructions of the server, which must be equal in both forms of the handshake.
func (n *node) instructions(token string, headers ...string) string {
	n.tb.Helper()
	const initialize = `{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","capabilities":{},"clientInfo":{"name":"test","version":"1"}}}`
	text := n.result(n.post(token, initialize, headers...))["instructions"].(string)
	testkit.EqualText(n.tb, n.result(n.send(token, "server/discover", "", "", headers...))["instructions"], text)
	return text
}

// listed returns the data of the objects in a result.
func (n *node) listed(out object) string {
	var data []string
	for _, item := range mcpList(out["items"]) {
		data = append(data, marshal(n.tb, item["data"]))
	}
	return strings.Join(data, " ")
}

func TestToolsInABranch(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"agent", "header"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			n := start(t)
			alice := n.Token("alice")
			one, two := n.note(alice, object{"n": 1})["id"], n.note(alice, object{"n": 2})["id"]
			made := testkit.Call(t, n.As(alice), op.Call{Op: "agent.create"}, object{"name": "tidy", "branch": true})
			token, branch := made["token"].(string), made["environment_id"].(string)
			var headers []string
			if way == "header" {
				token, headers = alice, []string{"Weir-Environment", branch}
			}
			call := func(tool string, arguments any) object { return n.call(token, tool, arguments, headers...) }
			if text := n.instructions(token, headers...); !strings.Contains(text, "proposals") || strings.Contains(n.instructions(alice), "proposals") {
				t.Errorf("only the instructions in the branch should mention proposals: %s", text)
			}
			if tools := marshal(t, n.result(n.send(token, "tools/list", "", "", headers...))); strings.Contains(tools, "create_scope") {
				t.Error("tools/list has a tool that a branch refuses")
			}
			if found := marshal(t, call("find_operations", `{"query":"pipeline move"}`)); strings.Contains(found, `"pipeline.move"`) {
				t.Error("find_operations offers a command that a branch refuses")
			}

			deletion := call("delete_object", object{"id": two})
			for _, out := range []object{
				deletion,
				call("update_object", object{"id": one, "patch": object{"n": 10}}),
				call("create_object", object{"type": "note", "data": object{"n": 3}}),
				call("write_operation", object{"operation": "object.update", "input": object{"id": one, "data": object{"n": 11}}}),
			} {
				if out["branch_id"] != branch || !strings.Contains(marshal(t, out["note"]), "reviewed") {
					t.Errorf("the result does not report a proposal: %v", out)
				}
			}
			testkit.EqualText(t, call("get_object", object{"id": one, "pointer": "/n"})["data"], 11)
			testkit.EqualText(t, n.listed(call("list_objects", `{}`)), `{"n":11} {"n":3}`)
			testkit.EqualText(t, n.listed(call("list_objects", `{"filter":"data.n > 5"}`)), `{"n":11}`)
			testkit.EqualText(t, call("read_operation", `{"operation":"object.count"}`)["count"], 2)
			testkit.EqualText(t, len(mcpList(call("read_operation", object{"operation": "environment.diff", "input": object{"id": branch}})["items"])), 3)
			testkit.EqualText(t, len(mcpList(call("list_audit", object{"request_id": deletion["request_id"]})["items"])) > 0, true)
			testkit.EqualText(t, n.listed(n.call(alice, "list_objects", `{}`)), `{"n":1} {"n":2}`)

			call("undo", object{"request_id": deletion["request_id"]})
			testkit.EqualText(t, n.listed(call("list_objects", `{}`)), `{"n":11} {"n":2} {"n":3}`)
			n.refused(alice, "write_operation", `{"operation":"environment.merge"}`, "permission-denied", "operation")
		})
	}
}

func TestToolsListTheEnvironmentOfAConfinedAgent(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	n.note(alice, object{"in": "outside"})
	environment := testkit.Call(t, n.As(alice), op.Call{Op: "environment.create"}, object{"name": "try"})["id"].(string)
	token := testkit.Call(t, n.As(alice), op.Call{Op: "agent.create"}, object{"name": "drafter", "environment_id": environment})["token"].(string)
	n.note(token, object{"in": "first"})
	n.note(token, object{"in": "second"})

	page := n.call(token, "list_objects", `{"limit":1}`)
	testkit.EqualText(t, []any{n.listed(page), page["environment_id"]}, []any{`{"in":"first"}`, environment})
	testkit.EqualText(t, n.listed(n.call(token, "list_objects", object{"cursor": page["next_cursor"]})), `{"in":"second"}`)
	testkit.EqualText(t, n.listed(n.call(token, "list_objects", `{"search":"second"}`)), `{"in":"second"}`)
	testkit.EqualText(t, n.call(token, "read_operation", `{"operation":"object.count"}`)["count"], 2)
	testkit.EqualText(t, n.listed(n.call(token, "list_objects", `{"environment_id":"none"}`)), `{"in":"outside"}`)
	testkit.EqualText(t, n.listed(n.call(alice, "list_objects", `{}`)), `{"in":"outside"}`)
	testkit.EqualText(t, strings.Contains(n.instructions(token), environment), true)
}
