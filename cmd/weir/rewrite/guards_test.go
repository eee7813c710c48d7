package rewrite_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/testkit"
)

// modes are the flags for a dry run, and then for the real one.
var modes = []string{"--dry-run", "--dry-run=false"}

func TestOneOrganizationWithoutAMembership(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Ann, 3)
	w.counters(w.User("zoe"), 2)

	operator := w.User("operator")
	for _, p := range []op.Permission{op.ReadData, op.WriteData} {
		w.Call(w.Admin(), "principal.permit", `{"id":"operator","permission":%q}`, p)
	}

	for _, as := range []op.Runner{w.Admin(), operator} {
		s := w.summary(as, 0, "--jq", increment, "--all-data", "--org", w.Org)
		s.expect(t, 3, 0, nil)
		w.summary(as, 0, "--jq", increment, "--all-data", "--org", w.Org, "--resume", s.RequestID).expect(t, 0, 0, nil)
		w.summary(as, 0, "--jq", increment, "--all-data", "--resume", s.RequestID).expect(t, 2, 0, nil)

		expectText(t, w.undo(as, s.RequestID, "--all-data", "--org", w.Org), "undone: 3 objects")
		w.expectTally(map[string]int{zero: 3, one: 2})
		w.undo(as, s.RequestID, "--all-data")

		w.summary(as, 0, "--jq", increment, "--all-data", "--org", w.Org).expect(t, 3, 0, nil)
		w.undo(as, "--all-data", "--org", w.Org)
		w.expectTally(map[string]int{zero: 5})
	}
}

func TestRedactedValuesAreNotExposed(t *testing.T) {
	w := newWorld(t)
	w.create(w.User("zoe"), `{"ssn":"078-05-1120","pin":7,"vip":true,"kin":[{"tax":"A1"}],"name":"Kim","floor":7}`)
	hidden := `{"redactions":{"data.ssn":{},"pin":{},"data.vip":{},"data.kin[*].tax":{},"data.vault":{}}}`
	w.rule("redaction", hidden, "object_type", "note")
	w.rule("redaction", `{"redactions":{"data.name":{}}}`, "object_type", "other")
	exposed := map[string]int{"exposes-redacted": 1}

	const rename = `.national_id = .ssn | del(.ssn)`
	for _, expression := range []string{
		rename, `.copy = .ssn`, `.code = .pin`, `.code = (.pin | tostring)`, `.flag = .vip`, `.family = .kin`,
		`.name += " " + .ssn`, `.ids = [{value: .ssn}]`, `.taxes = [.kin[].tax]`, `.last = .ssn[-4:]`,
		`.code = (.kin[0].tax | ascii_downcase)`, `.code = (.ssn | @base64)`, `.seen = {(.ssn): true}`, `.double = 2 * .pin`,
		`.note = "\(now) \(.ssn)"`,
	} {
		t.Log(expression)
		w.summary(w.Admin(), 1, "--all-data", "--jq", expression, "--dry-run").expect(t, 0, 0, exposed)
		w.summary(w.Admin(), 1, "--all-data", "--jq", expression).expect(t, 0, 0, exposed)
	}

	w.summary(w.Admin(), 1, "--all-data", "--exec", "sed s/ssn/id/").expect(t, 0, 0, exposed)

	for _, expression := range []string{
		`.active = true | del(.vip)`, `.rank = 7`, `.level = .floor`, `.vault.ssn = .ssn`, `.title = .name`, `.pin += 1`,
		`.at = now`, `.ssn |= gsub("-"; "") | .step = 2`,
	} {
		t.Log(expression)
		w.summary(w.Admin(), 0, "--all-data", "--jq", expression, "--dry-run").expect(t, 1, 0, nil)
	}

	w.summary(w.Admin(), 0, "--all-data", "--jq", rename, "--dry-run", "--allow-exposure").expect(t, 1, 0, nil)

	w.Call(w.Admin(), "contract.set", `{"type":"note","schema":{},"renamed":{"data.ssn":"data.national_id"}}`)
	out, _ := w.weir(w.Admin(), 1, "--all-data", "--jq", `.nationl_id = .ssn | del(.ssn)`)
	expectText(t, out, "data.nationl_id depends on the value of data.ssn", "renamed")

	if s := w.summary(w.Admin(), 0, "--all-data", "--jq", rename); s.Changed != 1 || s.Warnings != nil {
		t.Errorf("a declared rename: got %+v, want a change without a warning", s)
	}

	w.summary(w.Admin(), 1, "--all-data", "--jq", `.copy = .national_id`).expect(t, 0, 0, exposed)
}

