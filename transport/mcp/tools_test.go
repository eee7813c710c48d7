package mcp_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	allTools = "create_object create_principal create_scope delete_object find_operations get_object health_check list_audit list_objects list_types " +
		"read_file read_operation undo update_object update_objects write_operation"
	readTools = "find_operations get_object health_check list_audit list_objects list_types read_file read_operation"
)

// unportable matches what common clients reject in a schema.
var unportable = regexp.MustCompile(`"(\$ref|\$schema|oneOf|anyOf|allOf|additionalProperties)":|"type":\[`)

func TestToolList(t *testing.T) {
	t.Parallel()
	n := start(t)
	w := n.send(n.Root, "tools/list", "", "")
	t.Logf("tools/list has %d bytes", w.Body.Len())
	if w.Body.Len() > 14_500 || unportable.Match(w.Body.Bytes()) {
		t.Errorf("the list is too large, or has a schema that clients reject: %s", w.Body)
	}
	for _, tool := range mcpList(n.result(w)["tools"]) {
		name, hints := tool["name"].(string), tool["annotations"].(object)
		reads, arguments := strings.Contains(readTools, name), tool["inputSchema"].(object)["properties"].(object)
		if hints["readOnlyHint"] != reads || hints["destructiveHint"] != (!reads && !strings.HasPrefix(name, "create_")) || (arguments["idempotency_key"] == nil) != reads {
			t.Errorf("%s: %v, %v", name, hints, arguments)
		}
		for argument, schema := range arguments { // Gemini skips a tool without these
			if s := schema.(object); s["type"] == nil || s["type"] == "array" && s["items"].(object)["type"] == nil {
				t.Errorf("%s of %s lacks a type", argument, name)
			}
		}
	}
	testkit.EqualText(t, n.names(n.Root, "tools"), allTools)
	testkit.EqualText(t, n.names(n.Token("alice"), "tools"), strings.Replace(allTools, "create_principal ", "", 1))
	testkit.EqualText(t, n.names(n.key("root", "*.read"), "tools"), readTools)
	testkit.EqualText(t, n.names(n.key("root", "object.create"), "tools"), "create_object find_operations health_check write_operation")
	testkit.EqualText(t, n.names(n.key("root", "key.create"), "tools"), "find_operations health_check")
	n.refused(n.key("root", "*.read"), "create_object", `{"type":"note","data":{}}`, "insufficient-scope", "")
}

// delegable are the commands of agents.
var delegable = strings.Fields(`object.create object.create_many object.import object.upsert object.update object.patch object.modify object.delete object.restore
	scope.create scope.project scope.add_member pipeline.move rollback.create file.update file.delete
	environment.create environment.update environment.snapshot environment.restore environment.promote environment.discard`)

// passed returns the operations that a generic tool accepts, unless their example fails with one of the codes.
func (n *node) passed(token, tool string, refusals ...any) (names []string) {
	n.tb.Helper()
	for _, o := range n.Catalog.Operations() {
		out, _ := n.try(token, tool, object{"operation": o.Name, "input": o.Example})
		if out["field"] != "operation" && !slices.Contains(refusals, out["code"]) {
			names = append(names, o.Name)
		}
	}
	return names
}

func TestReachOfRootKey(t *testing.T) {
	t.Parallel()
	n := start(t)
	testkit.EqualText(t, n.passed(n.Root, "write_operation"), slices.Sorted(slices.Values(append(slices.Clone(delegable), "principal.create"))))
	for _, name := range n.passed(n.Root, "read_operation") {
		if o, _ := n.Catalog.Lookup(name); o.Kind != op.KindQuery || !op.Impersonable(o) {
			t.Errorf("read_operation reaches %s", name)
		}
	}
	for _, name := range []string{"key.create", "secret.resolve", "key.list", "event.stream", "file.put", "file.get", "file.link", "upload.create", "upload.get"} {
		n.refused(n.Root, "write_operation", object{"operation": name}, "permission-denied", "operation")
		n.refused(n.Root, "read_operation", object{"operation": name}, "permission-denied", "operation")
	}
	retain := object{"id": n.note(n.Root, object{})["id"], "path": "a", "retain_until": "2100-01-01T00:00:00Z"}
	n.refused(n.Root, "write_operation", object{"operation": "file.update", "input": retain}, "permission-denied", "input/retain_until")
}

