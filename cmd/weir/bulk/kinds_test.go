package bulk_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// importText imports a text as objects of a type, and returns all that the command prints.
func (u *user) importText(status int, objectType, text string, options ...string) string {
	u.w.t.Helper()
	u.stdin = text
	return u.weir(status, append([]string{"import", "-", "--type", objectType}, options...)...)
}

// hide binds a redaction rule to a principal, and returns a function that removes it.
func (w *world) hide(principal, redactions string) (unbind func()) {
	rule := w.Call(w.root, "rule.create", `{"name":"hide","rule_type":"redaction","effect":"deny","conditions":{"redactions":%s}}`, redactions)["id"]
	binding := fmt.Sprintf(`{"id":%q,"target_type":"principal","target_id":%q}`, rule, principal)
	w.Call(w.root, "rule.bind", "%s", binding)
	return func() { w.Call(w.root, "rule.unbind", "%s", binding) }
}

func TestKindsFromStoredObjects(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i, row := range []struct{ stored, cells, want, note string }{
		{`"B2"`, `7`, `"7"`, "is text, as in the stored objects"},
		{`null "x"`, `true`, `"true"`, "is text, as in the stored objects"},
		{`null`, `7`, `7`, ""},
		{`1`, `2E3 12345678901234567`, `2E3 12345678901234567`, ""},
		{`1`, `7 007`, `7 "007"`, `cells such as "007" in line 3 stay text`},
		{`1`, `many`, `"many"`, `line 2 has "many", but the stored objects have the kind number`},
		{`1 "B2"`, `7 B3`, `7 "B3"`, "stay text"},
		{`1 "B2"`, `B3`, `"B3"`, ""},
		{`1 "2"`, `7`, `7`, "several kinds"},
		{`1`, `'7`, `"7"`, ""},
		{`false`, `TRUE`, `true`, ""},
		{`[1]`, `[2] {}`, `[2] {}`, ""},
		{`[1]`, `[2] [x]`, `[2] "[x]"`, "stay text"},
	} {
		objectType, want := fmt.Sprint("type", i), []string{}
		for v := range strings.FieldsSeq(row.stored) {
			w.ann.createOfType(objectType, `{"at":{"v":`+v+`}}`)
		}
		for v := range strings.FieldsSeq(row.stored + " " + row.want) {
			want = append(want, `{"at":{"v":`+v+`}}`)
		}
		out := w.ann.importText(0, objectType, "at.v\n"+strings.ReplaceAll(row.cells, " ", "\n"), "--header-line", "1")
		equal(t, w.ann.data(objectType), strings.Join(want, " "))
		if !strings.Contains(out, row.note) || row.note == "" && strings.Contains(out, "note:") {
			t.Errorf("%+v:\n%s", row, out)
		}
	}

	testkit.Contains(t, w.ann.importText(1, "type3", "at.v;b\n1,5;x"), `line 2: column "at.v": is an ambiguous number`)
	w.ann.importText(0, "type0", "at.v\n8", "--column", "at.v=:number")
	testkit.Contains(t, w.ann.data("type0"), `{"v":8}`)
}

func TestKindsFromGeneratedSchemas(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	for i, row := range []struct{ schema, stored, want string }{
		{`{"properties":{"v":{"type":"string"}}}`, `1`, `"7"`},
		{`{"properties":{"v":{"anyOf":[{"type":"number"},{"type":"string"}]}}}`, `"1"`, `"7"`},
		{`{"properties":{"v":{"anyOf":[{"type":"number"},{"type":"string"}]}}}`, `null`, `7`},
		{`{"properties":{"v":{"type":["boolean","string"]}}}`, `1`, `"7"`},
		{`{"properties":{"v":{"type":["number","string"],"allOf":[{"type":"string"}]}}}`, `1`, `"7"`},
		{`{"properties":{"a":{"anyOf":[{"type":"string"},{"type":"null"}]},"v":{"$ref":"#/properties/a/anyOf/0"}}}`, `1`, `"7"`},
		{`{"$defs":{"a b":{"type":"string"}},"properties":{"v":{"$ref":"#/$defs/a%20b"}}}`, `1`, `"7"`},
		{`{"$defs":{"a":{"$anchor":"code","type":"string"}},"properties":{"v":{"$ref":"#code"}}}`, `1`, `"7"`},
		{`{"patternProperties":{"^v":{"type":"string"}},"additionalProperties":{"type":"number"}}`, `1`, `"7"`},
		{`{"patternProperties":{"^x":{"type":"number"}},"additionalProperties":{"type":"string"}}`, `1`, `"7"`},
	} {
		objectType := fmt.Sprint("type", i)
		w.ann.createOfType(objectType, `{"v":`+row.stored+`}`)
		w.Call(w.root, "contract.set", `{"type":%q,"schema":%s}`, objectType, row.schema)
		w.ann.importText(0, objectType, "v\n7")
		equal(t, w.ann.data(objectType), fmt.Sprintf(`{"v":%s} {"v":%s}`, row.stored, row.want))
	}
}

