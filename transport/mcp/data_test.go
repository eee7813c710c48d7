package mcp_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const sentence = "A sabbatical gives you ninety days of leave."

// handbook returns a text of 200 kB. All words of the sentence, except for one, occur before it.
func handbook() string {
	filler := strings.Repeat("Days of leave are planned in the café.\nAsk your lead first. ", 1700)
	return filler + sentence + " " + filler
}

func TestSearchShowsWhereToRead(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.note(n.Root, object{"title": "Handbook", "a/b": []any{object{"text": "Welcome"}, object{"text": handbook()}}})
	for _, arguments := range []object{
		{"search": "sabbatical"}, {"search": "days of leave SABBATICAL"}, {"search": `"ninety days"`}, {"search": "leave sabbat*", "fields": "data.title"},
	} {
		for _, page := range []object{n.call(n.Root, "list_objects", arguments), n.call(n.Root, "read_operation", object{"operation": "object.list", "input": arguments})} {
			item := mcpList(page["items"])[0]
			match := item["match"].(object)
			testkit.EqualText(t, []any{match["snippet"], match["pointer"], item["truncated"] == nil}, []any{sentence, "/a~1b/1/text", arguments["fields"] != nil})
			part := n.call(n.Root, "get_object", object{"id": item["id"], "pointer": match["pointer"], "offset": match["offset"]})
			testkit.EqualText(t, strings.HasPrefix(part["data"].(string), sentence), true)
		}
	}
	spanning := mcpList(n.call(n.Root, "list_objects", object{"search": `"first a sabbatical"`})["items"])[0]["match"].(object)
	testkit.EqualText(t, strings.Contains(spanning["snippet"].(string), "first. A sabbatical"), true)
	short := mcpList(n.call(n.Root, "list_objects", `{"search":"handbook","fields":"data.title"}`)["items"])[0]
	testkit.EqualText(t, marshal(t, []any{short["data"], short["match"]}),
		`[{"title":"Handbook"},{"offset":0,"path":"data.title","pointer":"/title","ranges":[[0,8]],"snippet":"Handbook"}]`)
	n.refused(n.Root, "list_objects", `{"search":"a","fields":"title"}`, "validation-failed", "fields")
}

func TestSearchFindsRareWordsWithoutSentences(t *testing.T) {
	t.Parallel()
	n := start(t)
	for _, c := range []struct{ filler, rare, words string }{{"days of leave ", "sabbatical ", "leave sabbatical"}, {"休暇の日数", "研究", "休暇 研究"}} {
		for _, before := range []int{0, 13, 20, 33, 1000} {
			id := n.note(n.Root, object{"text": strings.Repeat(c.filler, before) + c.rare + strings.Repeat(c.filler, 2000)})["id"]
			match := mcpList(n.call(n.Root, "list_objects", object{"search": c.words, "filter": fmt.Sprintf("id = '%s'", id)})["items"])[0]["match"].(object)
			part := n.call(n.Root, "get_object", object{"id": id, "pointer": "/text", "offset": match["offset"]})
			if !strings.Contains(match["snippet"].(string), c.rare) || !strings.Contains(part["data"].(string), c.rare) {
				t.Errorf("after %d times %q: %v", before, c.filler, match)
			}
		}
	}
}

func TestSearchShowsNoHiddenText(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice, bob := n.Token("alice"), n.Token("bob")
	scope := n.call(alice, "create_scope", `{"name":"Team"}`)["id"]
	n.Call(n.As(alice), "scope.add_member", object{"id": scope, "principal_id": "bob"})
	n.call(alice, "create_object", object{"type": "note", "scope_id": scope, "data": object{"secret": "leave salary", "text": handbook()}})
	testkit.Hide(t, n.Admin(), "bob", `{"secret":{"strategy":"omit"}}`)
	if page := marshal(t, n.call(bob, "list_objects", `{"search":"leave"}`)); strings.Contains(page, "salary") || !strings.Contains(page, `"pointer":"/text"`) {
		t.Error(page)
	}
}

func TestExactCountOfAShortenedPage(t *testing.T) {
	t.Parallel()
	n := start(t)
	for range 5 {
		n.note(n.Root, object{"text": strings.Repeat("x", 5000)})
	}
	page := n.call(n.Root, "list_objects", `{"count":"exact"}`)
	testkit.EqualText(t, []any{len(mcpList(page["items"])), page["total"]}, "[2 5]")
}