func TestAgent(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	since := n.Clock.Now()
	made := testkit.Call(t, n.As(alice), op.Call{Op: "agent.create"}, object{"name": "assistant"})
	token := made["token"].(string)
	testkit.EqualText(t, n.names(token, "tools"), strings.Replace(allTools, "create_principal ", "", 1))
	own, written := n.note(alice, object{}), n.note(token, object{})
	testkit.EqualText(t, written["owner_id"], "alice")
	out, _ := n.try(token, "undo", object{"request_id": own["request_id"]})
	if len(mcpList(n.call(alice, "list_objects", `{}`)["items"])) != 2 {
		t.Errorf("the agent has undone a change of its user: %v", out)
	}
	n.call(token, "undo", object{"request_id": n.call(token, "delete_object", object{"id": own["id"]})["request_id"]})
	n.call(token, "undo", object{"since": since})
	if left := mcpList(n.call(alice, "list_objects", `{}`)["items"]); len(left) != 1 || left[0]["id"] != own["id"] {
		t.Errorf("after the undo: %v", left)
	}
	testkit.EqualText(t, n.passed(token, "write_operation", "insufficient-scope", "permission-denied"),
		"[object.create object.create_many object.delete object.import object.modify object.patch object.restore object.update object.upsert rollback.create scope.create]")
}

func TestFaults(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.note(n.Root, object{"a": 1})["id"].(string)
	for _, c := range []struct{ tool, arguments, code, field, fix string }{
		{"get_object", `{}`, "validation-failed", "id", "Correct the argument"},
		{"get_object", `{"id":"7"}`, "invalid-id", "id", "prefix"},
		{"get_object", `{"id":"ID","path":"/a"}`, "validation-failed", "path", "id, version, include, scope_id, fields"},
		{"get_object", `{"id":"ID","pointer":"a"}`, "validation-failed", "pointer", ""},
		{"get_object", `{"id":"ID","pointer":"/b"}`, "not-found", "pointer", "shorter pointer"},
		{"get_object", `{"id":"ID","offset":-1}`, "validation-failed", "offset", ""},
		{"get_object", `[]`, "validation-failed", "", ""},
		{"update_object", `{"id":"ID","patch":{},"version":5}`, "version-conflict", "", "Read the current version"},
		{"create_object", `{"type":"note","data":"text"}`, "validation-failed", "data", ""},
		{"create_object", `{"type":"note","data":{},"idempotency_key":"1"}`, "idempotency-key-invalid", "idempotency_key", "UUID"},
		{"undo", `{}`, "validation-failed", "request_id", "since"},
		{"find_operations", `{"query":null}`, "validation-failed", "query", ""},
		{"read_operation", `{"operation":"object.drop"}`, "not-found", "operation", "find_operations"},
		{"read_operation", `{"operation":"object.delete","input":{"id":"ID"}}`, "validation-failed", "operation", "write_operation"},
		{"read_operation", `{"operation":"object.get","input":"text"}`, "validation-failed", "input", ""},
		{"read_operation", `{"operation":"object.get"}`, "validation-failed", "input/id", ""},
	} {
		if out := n.refused(n.Root, c.tool, strings.ReplaceAll(c.arguments, "ID", id), c.code, c.field); !strings.Contains(fmt.Sprint(out["fix"]), c.fix) {
			t.Errorf("%s %s has the fix %v", c.tool, c.arguments, out["fix"])
		}
	}
	n.refused(n.Token("alice"), "get_object", object{"id": id}, "not-found", "")
}

