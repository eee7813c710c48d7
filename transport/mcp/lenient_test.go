package mcp_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

// blanked returns the arguments with a blank for each other optional argument in the schema of the tool.
func (n *node) blanked(tool string, arguments object, blank any) object {
	n.tb.Helper()
	all := object{}
	for name := range n.listedArguments(n.Root, tool) {
		all[name] = blank
	}
	maps.Copy(all, arguments)
	return all
}

func TestEveryToolAcceptsBlanksAndMembersOfClients(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, blank := range []any{"", nil} {
		id, undone := n.note(n.Root, object{})["id"], n.note(n.Root, object{})["request_id"]
		required := map[string]object{
			"create_object": {"type": "note", "data": object{}}, "get_object": {"id": id}, "read_file": {"id": id},
			"update_object": {"id": id, "patch": object{"a": 1}}, "delete_object": {"id": n.note(n.Root, object{})["id"]},
			"update_objects":   {"items": []object{{"id": id, "patch": object{}, "version": blank}}},
			"create_principal": {"kind": "user"}, "create_scope": {"name": "Team"}, "undo": {"request_id": undone},
			"find_operations": {"query": "versions"}, "read_operation": {"operation": "object.count"},
			"write_operation": {"operation": "object.delete", "input": object{"id": n.note(n.Root, object{})["id"], "version": blank, "toolCallId": "1"}},
		}
		for tool := range strings.FieldsSeq(allTools) {
			arguments := n.blanked(tool, required[tool], blank)
			maps.Copy(arguments, object{"toolCallId": "call_1", "sessionId": "s", "action": "sendMessage", "chatInput": "hello", "random_string": "x"})
			if out := n.call(n.Root, tool, arguments); strings.HasPrefix(tool, "list_") && len(mcpList(out["items"]))+len(mcpList(out["types"])) == 0 {
				t.Errorf("%s selects nothing: %v", tool, out)
			}
		}
	}
	testkit.EqualText(t, len(mcpList(n.call(n.Root, "list_audit", `{"action":"revoke","toolCallId":"1"}`)["items"])), 0)
}

func TestNoOperationRejectsAnOptionalBlank(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, tool := range []string{"read_operation", "write_operation"} {
		for _, name := range n.passed(n.Root, tool) {
			o, _ := n.Catalog.Lookup(name)
			example := object{}
			maps.Copy(example, parse(t, []byte(marshal(t, o.Example))))
			n.try(n.Root, tool, object{"operation": name, "input": example}) // a repeated creation can fail
			want, _ := n.try(n.Root, tool, object{"operation": name, "input": example})
			for _, blank := range []any{"", nil} {
				input := maps.Clone(example)
				for _, f := range o.Input.Fields {
					if _, given := input[f.Name]; !given && !f.Prepared {
						input[f.Name] = blank
					}
				}
				if got, _ := n.try(n.Root, tool, object{"operation": name, "input": input}); got["code"] != want["code"] || got["field"] != want["field"] {
					t.Errorf("%s with %#v: %v", name, blank, got)
				}
			}
		}
	}
}

func TestNoOptionalArgumentRejectsTheTextNull(t *testing.T) {
	t.Parallel()
	n := start(t)
	// These read null as a name, which is unknown or does not fit the example.
	names := []string{
		"file.list key", "object.import key", "registry.find target_entity", "registry.query target_entity", "rollback.create actor_id", "rollback.create target",
		"rollback.list entity", "rule.evaluate principal_id", "rule.explain principal_id", "tuple.list object_id", "tuple.list object_type",
	}
	for _, tool := range []string{"read_operation", "write_operation"} {
		for _, name := range n.passed(n.Root, tool) {
			o, _ := n.Catalog.Lookup(name)
			example := object{}
			maps.Copy(example, parse(t, []byte(marshal(t, o.Example))))
			want, _ := n.try(n.Root, tool, object{"operation": name, "input": example})
			for _, f := range o.Input.Fields {
				if _, given := example[f.Name]; given || f.Prepared || slices.Contains(names, name+" "+f.Name) {
					continue
				}
				input := maps.Clone(example)
				input[f.Name] = "null"
				got, _ := n.try(n.Root, tool, object{"operation": name, "input": input})
				if got["code"] != nil && (got["code"] != want["code"] || got["field"] != want["field"]) {
					t.Errorf("%s of %s: %v", f.Name, name, got["detail"])
				}
			}
		}
	}
	made := n.note(n.Root, object{})
	id := made["id"]
	n.call(n.Root, "get_object", n.blanked("get_object", object{"id": id}, "null"))
	n.call(n.Root, "undo", n.blanked("undo", object{"request_id": made["request_id"], "dry_run": true}, "null"))
	n.call(n.Root, "read_operation", `{"operation":"object.count","input":"null"}`)
	n.call(n.Root, "update_objects", object{"items": []object{{"id": id, "patch": object{"a": "null"}, "version": "null"}}})
	n.call(n.Root, "write_operation", object{"operation": "object.modify", "input": object{"id": id, "set": object{"b": "null"}, "if": "null"}})
	page := n.call(n.Root, "list_objects", n.blanked("list_objects", object{"type": "note", "search": "null"}, "null"))
	testkit.EqualText(t, marshal(t, mcpList(page["items"])[0]["data"]), `{"a":"null","b":"null"}`)
	n.refused(n.Root, "update_object", object{"id": id, "patch": "null"}, "validation-failed", "patch")
}