// types returns the result of list_types as lines of name, count and the number of contracts.
func (n *node) types(token string, arguments any, headers ...string) (lines []string) {
	n.tb.Helper()
	for _, item := range mcpList(n.call(token, "list_types", arguments, headers...)["types"]) {
		lines = append(lines, fmt.Sprintf("%v:%v:%d", item["type"], item["count"], len(mcpList(item["contracts"]))))
	}
	return lines
}

func TestListTypes(t *testing.T) {
	t.Parallel()
	n := start(t)
	_, alice := n.Register("alice@example.org")
	bob := n.Token("bob")
	org := n.Call(n.As(alice), "org.create", `{"name":"Acme"}`)["org"].(object)["id"].(string)
	const schema = `{"properties":{"status":{"enum":["open","closed"]}}}`
	n.Call(n.Admin(), "contract.set", `{"type":"ticket","schema":%s}`, schema)
	testkit.Call(t, n.As(alice), op.Call{Op: "contract.set", Trace: op.Trace{OrgID: urn.ID(org)}}, `{"type":"invoice","schema":{}}`)
	ticket := n.call(alice, "create_object", `{"type":"ticket","data":{}}`)["id"]
	n.call(alice, "create_object", `{"type":"invoice","data":{}}`, "Weir-Org", org)
	n.call(alice, "delete_object", object{"id": n.note(alice, object{})["id"]})
	n.attach(alice, ticket, "a.txt", "text/plain", "text")
	n.call(bob, "create_object", `{"type":"diary","data":{}}`)

	testkit.EqualText(t, n.types(n.agent(alice), `{}`), "[invoice:1:1 ticket:1:1]")
	testkit.EqualText(t, n.types(alice, `{}`, "Weir-Org", org), "[invoice:1:1 ticket:0:1]")
	testkit.EqualText(t, n.types(bob, `{}`), "[diary:1:0 ticket:0:1]")
	only := mcpList(n.call(alice, "list_types", `{"type":"ticket"}`)["types"])
	testkit.EqualText(t, marshal(t, only), `[{"contracts":[{"description":"","mode":"enforce","schema":`+schema+`}],"count":1,"type":"ticket"}]`)

	narrow := n.call(n.key("bob", "object.*"), "list_types", `{}`)
	testkit.EqualText(t, []any{narrow["count"], strings.Contains(narrow["contracts_omitted"].(string), "contract.list")}, "[1 true]")

	inBranch := n.Call(n.As(bob), "agent.create", `{"name":"tidy","branch":true}`)["token"].(string)
	n.note(inBranch, object{})
	testkit.EqualText(t, n.types(inBranch, `{}`), "[diary:1:0 note:1:0 ticket:0:1]")
	environment := n.Call(n.As(bob), "environment.create", `{"name":"try"}`)["id"]
	confined := n.Call(n.As(bob), "agent.create", object{"name": "drafter", "environment_id": environment})["token"].(string)
	n.note(confined, object{})
	testkit.EqualText(t, n.types(confined, `{}`), "[note:1:0 ticket:0:1]")
	testkit.EqualText(t, n.types(confined, `{"environment_id":"none"}`), "[diary:1:0 ticket:0:1]")
}

func TestListTypesFitsManyTypesAndLargeContracts(t *testing.T) {
	t.Parallel()
	n := start(t)
	var items []object
	for i := range 300 {
		items = append(items, object{"type": fmt.Sprintf("%0100d", i), "data": object{}})
	}
	n.Call(n.Admin(), "object.create_many", object{"items": items})
	for name, size := range map[string]int{"large": 13_000, "huge": 50_000} {
		n.Call(n.Admin(), "contract.set", object{"type": name, "schema": object{"properties": object{"a": object{"description": strings.Repeat("x", size)}}}})
	}
	seen := map[any]bool{}
	for offset, pages := any(0), 0; offset != nil && pages < 10; pages++ {
		page := n.call(n.Root, "list_types", object{"offset": offset})
		for _, item := range mcpList(page["types"]) {
			seen[item["type"]] = true
		}
		offset = page["next_offset"]
	}
	testkit.EqualText(t, len(seen), 302)
	contractOf := func(name string) object {
		return mcpList(mcpList(n.call(n.Root, "list_types", object{"type": name})["types"])[0]["contracts"])[0]
	}
	testkit.EqualText(t, contractOf("large")["schema"] != nil, true)
	testkit.EqualText(t, marshal(t, contractOf("huge")), `{"mode":"enforce","properties":["a"],"truncated":true}`)
}