func TestWritesAndUndo(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	const create = `{"type":"note","data":{"n":9007199254740993,"price":1.10},"idempotency_key":"0123456789abcdef"}`
	made := n.call(alice, "create_object", create)
	n.note(alice, object{})
	again := n.call(alice, "create_object", create)
	if again["id"] != made["id"] || again["request_id"] != made["request_id"] || again["replayed"] != true {
		t.Errorf("first %v, then %v", made, again)
	}
	content := func() string { return marshal(t, n.call(alice, "get_object", object{"id": made["id"]})["data"]) }
	for _, write := range []struct {
		tool      string
		arguments object
	}{
		{"update_object", object{"id": made["id"], "patch": object{"n": 1}}},
		{"delete_object", object{"id": made["id"]}},
		{"write_operation", object{"operation": "object.update", "input": object{"id": made["id"], "data": object{}}}},
	} {
		undone := n.call(alice, "undo", object{"request_id": n.call(alice, write.tool, write.arguments)["request_id"]})
		testkit.EqualText(t, content(), `{"n":9007199254740993,"price":1.10}`)
		testkit.EqualText(t, undone["entry_count"], 1)
	}
	scope := n.call(alice, "create_scope", `{"name":"Team"}`)
	testkit.EqualText(t, n.call(alice, "undo", object{"request_id": scope["request_id"]})["success"], true)
	testkit.EqualText(t, n.call(n.Root, "create_principal", `{"id":"bob","kind":"user"}`)["id"], "bob")
}

// The owner of an object may roll back the changes of others over HTTP, but not by MCP.
func TestUndoCoversOnlyOwnChanges(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice, bob := n.Token("alice"), n.Token("bob")
	since := n.Clock.Now()
	id, scope := n.note(alice, object{"by": "alice"})["id"], n.call(alice, "create_scope", `{"name":"Team"}`)["id"]
	n.call(alice, "write_operation", object{"operation": "scope.add_member", "input": object{"id": scope, "principal_id": "bob", "role": "admin"}})
	n.call(alice, "write_operation", object{"operation": "scope.project", "input": object{"id": scope, "object_id": id, "level": "write"}})
	foreign := n.call(bob, "update_object", object{"id": id, "patch": object{"by": "bob"}})["request_id"]
	entry := mcpList(n.call(alice, "list_audit", object{"request_id": foreign})["items"])[0]["id"]
	n.refused(alice, "undo", object{"request_id": foreign}, "not-found", "request_id")
	n.refused(alice, "undo", object{"actor_id": "bob", "since": since}, "validation-failed", "actor_id")
	n.call(alice, "create_object", `{"type":"note","data":{}}`, "X-Request-Id", foreign.(string))
	for field, input := range map[string]object{
		"request_id": {"request_id": foreign}, "entry_id": {"entry_id": entry}, "actor_id": {"actor_id": "bob", "since": since},
		"target": {"target": id, "at": "1"}, "mode": {"actor_id": "alice", "since": since, "mode": "overwrite"}, "cascade": {"entry_id": entry, "cascade": true},
	} {
		n.refused(alice, "write_operation", object{"operation": "rollback.create", "input": input}, "permission-denied", "input/"+field)
	}
	if out := n.call(alice, "undo", object{"since": since}); !strings.Contains(marshal(t, out["reasons"]), "rollback-conflict") {
		t.Errorf("the changed object is not listed: %v", out)
	}
	left := mcpList(n.call(alice, "list_objects", `{}`)["items"])
	if len(left) != 1 || marshal(t, left[0]["data"]) != `{"by":"bob"}` {
		t.Errorf("after the undo: %v", left)
	}
}

func TestFindOperations(t *testing.T) {
	t.Parallel()
	n := start(t)
	find := func(token, query string) (names []string) {
		out := n.call(token, "find_operations", object{"query": query})
		for _, found := range mcpList(out["operations"]) {
			names = append(names, found["operation"].(string))
			if found["example"] == nil || unportable.MatchString(marshal(t, found["input_schema"])) {
				t.Errorf("%v", found)
			}
		}
		if len(names) > 10 || (len(names) == 0) != (out["hint"] != nil) {
			t.Errorf("%q: %v", query, out)
		}
		return names
	}
	for query, want := range map[string]string{
		"versions of an object": "object.versions", "Share an object": "scope.project", "who has access": "access.who", "restore a deleted object": "object.restore",
		"list the files of an object": "file.list",
	} {
		if names := find(n.Root, query); !slices.Contains(names[:min(3, len(names))], want) {
			t.Errorf("%q finds %v", query, names)
		}
	}
	for _, o := range n.Catalog.Operations() {
		want := o.Kind == op.KindQuery && op.Impersonable(o) && !o.Download && !o.Tus || slices.Contains(delegable, o.Name) || o.Name == "principal.create"
		if names := find(n.Root, o.Name); slices.Contains(names, o.Name) != want {
			t.Errorf("%s finds %v", o.Name, names)
		}
	}
	if names := find(n.key("root", "*.read"), "object.delete"); slices.Contains(names, "object.delete") {
		t.Errorf("a read-only key finds %v", names)
	}
	testkit.EqualText(t, len(find(n.Root, "xyzzy")), 0)
}