func TestArraysForListsWithCommas(t *testing.T) {
	t.Parallel()
	n := start(t)
	author := n.note(n.Root, object{"name": "Ann", "age": 40})["id"].(string)
	book := n.note(n.Root, object{"title": "Leave", "pages": 9, "author": author})["id"].(string)
	for _, c := range []struct {
		tool, operation string
		others          object
		lists           map[string][]string
	}{
		{"get_object", "object.get", object{"id": book}, map[string][]string{
			"fields": {"data.title", "data.pages"}, "expand": {"data.author"}, "expand_fields": {"data.name"}, "referrers": {"note:data.author"},
		}},
		{"list_objects", "object.list", object{"search": "leave"}, map[string][]string{
			"fields": {"data.title"}, "search_in": {"data.title", "data.name"}, "order": {"-data.pages", "id"}, "expand": {},
		}},
		{"list_audit", "audit.entries", object{"target_id": book}, map[string][]string{"action": {"create", "update"}}},
		{"", "object.count", nil, map[string][]string{
			"group_by": {"type"}, "sum": {"data.age", "data.pages"}, "min": {"data.age"}, "max": {"data.age"}, "avg": {"data.age"},
		}},
		{"", "object.export", nil, map[string][]string{"ids": {author, book}}},
		{"", "event.list", nil, map[string][]string{"type": {"object.created", "object.updated"}}},
	} {
		joined, arrays := object{}, object{}
		maps.Copy(joined, c.others)
		maps.Copy(arrays, c.others)
		for name, list := range c.lists {
			joined[name], arrays[name] = strings.Join(list, ","), list
		}
		read := func(input object) string {
			return marshal(t, n.call(n.Root, "read_operation", object{"operation": c.operation, "input": input}))
		}
		testkit.EqualText(t, read(arrays), read(joined))
		if c.tool != "" {
			testkit.EqualText(t, n.call(n.Root, c.tool, arrays), n.call(n.Root, c.tool, joined))
		}
	}
	testkit.EqualText(t, marshal(t, n.call(n.Root, "get_object", object{"id": book, "fields": `["data.title"]`})["data"]), `{"title":"Leave"}`)
	n.mentions(n.refused(n.Root, "list_objects", `{"fields":["title"]}`, "validation-failed", "fields")["detail"], "write data.title")
	n.refused(n.Root, "list_objects", `{"fields":["data.title",1]}`, "validation-failed", "fields")
	n.refused(n.Root, "list_objects", `{"type":["note","ticket"]}`, "validation-failed", "type")
	n.refused(n.Root, "read_operation", `{"operation":"object.export","input":{"ids":[]}}`, "validation-failed", "input/ids")
}

func TestBlanksKeepTheirMeaningWhereTheyAreValid(t *testing.T) {
	t.Parallel()
	n := start(t)
	write := func(operation string, input object) object {
		return n.call(n.Root, "write_operation", object{"operation": operation, "input": input})
	}
	environment := write("environment.create", object{"name": "try", "description": "draft"})
	updated := write("environment.update", object{"id": environment["id"], "name": "", "description": "", "expires_at": "", "metadata": ""})
	testkit.EqualText(t, []any{updated["name"], updated["description"] == "draft", updated["expires_at"]}, []any{"try", false, environment["expires_at"]})

	const data = `{"action":"","list":["",null],"n":"1","none":null,"text":"{}","toolCallId":"1"}`
	made := n.call(n.Root, "create_object", object{"type": "note", "data": data})
	testkit.EqualText(t, marshal(t, made["data"]), data)
	patched := n.call(n.Root, "update_object", object{"id": made["id"], "patch": `{"n":"","list":null}`})
	testkit.EqualText(t, marshal(t, patched["data"]), `{"action":"","n":"","none":null,"text":"{}","toolCallId":"1"}`)
}

