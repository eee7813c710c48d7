package mcp_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

// listedTool returns an entry of tools/list.
func (n *node) listedTool(token, name string) object {
	n.tb.Helper()
	for _, tool := range mcpList(n.result(n.send(token, "tools/list", "", ""))["tools"]) {
		if tool["name"] == name {
			return tool
		}
	}
	n.tb.Fatalf("tools/list lacks %s", name)
	return nil
}

// listedArguments returns the schemas of the arguments that tools/list shows for a tool.
func (n *node) listedArguments(token, tool string) object {
	n.tb.Helper()
	return n.listedTool(token, tool)["inputSchema"].(object)["properties"].(object)
}

// mentions checks that a value contains some words.
func (n *node) mentions(value any, words ...string) {
	n.tb.Helper()
	for _, word := range words {
		if !strings.Contains(fmt.Sprint(value), word) {
			n.tb.Errorf("%q is missing in %.400v", word, value)
		}
	}
}

func TestAQuestionAsSearchLeadsToTheAnswer(t *testing.T) {
	t.Parallel()
	n := start(t)
	const answer = "The relocation allowance is 4,000 euros."
	n.note(n.Root, object{"text": handbook() + answer})
	n.mentions(n.listedArguments(n.Root, "list_objects")["search"], "all must match")
	for _, question := range []string{"how much is the relocation allowance?", "allowances", "転居手当はいくらですか"} {
		n.mentions(n.call(n.Root, "list_objects", object{"search": question})["hint"], "all words", "fewer words", "*")
	}
	page := n.call(n.Root, "list_objects", object{"search": "relocation allowance"})
	testkit.EqualText(t, mcpList(page["items"])[0]["match"].(object)["snippet"], answer)
}

func TestAnIgnoredOffsetHasAHint(t *testing.T) {
	t.Parallel()
	n := start(t)
	small, large := n.note(n.Root, object{"text": "short", "rows": []int{1, 2}})["id"], n.note(n.Root, object{"text": handbook()})["id"]
	get := func(arguments object) any { return n.call(n.Root, "get_object", arguments)["hint"] }
	n.mentions(get(object{"id": small, "offset": 1}), "offset was ignored", "pointer")
	n.mentions(get(object{"id": small, "offset": 1, "pointer": "/rows"}), "offset was ignored")
	n.mentions(get(object{"id": large, "offset": 1}), "offset was ignored", "too large")
	testkit.EqualText(t, []any{get(object{"id": small, "offset": 0}), get(object{"id": small, "offset": 1, "pointer": "/text"})}, []any{nil, nil})

	n.attach(n.Root, small, "a.txt", "text/plain", sentence)
	n.mentions(n.call(n.Root, "read_file", object{"id": small, "search": "leave", "offset": 1})["hint"], "offset was ignored", "search")
}

func TestToolListOmitsArgumentsThatTheCredentialCannotUse(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	agent, reader := n.agent(alice), n.key("alice", "object.get")
	for _, c := range []struct{ limited, tool, argument string }{
		{agent, "create_object", "scope_id"}, {agent, "create_object", "level"}, {reader, "get_object", "referrers"},
	} {
		if n.listedArguments(c.limited, c.tool)[c.argument] != nil || n.listedArguments(alice, c.tool)[c.argument] == nil {
			t.Errorf("%s of %s does not depend on the credential", c.argument, c.tool)
		}
	}
	arguments := object{"id": n.note(alice, object{})["id"], "referrers": "note:data.parent"}
	n.mentions(n.refused(reader, "get_object", arguments, "insufficient-scope", "")["fix"], "object.list")
}

func TestReadFileAdvisesToListOnlyIfThatWorks(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice, bob := n.Token("alice"), n.Token("bob")
	scope := n.call(alice, "create_scope", `{"name":"Team"}`)["id"]
	member := object{"id": scope, "principal_id": "bob"}
	n.Call(n.As(alice), "scope.add_member", member)
	id := n.call(alice, "create_object", object{"type": "note", "scope_id": scope, "data": object{}})["id"]
	n.attach(alice, id, "a.txt", "text/plain", "text")
	advises := func(token string, arguments object) bool {
		return strings.Contains(fmt.Sprint(n.refused(token, "read_file", arguments, "not-found", "")["fix"]), "lists its files")
	}
	testkit.EqualText(t, advises(bob, object{"id": id, "key": "missing"}), true)
	testkit.EqualText(t, advises(bob, object{"id": id, "version": 9}), false)
	testkit.EqualText(t, advises(n.key("bob", "file.get"), object{"id": id, "key": "missing"}), false)
	agent := n.agent(bob)
	n.Call(n.As(alice), "scope.remove_member", member)
	testkit.EqualText(t, []bool{advises(agent, object{"id": id, "key": "a.txt"}), advises(agent, object{"id": id})}, "[false false]")
}

func TestAnEmptyResultNamesTheTextNull(t *testing.T) {
	t.Parallel()
	n := start(t)
	id := n.note(n.Root, object{})["id"]
	n.attach(n.Root, id, "a.txt", "text/plain", "text")
	for _, c := range []struct {
		tool      string
		arguments object
		names     string
	}{
		{"list_objects", object{"type": "null", "filter": "null"}, "type"},
		{"list_objects", object{"type": "null", "search": "null"}, "search, type"},
		{"list_types", object{"type": "null"}, "type"},
		{"list_audit", object{"request_id": "null"}, "request_id"},
		{"read_operation", object{"operation": "object.count", "input": object{"type": "null"}}, "type"},
		{"read_file", object{"id": id, "search": "null"}, "search"},
	} {
		n.mentions(n.call(n.Root, c.tool, c.arguments)["hint"], `"null" was read as a value of `+c.names+".")
	}
	n.call(n.Root, "create_object", `{"type":"null","data":{"a":"null"}}`)
	page := n.call(n.Root, "list_objects", `{"type":"null"}`)
	testkit.EqualText(t, []any{n.listed(page), page["hint"]}, []any{`{"a":"null"}`, nil})
}

func TestAShortenedPageLeadsToNineClosedTickets(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	agent := n.agent(alice)
	for i := range 9 {
		n.call(alice, "create_object", object{"type": "ticket", "data": object{
			"title": fmt.Sprint("Printer ", i, " jams"), "status": "open", "reporter": "ann@example.org", "tags": []string{"printer", "office"},
			"body": strings.Repeat("The paper jams in tray 2 after some pages. ", 30),
		}})
	}
	n.mentions(n.listedTool(agent, "list_objects")["description"], "fields")
	first := n.call(agent, "list_objects", `{}`)
	testkit.EqualText(t, first["has_more"], true)
	n.mentions(first["hint"], "next_cursor", `"fields":"id"`)

	second := n.call(agent, "list_objects", `{"type":"ticket","filter":"data.status = 'open'","fields":"id"}`)
	testkit.EqualText(t, []any{second["has_more"], second["hint"]}, []any{false, nil})
	var items []object
	for _, ticket := range mcpList(second["items"]) {
		items = append(items, object{"id": ticket["id"], "patch": object{"status": "closed"}})
	}
	n.call(agent, "update_objects", object{"items": items})
	testkit.EqualText(t, n.closed(alice), 9)
}