func TestTargetMustBeHiddenAsWellAsItsSource(t *testing.T) {
	w := newWorld(t)
	w.create(w.Private, `{"a":"one","b":"two","c":"three","bank":{"iban":"DE1"},"born":"2024-02-29T23:59:59Z"}`)
	w.Call(w.Admin(), "contract.set", `{"type":"note","schema":{},"renamed":{"data.bank.iban":"data.iban"}}`)
	w.rule("redaction", `{"redactions":{"a":{},"bank":{},"born":{}}}`, "object_type", "note")
	w.rule("redaction", `{"redactions":{"vault":{},"card":{"strategy":"mask","visible_chars":4}}}`, "object_type", "note")
	w.rule("redaction", `{"redactions":{"b":{}}}`, "principal", orgstore.BobID)
	w.rule("redaction", `{"redactions":{"c":{}}}`, "scope", w.Org)

	for _, expression := range []string{`.card = .a`, `.vault = .b`, `.copy = .c`} {
		t.Log(expression)
		w.summary(w.Admin(), 1, "--all-data", "--jq", expression).expect(t, 0, 0, map[string]int{"exposes-redacted": 1})
	}

	for _, expression := range []string{
		`.vault = .a`, `.born |= fromdate | .step = 2`, `.iban = .bank.iban | del(.bank)`,
	} {
		t.Log(expression)
		w.summary(w.Admin(), 0, "--all-data", "--jq", expression).expect(t, 1, 0, nil)
	}

	w.summary(w.Admin(), 1, "--all-data", "--jq", `.copy = .iban`).expect(t, 0, 0, map[string]int{"exposes-redacted": 1})
}

func TestMoveWarnsAfterManyOtherWarnings(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Ann, 12)

	many := &onBatch{Runner: w.Ann, handle: func(int, *op.Call, runCall) (*op.Reply, error) {
		var results []string
		for i := range 12 {
			results = append(results, fmt.Sprintf(`{"warning":"number %d"}`, i))
		}

		return &op.Reply{Output: op.JSON(`{"results":[` + strings.Join(results, ",") + `]}`)}, nil
	}}
	expectText(t, fmt.Sprint(w.summary(many, 0, "--jq", `.m = .n`).Warnings), "copies data.n to data.m")
}

func TestUndeclaredMoveWarnsOnce(t *testing.T) {
	w := newWorld(t)
	w.create(w.Ann, `{"phone":"1"}`, `{"phone":"2"}`)

	if s := w.summary(w.Ann, 0, "--jq", `.rank = 1`); s.Warnings != nil {
		t.Errorf("a constant: got the warnings %q, want none", s.Warnings)
	}

	s := w.summary(w.Ann, 0, "--jq", `.mobile = .phone | del(.phone)`)
	if len(s.Warnings) != 1 {
		t.Fatalf("a rename: got the warnings %q, want one", s.Warnings)
	}
	expectText(t, s.Warnings[0], "copies data.phone to data.mobile, but", "renamed")
}