func TestJSONAsText(t *testing.T) {
	t.Parallel()
	n := start(t)
	const data = `{"n":9007199254740993,"price":1.10}`
	made := n.call(n.Root, "create_object", marshal(t, marshal(t, object{"type": "123", "data": data})))
	testkit.EqualText(t, []any{made["type"], marshal(t, made["data"])}, []any{"123", data})
	n.refused(n.Root, "update_object", object{"id": made["id"], "patch": "{}", "version": "7"}, "version-conflict", "")
	n.call(n.Root, "undo", object{"request_id": made["request_id"], "dry_run": "true"})

	items := slices.Repeat([]any{marshal(t, object{"type": "note", "data": data, "id": ""})}, 60)
	n.call(n.Root, "write_operation", object{"operation": "object.import", "input": marshal(t, object{"items": marshal(t, items), "dry_run": "false"})})
	testkit.EqualText(t, n.call(n.Root, "read_operation", `{"operation":"object.count"}`)["count"], 61)
	testkit.EqualText(t, n.listed(n.call(n.Root, "list_objects", `{"limit":" 2 ","offset":1.0,"owned_only":"true"}`)), data+" "+data)
	n.call(n.Root, "health_check", `""`)
	trial := object{"type": "note", "schema": `{"type":"string"}`, "data": "{}"} // any value is valid here as data
	testkit.EqualText(t, n.call(n.Root, "read_operation", object{"operation": "contract.validate", "input": trial})["valid"], true)
}

// A blank never selects more than an omitted argument does.
func TestBlankSelectorsChangeNothing(t *testing.T) {
	t.Parallel()
	n := start(t)
	environment := n.Call(n.Admin(), "environment.create", `{"name":"try"}`)["id"]
	n.call(n.Root, "create_object", object{"type": "note", "data": object{}, "environment_id": environment})
	n.note(n.Token("alice"), object{})
	for _, c := range []struct {
		operation string
		input     object
	}{
		{"environment.promote", object{"id": environment, "object_ids": "", "all": ""}},
		{"environment.restore", object{"id": environment, "snapshot": "", "at": ""}},
		{"rollback.create", object{"request_id": "", "entry_id": "", "actor_id": "", "since": ""}},
		{"rollback.create", object{"request_id": "", "actor_id": "", "since": "2020-01-01T00:00:00Z"}},
		{"rollback.create", object{"target": "", "at": "2020-01-01T00:00:00Z"}},
	} {
		if out, _ := n.try(n.Root, "write_operation", object{"operation": c.operation, "input": c.input}); out["code"] != "validation-failed" {
			t.Errorf("%s %v: %v", c.operation, c.input, out)
		}
	}
}

func TestLeniencyHasLimits(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.note(n.Root, object{})["id"].(string)
	for _, c := range []struct{ tool, arguments, code, field, detail string }{
		{"get_object", `{"id":""}`, "invalid-id", "id", ""},
		{"get_object", `{"id":"ID","revision_no":""}`, "validation-failed", "revision_no", "unknown"},
		{"get_object", `{"id":"ID","version":"none"}`, "validation-failed", "version", "whole number"},
		{"get_object", `{"id":"ID","version":"1.5"}`, "validation-failed", "version", "whole number"},
		{"create_object", `{"type":"note","data":""}`, "validation-failed", "data", "JSON object"},
		{"create_object", `{"type":"note","data":"[]"}`, "validation-failed", "data", "JSON object"},
		{"create_object", `{"type":"note","data":"{'a':1}"}`, "validation-failed", "data", "invalid JSON"},
		{"create_object", `{"type":"note","data":"` + strings.Repeat(`{\"a\":`, 64) + "1" + strings.Repeat("}", 64) + `"}`, "limit-exceeded", "data" + strings.Repeat("/a", 63), ""},
		{"update_object", `{"id":"ID","patch":""}`, "validation-failed", "patch", ""},
		{"undo", `{"request_id":"","since":""}`, "validation-failed", "request_id", "required"},
		{"undo", `{"since":"2020-01-01T00:00:00Z","action":"delete"}`, "validation-failed", "action", "unknown"},
		{"update_object", `{"id":"ID","patch":{},"action":"delete","chatInput":"hello"}`, "validation-failed", "action", "unknown"},
		{"read_operation", `{"operation":"audit.entries","action":"delete"}`, "validation-failed", "action", "unknown"},
		{"write_operation", `{"operation":"object.delete","input":{"id":"ID","action":"preview"}}`, "validation-failed", "input/action", "unknown"},
		{"write_operation", `{"operation":"object.create_many","input":{"items":[{"type":"note","data":"{"}]}}`, "validation-failed", "input/items/0/data", "invalid JSON"},
		{"write_operation", `{"operation":"rollback.create","input":{"request_id":"x","cascade":"true"}}`, "permission-denied", "input/cascade", ""},
		{"write_operation", `{"operation":"environment.create","input":{"name":"a","object_ids":[""]}}`, "invalid-id", "input/object_ids/0", ""},
	} {
		if out := n.refused(n.Root, c.tool, strings.ReplaceAll(c.arguments, "ID", id), c.code, c.field); !strings.Contains(fmt.Sprint(out["detail"]), c.detail) {
			t.Errorf("%s %s: %v", c.tool, c.arguments, out["detail"])
		}
	}
}