// closing creates open tickets, and returns the items that close them.
func (n *node) closing(token string, count int) (items []object) {
	n.tb.Helper()
	tickets := slices.Repeat([]object{{"type": "ticket", "data": object{"status": "open", "text": strings.Repeat("x", 1000)}}}, count)
	for _, made := range mcpList(n.Call(n.As(token), "object.create_many", object{"items": tickets})["items"]) {
		items = append(items, object{"id": made["id"], "patch": object{"status": "closed"}})
	}
	return items
}

func (n *node) closed(token string) any {
	n.tb.Helper()
	return n.call(token, "list_objects", `{"filter":"data.status = 'closed'","count":"exact","limit":1}`)["total"]
}

func TestUpdateObjects(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"user", "agent", "branch", "environment", "sealed"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			n := start(t)
			alice := n.Token("alice")
			token, creator := alice, alice
			switch kind {
			case "sealed":
				n.Seal()
			case "agent":
				token = n.agent(alice)
			case "branch":
				token = n.Call(n.As(alice), "agent.create", `{"name":"tidy","branch":true}`)["token"].(string)
			case "environment":
				environment := n.Call(n.As(alice), "environment.create", `{"name":"try"}`)["id"]
				token = n.Call(n.As(alice), "agent.create", object{"name": "drafter", "environment_id": environment})["token"].(string)
				creator = token
			}
			arguments := object{"items": n.closing(creator, 100), "reason": "solved", "idempotency_key": "0123456789abcdef"}
			out := n.call(token, "update_objects", arguments)
			testkit.EqualText(t, []any{len(mcpList(out["items"])), out["omitted"], n.closed(token), out["branch_id"] != nil}, []any{100, nil, 100, kind == "branch"})
			again := n.call(token, "update_objects", arguments)
			testkit.EqualText(t, []any{again["replayed"], again["request_id"]}, []any{true, out["request_id"]})
			if kind == "branch" {
				testkit.EqualText(t, n.closed(alice), 0)
			}
			n.call(token, "undo", object{"request_id": out["request_id"]})
			testkit.EqualText(t, n.closed(token), 0)
		})
	}
}

func TestUpdateObjectsChangesAllOrNone(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	n.Call(n.Admin(), "contract.set", `{"type":"ticket","schema":{"properties":{"status":{"enum":["open","closed"]}}}}`)
	items := n.closing(alice, 3)
	id := items[2]["id"]
	for _, c := range []struct {
		last        any
		code, field string
	}{
		{object{"id": n.note(n.Root, object{})["id"], "patch": object{}}, "not-found", "items/2"},
		{object{"id": id, "patch": object{}, "version": "9"}, "version-conflict", "items/2"},
		{object{"id": id, "patch": object{"status": "done"}}, "validation-failed", "items/2/data/status"},
		{object{"id": id}, "validation-failed", "items/2/patch"},
		{object{"id": id, "patch": object{}, "data": object{}}, "validation-failed", "items/2/data"},
		{nil, "validation-failed", "items/2"},
	} {
		out := n.refused(alice, "update_objects", object{"items": []any{items[0], items[1], c.last}}, c.code, c.field)
		testkit.EqualText(t, strings.HasPrefix(out["detail"].(string), "no object was changed, because items/2 failed"), true)
	}
	blank := n.refused(alice, "update_objects", object{"items": []object{{"id": id, "version": ""}}}, "validation-failed", "items/0/patch")
	testkit.EqualText(t, blank["id"], id)
	n.refused(alice, "update_objects", `{"items":[]}`, "validation-failed", "items")
	n.refused(alice, "update_objects", object{"items": slices.Repeat(items[:1], 101)}, "validation-failed", "items")
	testkit.EqualText(t, n.closed(alice), 0)

	n.Call(n.Admin(), "limit.set", object{"name": "slow", "limit": 4, "window_seconds": 3600, "principal_id": "alice"})
	n.call(alice, "update_objects", object{"items": items})
	n.refused(alice, "update_objects", object{"items": items}, "rate-limited", "")
}