func TestUndoWarnsOfTheContract(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Ann, 2)
	s := w.summary(w.Admin(), 0, "--all-data", "--jq", `.plan = "free"`)
	w.Call(w.Admin(), "contract.set", `{"type":"note","schema":{"required":["plan"]}}`)

	out := w.undo(w.Admin(), s.RequestID, "--all-data")
	expectText(t, out, "warning: restored objects", "weir contract check note --all-data")
}

func TestDryRunChecksContracts(t *testing.T) {
	w := newWorld(t)
	w.create(w.Ann, `{"name":"a"}`)
	w.create(w.User("zoe"), `{"name":"b"}`)
	w.Call(w.Admin(), "contract.set",
		`{"type":"note","schema":{"properties":{"name":{"type":"string"}}},"renamed":{"data.name":"data.title"}}`)
	w.Call(w.Ann, "contract.set", `{"type":"note","schema":{"properties":{"n":{"type":"string"}}}}`)

	both := map[string]int{"validation-failed": 2}
	for _, expression := range []string{`.name = 5`, `.title = "other"`} {
		for _, mode := range modes {
			w.summary(w.Admin(), 1, "--all-data", "--jq", expression, mode).expect(t, 0, 0, both)
		}
	}

	w.summary(w.Ann, 1, "--jq", `.n = 5`, "--dry-run").expect(t, 0, 0, map[string]int{"validation-failed": 1})

	// The caller cannot read the contract of the organization.
	s := w.summary(w.Admin(), 1, "--all-data", "--jq", `.n = 5`, "--dry-run")
	s.expect(t, 1, 0, map[string]int{"validation-failed": 1})
}

func TestDryRunPredictsTheGuardsOfTheStore(t *testing.T) {
	for _, store := range []*testkit.Solo{testkit.New(t), testkit.NewSealed(t)} {
		w := worldOf(t, store)
		w.Call(w.Admin(), "contract.set", `{"type":"note","schema":{},"references":[{"path":"data.on","type":"note"}]}`)
		w.Call(w.Admin(), "unique.create", `{"type":"note","name":"code","paths":["data.code"],"per":"creator"}`)
		w.rule("access", `{"paths":["data.plan"]}`, "object_type", "note")

		const missing = "obj_01890a5d0c1e7000a000000000000003"
		w.create(w.Private, `{"code":"a","set":{}}`, `{"set":{"code":"a"}}`, `{"set":{"plan":"pro"}}`,
			`{"set":{"on":"`+missing+`"}}`, `{"set":{"n":1}}`)
		w.create(w.Ann, `{"set":{"n":1}}`)
		w.Call(w.Admin(), "org.freeze", `{"id":%q}`, w.Org)
		before := w.notes(w.Admin(), true)

		skipped := map[string]int{"already-exists": 1, "permission-denied": 1, "validation-failed": 1, "scope-frozen": 1}
		for _, mode := range modes {
			w.expect(before...)
			w.summary(w.Admin(), 1, "--all-data", "--jq", `. + .set`, mode).expect(t, 1, 1, skipped)
		}
	}
}

func TestDryRunUsesUpNoRateLimitOfARule(t *testing.T) {
	w := newWorld(t)
	id := w.counters(w.Ann, 1)[0]
	w.rule("rate_limit", `{"action":"update","rate_limit":{"max_count":1,"window_seconds":3600}}`, "object", id)

	for _, mode := range modes {
		w.summary(w.Ann, 0, "--jq", increment, mode).expect(t, 1, 0, nil)
	}
	w.expect(one)
}

func TestRemovalOfAnOldPathHasNoWarning(t *testing.T) {
	w := newWorld(t)
	w.Call(w.Admin(), "contract.set", `{"type":"note","schema":{},"renamed":{"data.phone":"data.mobile"}}`)
	w.create(w.Ann, `{"phone":"1","mobile":"1"}`)

	if s := w.summary(w.Admin(), 0, "--all-data", "--jq", `del(.phone)`); s.Changed != 1 || s.Warnings != nil {
		t.Errorf("the removal of the old path: got %+v, want a change without a warning", s)
	}
}