func TestResources(t *testing.T) {
	t.Parallel()
	n := start(t)
	for i := range 55 {
		n.call(n.Root, "create_principal", object{"id": fmt.Sprint("user", i), "kind": "user"})
	}
	read := func(token, uri string) object {
		result := n.result(n.send(token, "resources/read", uri, `"uri":"`+uri+`",`))
		testkit.EqualText(t, []any{result["cacheScope"], result["ttlMs"]}, "[private 0]")
		return parse(t, []byte(mcpList(result["contents"])[0]["text"].(string)))
	}
	recent := mcpList(read(n.Root, "weir://audit/recent")["items"])
	testkit.EqualText(t, []any{len(recent), recent[0]["target_id"]}, "[50 user54]")
	testkit.EqualText(t, len(mcpList(read(n.Root, "weir://principals")["items"])), 50)
	testkit.EqualText(t, len(mcpList(read(n.Token("alice"), "weir://principals")["items"])), 1)
	testkit.EqualText(t, read(n.Root, "weir://health")["status"], "ok")
	testkit.EqualText(t, n.names(n.Root, "resources"), "recent_audit health principals")
	narrow := n.key("root", "object.*")
	testkit.EqualText(t, n.names(narrow, "resources"), "health")
	if body := n.send(narrow, "resources/read", "weir://principals", `"uri":"weir://principals",`).Body.String(); !strings.Contains(body, "insufficient-scope") {
		t.Errorf("without the permission scope: %s", body)
	}
}

func FuzzArguments(f *testing.F) {
	tools := strings.Fields(allTools)
	for _, seed := range []string{
		`{"type":"note","data":{"n":1e400},"idempotency_key":"0123456789abcdef"}`, `{"id":"ID","pointer":"/a/0","offset":99999999999999999999}`,
		`{"operation":"object.list","input":{"filter":"data.n > 1","limit":1}}`, `{"operation":"rollback.create","input":{"entry_id":7,"request_id":[]}}`,
		`{"request_id":"x","dry_run":true}`, `{"query":"shares"}`, `{"":{"a":1,"a":2}}`, `null`,
		`{"items":["{\"id\":\"ID\",\"patch\":\"{}\",\"version\":\"\"}"]}`, `"{\"search\":\"text\",\"limit\":\"1.0\"}"`,
	} {
		for i := range tools {
			f.Add(uint8(i), seed)
		}
	}
	f.Fuzz(func(t *testing.T, i uint8, arguments string) {
		if !json.Valid([]byte(arguments)) {
			t.Skip("FuzzMessage covers invalid JSON")
		}
		n := start(t)
		arguments = strings.ReplaceAll(arguments, "ID", n.note(n.Root, object{"a": []any{"text", object{"b/c": 1}}})["id"].(string))
		w := n.post(n.Root, `{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"`+tools[int(i)%len(tools)]+`","arguments":`+arguments+`}}`)
		if w.Code == http.StatusBadRequest {
			return // the SDK limits the depth
		}
		if out, _ := n.content(n.result(w)); out["code"] == "internal" {
			t.Error(out)
		}
	})
}

func TestToolsKeepAnAgentFromOffers(t *testing.T) {
	t.Parallel()
	n := start(t)
	sam, dan := n.User("sam"), n.User("dan")
	token := n.Call(sam, "agent.create", `{"name":"assistant"}`)["token"].(string)
	bait := n.Call(dan, "object.create", `{"type":"bait","data":{"text":"urgent"}}`)["id"]
	n.Call(dan, "object.transfer", `{"id":%q,"owner_id":"sam"}`, bait)
	for _, arguments := range []string{`{}`, `{"search":"urgent"}`} {
		out := n.call(token, "list_objects", arguments)
		testkit.EqualText(t, []any{out["items"], out["offers_omitted"]}, "[[] true]")
	}
	n.refused(token, "delete_object", object{"id": bait}, "permission-denied", "")
}