func TestRefusalsNameTheMissingScope(t *testing.T) {
	t.Parallel()
	n := start(t)
	alice := n.Token("alice")
	agent, reader, writer := n.agent(alice), n.key("alice", "*.read"), n.key("alice", "object.patch", "rollback.create")
	id, scope := n.note(alice, object{})["id"], n.call(alice, "create_scope", `{"name":"Team"}`)["id"]
	for _, c := range []struct {
		token, tool string
		arguments   object
		scope       string
	}{
		{reader, "update_object", object{"id": id, "patch": object{}}, "object.patch"},
		{reader, "update_objects", object{"items": []object{{"id": id, "patch": object{}}}}, "object.patch"},
		{reader, "undo", object{"request_id": "x"}, "rollback.create"},
		{writer, "undo", object{"request_id": "x"}, "audit.count"},
		{writer, "list_types", object{}, "object.count"},
		{writer, "read_file", object{"id": id}, "file.list"},
		{agent, "create_object", object{"type": "note", "data": object{}, "scope_id": scope}, "scope.project"},
		{agent, "write_operation", object{"operation": "scope.project", "input": object{"id": scope, "object_id": id}}, "scope.project"},
		{agent, "delete_object", object{"id": n.attach(alice, id, "a.txt", "text/plain", "text")}, "file.delete"},
	} {
		out, _ := n.try(c.token, c.tool, c.arguments)
		if out["scope"] != c.scope || !strings.Contains(fmt.Sprint(out["detail"]), c.scope) || !strings.Contains(fmt.Sprint(out["fix"]), c.scope) {
			t.Errorf("%s: %v", c.tool, out)
		}
	}
	narrow := n.key("alice", "key.create", "job.*", "object.get")
	for operation, input := range map[string]string{
		"key.create":  `{"id":"alice","name":"more","scopes":["object.get","file.put"]}`,
		"job.enqueue": `{"queue":"mail","name":"send","grant":["object.get","file.put"]}`,
	} {
		_, err := testkit.Try(t, n.As(narrow), op.Call{Op: operation}, input)
		if testkit.Member(err, "scope") != "file.put" || !strings.Contains(err.Error(), "file.put") {
			t.Errorf("%s: %v", operation, err)
		}
	}
	hidden, _ := n.try(reader, "delete_object", object{"id": n.note(n.Root, object{})["id"]})
	missing, _ := n.try(reader, "delete_object", `{"id":"obj_01890a5d0c1e7000a000000000000001"}`)
	testkit.EqualText(t, hidden, missing)
	found := n.call(agent, "find_operations", `{"query":"share an object"}`)
	testkit.EqualText(t, strings.Contains(marshal(t, found["missing_scopes"]), "scope.project"), true)
}

func TestExpandWithLargeObjects(t *testing.T) {
	t.Parallel()
	n := start(t)
	author := n.note(n.Root, object{"name": "Ann", "biography": handbook()})["id"].(string)
	book := n.note(n.Root, object{"title": "Leave", "author": author, "text": handbook()})["id"]
	included := func(out object) string {
		stored, _ := out["included"].(object)[author].(object)
		return marshal(t, stored["data"])
	}
	whole := n.call(n.Root, "get_object", object{"id": book, "expand": "data.author", "expand_fields": "data.name"})
	testkit.EqualText(t, []any{whole["truncated"], included(whole)}, []any{true, `{"name":"Ann"}`})

	const outline = `{"name_count":2,"names":["biography","name"]}`
	testkit.EqualText(t, included(n.call(n.Root, "get_object", object{"id": book, "expand": "data.author", "fields": "data.title"})), outline)
	page := n.call(n.Root, "list_objects", object{"expand": "data.author", "fields": "data.title"})
	testkit.EqualText(t, []any{len(mcpList(page["items"])), included(page)}, []any{2, outline})
}

func TestSearchWithoutHitsExplainsItsRule(t *testing.T) {
	t.Parallel()
	n := start(t)
	n.note(n.Root, object{"text": sentence})
	page := n.call(n.Root, "list_objects", object{"search": "How long is a sabbatical?"})
	testkit.EqualText(t, strings.Contains(fmt.Sprint(page["hint"]), "fewer words"), true)
	testkit.EqualText(t, n.call(n.Root, "list_objects", object{"search": "a sabbatical"})["hint"], nil)
}