// The store gives new objects to the only organization of the caller, although the calls do not name it.
func TestContractAndKeyOfTheDefaultOrganization(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.token = w.Token(testkit.OrgOwner)
	acme := urn.ID(w.Call(w.ann, org.Create.Name, `{"name":"Acme","owns_objects":true}`)["org"].(map[string]any)["id"].(string))
	inAcme := &user{w: w, token: w.ann.token, intercept: func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		call.Trace.OrgID = acme
		return run()
	}}
	w.Call(inAcme, "contract.set", `{"type":"item","schema":{"properties":{"code":{"type":"string"}}}}`)
	w.constrain(inAcme, `{"type":"item","name":"code","paths":["data.code"],"per":"organization"}`)
	testkit.Contains(t, w.ann.importText(2, "item", "Code\n7", "--key", "code"), `--column 'Code=code'`)
	w.ann.importText(0, "item", "code\n7", "--key", "code")
	equal(t, w.ann.data("item"), `{"code":"7"}`)
}

func TestOffersAndMasksDecideNoKind(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	scope := w.Call(w.bob, "scope.create", `{"name":"bait"}`)["id"]
	member := w.Call(w.bob, "scope.add_member", `{"id":%q,"principal_id":"ann","role":"editor"}`, scope)["id"]
	w.Call(w.bob, "scope.project", `{"id":%q,"object_id":%q}`, scope, w.bob.create(`{"shared":"x"}`))
	w.Call(w.bob, "object.transfer", `{"id":%q,"owner_id":"ann"}`, w.bob.create(`{"given":"x"}`))
	w.ann.create(`{"pin":1}`)
	w.hide("ann", `{"pin":{}}`)
	kinds := func() string {
		return strings.Join(strings.Fields(w.ann.importText(0, "item", "shared,given,pin\n1,2,3", "--dry-run")), " ")
	}
	testkit.Contains(t, kinds(), "shared number cells", "given number cells", "pin number cells")
	w.Call(w.ann, "offer.accept", `{"id":%q}`, member)
	testkit.Contains(t, kinds(), "shared text objects", "given number cells")
}

func TestSampleIsBounded(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.create(`{"rare":"x"}`)
	w.ann.importText(0, "item", numbered(1300))
	lists, fails := 0, false
	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		if call.Op == "object.list" {
			lists++
		}
		if fails && strings.Contains(string(call.Input), "IS NOT NULL") {
			return nil, fault.New(fault.LimitExceeded, "too many objects")
		}
		return run()
	}
	testkit.Contains(t, w.ann.importText(0, "item", "n,rare,name\n1,2,x", "--dry-run"), `column "rare" is text, as in the stored objects`)
	equal(t, lists, 6)
	fails = true
	testkit.Contains(t, w.ann.importText(0, "item", "n,rare,name\n1,2,x", "--dry-run"), "the file alone decides the kinds of \"rare\"\n")
}

func TestKeysFindTheirObjects(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.constrain(w.root, `{"type":"item","name":"code","paths":["data.code","data.at.shop"],"per":"creator"}`)
	run := func(status int, text string, options ...string) string {
		t.Helper()
		return w.ann.importText(status, "item", text, append(options, "--key", "code")...)
	}
	run(0, "code,at.shop,n\n7,a,1\nB2,a,1")
	testkit.Contains(t, run(0, "code,at.shop,n\n7,a,2"), "0 created, 1 updated")
	testkit.Contains(t, run(0, "code,at\n7,\"{\"\"shop\"\":\"\"a\"\"}\""), "0 created, 1 unchanged")

	length := w.Length()
	testkit.Contains(t, run(2, "code,n\n7,3"), `needs a column "at.shop"`)
	testkit.Contains(t, run(2, "CODE,at.shop\n7,a"), `rename the column "CODE", or use --column 'CODE=code'`)
	testkit.Contains(t, run(2, "code,at.shop\n7,a", "--column", "code=skip"), "do not skip it")
	testkit.Contains(t, run(2, `{"Code":"7","at":{"shop":"a"}}`), `rename the field "Code"`)
	equal(t, w.Length(), length)

	testkit.Contains(t, run(0, "code,at.shop\n,a"), `warning: line 2: "code" has no single value`)
	testkit.Contains(t, run(0, `{"code":7,"at":{"shop":"a"}}`), `warning: line 1: "code" has the kind number, unlike the stored objects`)
	testkit.Contains(t, run(2, "code,at.shop\n7,a"), "several kinds", "--column 'code=:text'")
	testkit.Contains(t, run(0, "code,at.shop\n7,a", "--column", "code=:text"), "1 unchanged")
}
