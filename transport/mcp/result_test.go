package mcp_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestLargeObject(t *testing.T) {
	t.Parallel()
	n := start(t)
	body := strings.Repeat("ü\"\x01<😀 ", 9000)
	many := object{}
	for i := range 5000 {
		many[fmt.Sprint("name", i)] = i
	}
	data := object{"body": body, "many": many, "a/b": []any{1, object{"~": "found"}}, "rows": make([]int, 20_000)}
	made := n.note(n.Root, data)
	get := func(pointer string, offset any) object {
		return n.call(n.Root, "get_object", object{"id": made["id"], "pointer": pointer, "offset": offset})
	}
	for _, out := range []object{made, get("", nil), mcpList(n.call(n.Root, "list_objects", `{}`)["items"])[0]} {
		testkit.EqualText(t, marshal(t, out["data"]), `{"name_count":4,"names":["a/b","body","many","rows"]}`)
		testkit.EqualText(t, []any{out["size"], out["truncated"], out["owner_id"]}, []any{len(marshal(t, data)), true, "root"})
	}
	testkit.EqualText(t, get("/a~1b/1/~0", nil)["data"], "found")
	testkit.EqualText(t, get("/many", nil)["data"].(object)["name_count"], 5000)
	testkit.EqualText(t, get("/rows", nil)["data"].(object)["length"], 20_000)
	var read strings.Builder
	for offset, parts := any(0), 0; offset != nil && parts < 100; parts++ {
		part := get("/body", offset)
		read.WriteString(part["data"].(string))
		offset = part["next_offset"]
	}
	if read.String() != body {
		t.Errorf("the parts have %d bytes, want %d", read.Len(), len(body))
	}
}

// Pages that are shortened to fit lose no item.
func TestLongLists(t *testing.T) {
	t.Parallel()
	n := start(t)
	var items []object
	for i := range 120 {
		items = append(items, object{"type": "note", "data": object{"n": i, "text": "needle " + strings.Repeat("x", i*i*i%17_000)}})
	}
	made := n.call(n.Root, "write_operation", object{"operation": "object.create_many", "input": object{"items": items}})
	if made["omitted"] == nil || made["request_id"] == nil {
		t.Errorf("%.300v", made)
	}
	for _, c := range []struct {
		tool      string
		arguments object
	}{{"list_objects", object{"limit": 200}}, {"list_objects", object{"search": "needle"}}, {"list_audit", object{"request_id": made["request_id"]}}} {
		seen := map[any]bool{}
		for range len(items) {
			page := n.call(n.Root, c.tool, c.arguments)
			for _, item := range mcpList(page["items"]) {
				seen[item["id"]] = true
				delete(item, "data")
				delete(item, "match")
				if strings.Contains(marshal(t, item), "needle") {
					t.Fatalf("content outside of data and match: %v", item)
				}
			}
			c.arguments["cursor"] = page["next_cursor"]
			if page["next_cursor"] == nil {
				break
			}
		}
		if len(seen) != len(items) {
			t.Errorf("%s returns %d items", c.tool, len(seen))
		}
	}
	testkit.EqualText(t, n.call(n.Root, "undo", object{"request_id": made["request_id"]})["entry_count"], len(items))
}

func TestHistoryHasContentUnderDataWithOwner(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	made := n.note(alice, object{"title": "draft"})
	id := made["id"]
	n.call(alice, "update_object", object{"id": id, "patch": object{"title": "final"}})
	read := func(operation string, input object) object {
		input["id"] = id
		return n.call(alice, "read_operation", object{"operation": operation, "input": input})
	}
	for i, out := range []object{
		mcpList(read("object.versions", object{})["items"])[1], read("object.get_version", object{"version": 2}),
		read("object.current_version", object{}), read("object.diff", object{"from": 1, "to": 2}),
	} {
		if out["owner_id"] != "alice" || !strings.Contains(marshal(t, out["data"]), "final") || strings.Count(marshal(t, out), "final") != 1 {
			t.Errorf("result %d: %v", i, out)
		}
	}
	conflict := n.refused(alice, "undo", object{"request_id": made["request_id"]}, "rollback-conflict", "")
	if fix := marshal(t, conflict["fix"]); strings.Contains(fix, "overwrite") {
		t.Errorf("the fix names a mode that MCP rejects: %s", fix)
	}
}
