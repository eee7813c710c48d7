package catalog_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	builder "github.com/weir-store/weir/worker/unique"
)

// imports runs object.import and compares each result with a word of want: its status, or the code of its error with the
// first pointer.
func (p *scenarioStore) imports(as, input, want string) []portable.ImportResult {
	p.t.Helper()
	var out portable.ImportOutput
	if err := op.Unmarshal(p.must(step{as: as, op: "object.import", input: input}), &out); err != nil {
		p.t.Fatal(err)
	}
	got := make([]string, len(out.Items))
	for i, r := range out.Items {
		got[i] = r.Status
		if r.Error != nil {
			got[i] = r.Error.Code
			if len(r.Error.Errors) > 0 {
				got[i] += r.Error.Errors[0].Pointer
			}
		}
	}
	if strings.Join(got, " ") != strings.TrimSpace(want) {
		p.t.Fatalf("got %s, want %s", strings.Join(got, " "), want)
	}
	return out.Items
}

func (p *scenarioStore) hasObjects(as, typ string, want uint64) {
	p.t.Helper()
	if got := testkit.Do(p.t, p.runner(as), objects.Count.Call, objects.CountInput{Type: typ}).Count; got != want {
		p.t.Errorf("%s has %d objects of the type %s, want %d", as, got, typ, want)
	}
}

func (p *scenarioStore) hasData(as string, id urn.ID, want string) {
	p.t.Helper()
	if got := testkit.Do(p.t, p.runner(as), objects.Get.Call, objects.GetInput{ID: id}).Data; string(got) != want {
		p.t.Errorf("%s has %s, want %s", id, got, want)
	}
}

func TestImportedItemsFailSeparately(t *testing.T) {
	p := underContract(t, createLeaked+`
zoe object.create {"type":"note","data":{}} hidden=id
root rule.create {"name":"no","rule_type":"access","effect":"deny","conditions":{"action":"create","object_type":"banned"}} rule=id
root rule.bind {"id":"$rule","target_type":"principal","target_id":"alice"}`)
	input := `{"items":[
		{"type":"invoice","data":{"total":2}}, {"type":"invoice","data":{"total":"2"}}, {"type":"note","data":7}, ` + noteWith(leakedValue) + `,
		{"type":"note","id":"$note","data":{"v":2}}, {"type":"note","id":"$hidden","data":{}}, {"type":"note","id":"$inv","data":{}},
		{"data":{}}, {"type":"banned","data":{}}, {"type":"note","data":{}}]}`
	p.imports("alice", input, `created validation-failed/data/total validation-failed/data secret-leak-detected/data/a `+
		`updated not-found validation-failed/type validation-failed/type permission-denied created`)
	p.hasObjects("alice", "invoice", 2)
	p.hasData("alice", urn.ID(p.names["note"]), `{"v":2}`)
	p.neverLogged("k7Qw")

	x := step{as: "alice", op: "object.import", input: input}
	first, _ := p.run(x, "key")
	if again, err := p.run(x, "key"); err != nil || !again.Replayed || string(again.Output) != string(first.Output) {
		t.Errorf("the repeat got %+v, %v", again, err)
	}
	p.imports("alice", `{"items":[{"type":""}]}`, "validation-failed/type")
	p.Verify()
}

func TestImportDryRunAndRollback(t *testing.T) {
	const rows, every = 500, 14
	p := underContract(t, "")
	var items []string
	want, good := "", uint64(0)
	for i := range rows {
		if i%every == 0 {
			items, want = append(items, fmt.Sprintf(`{"type":"invoice","data":{"total":"%d"}}`, i)), want+"validation-failed/data/total "
		} else {
			items, want, good = append(items, fmt.Sprintf(`{"type":"invoice","data":{"total":%d}}`, i)), want+"created ", good+1
		}
	}
	input := `{"scope_id":"$team","items":[` + strings.Join(items, ",") + `]`
	if r := p.imports("alice", input+`,"dry_run":true}`, want); r[1].ID != "" {
		t.Errorf("a dry run returns %+v", r[1])
	}
	p.hasObjects("alice", "invoice", 1)

	if _, err := p.runner("alice").Run(t.Context(), &op.Call{Op: "object.import", Input: op.JSON(p.expand(input + "}")), RequestID: "import-1"}); err != nil {
		t.Fatal(err)
	}
	p.hasObjects("bob", "invoice", good)
	for in := (temporal.CreateInput{RequestID: "import-1"}); ; {
		out := testkit.Do(t, p.runner("alice"), temporal.Create.Call, in)
		in.Cursor = out.NextCursor
		if !out.HasMore {
			break
		}
	}
	p.hasObjects("alice", "invoice", 1)
}

func TestImportOfOnlyWrongRowsFitsIntoAnEntry(t *testing.T) {
	p := underContract(t, `root contract.set {"type":"strict","schema":{"additionalProperties":{"type":"string"}}}`)
	var members, items []string
	for i := range 50 {
		members = append(members, fmt.Sprintf(`"m%d":1`, i))
	}
	for i := range 150 {
		items = append(items, fmt.Sprintf(`{"type":"strict","data":{"a":%d,%s}}`, i, strings.Join(members, ",")))
	}
	p.must(step{as: "alice", op: "object.import", input: `{"items":[` + strings.Join(items, ",") + `]}`})
	if size := len(p.Entries[p.Length()-1]); size > 300<<10 {
		t.Errorf("the entry has %d bytes", size)
	}
}

func TestImportIntoAScope(t *testing.T) {
	p := underContract(t, `una org.create {} org=org.id
root quota.set {"id":"$org","objects":2}
alice key.create {"id":"alice","name":"narrow","scopes":["object.*"]} narrow=token`)
	note := `{"type":"note","data":{}}`
	p.imports("una", `{"scope_id":"$org","level":"write","items":[`+note+`,`+note+`,`+note+`]}`, "created created quota-exceeded")
	p.hasObjects("una", "note", 2)

	p.failsWith(fault.NotFound, `zoe object.import {"scope_id":"$team","items":[`+note+`]}`)
	p.failsWith(fault.PermissionDenied, `bob object.import {"scope_id":"$team","items":[`+note+`]}`)
	p.tokens["narrow"] = p.names["narrow"]
	p.failsWith(fault.InsufficientScope, `narrow object.import {"scope_id":"$team","items":[`+note+`]}`)
	p.failsWith(fault.ValidationFailed, `alice object.import {"level":"write","items":[`+note+`]}`)
	p.failsWith(fault.ValidationFailed, `alice object.import {"items":[`+strings.Repeat(note+",", 500)+note+`]}`)
}

// buildConstraints does the work of the leader for new unique constraints.
func (p *scenarioStore) buildConstraints() {
	p.t.Helper()
	for more := true; more; {
		var err error
		if more, err = builder.Step(p.t.Context(), p.Gateway, new(unique.Turns)); err != nil {
			p.t.Fatal(err)
		}
	}
}

func TestImportByKey(t *testing.T) {
	p := underContract(t, `root unique.create {"type":"customer","name":"email","paths":["data.email"],"per":"cluster"}
alice scope.add_member {"id":"$team","principal_id":"zoe","role":"editor"}
zoe scope.create {"name":"trap"} trap=id
zoe scope.add_member {"id":"$trap","principal_id":"alice","role":"editor"}
zoe object.create {"type":"customer","data":{"email":"shared"}} shared=id
zoe scope.project {"id":"$trap","object_id":"$shared","level":"write"}
zoe object.create {"type":"customer","data":{"email":"offered"}} offered=id
zoe object.transfer {"id":"$offered","owner_id":"alice"}`)
	p.buildConstraints()
	rows := func(more string, data ...string) string {
		return `{"key":"email",` + more + `"items":[{"type":"customer","data":` + strings.Join(data, `},{"type":"customer","data":`) + `}]}`
	}
	file := rows("", `{"email":"ann","zip":"1","fax":null}`, `{"email":"bob"}`)
	ann := p.imports("alice", file, "created created")[0].ID
	if again := p.imports("alice", file, "unchanged unchanged"); again[0].ID != ann {
		t.Errorf("got %+v, want %s", again[0], ann)
	}
	p.imports("alice", rows("", `{"email":"ann","fax":null,"name":"Ann"}`, `{"email":"ann"}`, `{"email":"new"}`, `{"email":"new","a":1}`), "updated unchanged created updated")
	p.hasData("alice", ann, `{"email":"ann","name":"Ann","zip":"1"}`)

	taken := []string{`{"email":"shared","salary":1}`, `{"email":"offered","salary":1}`}
	p.imports("alice", rows("", taken...), "already-exists already-exists")
	p.imports("alice", rows(`"scope_id":"$team",`, taken...), "already-exists already-exists")
	p.script(`zoe scope.project {"id":"$team","object_id":"$shared","level":"read"}`)
	p.imports("alice", rows(`"scope_id":"$team",`, taken[0]), "already-exists")
	p.hasData("zoe", urn.ID(p.names["shared"]), `{"email":"shared"}`)
	p.imports("alice", rows(`"scope_id":"$trap",`, taken[0]), "updated")

	failed := p.imports("alice", `{"items":[{"type":"customer","data":{"email":"ann"}},{"type":"invoice","data":{"total":-1}}]}`,
		"already-exists/data/email validation-failed/data/total")
	if e := failed[0].Error; e.Constraint != "email" || fmt.Sprint(e.Paths) != "[data.email]" {
		t.Errorf("got %+v, want the constraint", e)
	}
	if e := failed[1].Error; e.ContractID != p.names["ctr"] || e.ContractVersion != 1 {
		t.Errorf("got %+v, want the contract", e)
	}
	p.failsWith(fault.ValidationFailed, `alice object.import {"key":"phone","items":[{"type":"customer","data":{}}]}`)
}

// numberedItems returns the member items with 500 items, whose numbers begin at first.
func numberedItems(format string, first int) string {
	items := make([]string, 500)
	for i := range items {
		items[i] = fmt.Sprintf(format, first+i)
	}
	return `"items":[` + strings.Join(items, ",") + `]`
}

func TestImportIsNotPartOfBatches(t *testing.T) {
	p := underContract(t, "")
	if _, err := p.batchOf("alice", `object.import {"dry_run":true,"items":[{"type":"note","data":{}}]}`); !fault.Is(err, fault.ValidationFailed) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestImportRecordsOneDenial(t *testing.T) {
	p := underContract(t, "")
	const item = `{"type":"note","id":"$note","data":{}}`
	for _, dry := range []string{"true", "false"} {
		input := p.expand(`{"dry_run":` + dry + `,"items":[` + item + `,` + item + `,` + item + `]}`)
		if _, err := p.runner("zoe").Run(t.Context(), &op.Call{Op: "object.import", Input: op.JSON(input), RequestID: "dry-" + dry}); err != nil {
			t.Fatal(err)
		}
		trail := string(p.must(step{as: "root", op: "audit.admin_entries", input: `{"request_id":"dry-` + dry + `"}`}))
		if strings.Count(trail, `"access_check"`) != 1 || !strings.Contains(trail, `"denied_items":3`) {
			t.Errorf("dry_run %s: %s", dry, trail)
		}
	}
	p.Verify()
}

func TestDryRunOfAnImportIsAudited(t *testing.T) {
	p := underContract(t, "")
	for _, line := range []string{
		`una org.create {"name":"Acme","slug":"acme"} org=org.id`,
		`una@org unique.create {"type":"customer","name":"email","paths":["data.email"],"per":"organization"}`,
		`una@org object.create {"type":"customer","data":{"email":"a"}}`,
		`una@org object.create {"type":"customer","data":{"email":"b"}} other=id`,
	} {
		p.must(parse(line))
	}
	p.buildConstraints()
	before := p.size()
	p.must(parse(`una object.create {"type":"note","data":{}}`))
	cause := p.entries(before)[0]
	// Only the item with an ID is about the organization.
	input := `{"dry_run":true,"items":[{"type":"note","data":{}},{"type":"customer","id":"$other","data":{"email":"a"}}]}`
	if _, err := p.runner("una").Run(t.Context(), &op.Call{Op: "object.import", Input: op.JSON(p.expand(input)), RequestID: "dry", Trace: op.Trace{ParentID: cause.ID}}); err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, e := range p.entries(before + 1) {
		got = append(got, fmt.Sprint(e.Action, " ", e.TargetID, " ", e.ScopeID, " ", string(e.Metadata)))
		if !events.Silent(e) {
			t.Error("a dry run has an event")
		}
	}
	want := []string{
		`access_check object.import  {"dry_run":"true","items":1,"taken_items":0}`,
		`access_check object.import ` + p.names["org"] + ` {"dry_run":"true","items":1,"taken_items":1}`,
	}
	if !slices.Equal(got, want) {
		t.Errorf("the trail has %q, want %q", got, want)
	}
	p.failsWith(fault.NotFound, `una rollback.create {"request_id":"dry"}`)
	if out := testkit.Do(t, p.runner("una"), temporal.Create.Call, temporal.CreateInput{EntryID: cause.ID, Cascade: true}); len(out.RolledBack) != 1 || len(out.Skipped) != 2 {
		t.Errorf("the cascade of the cause returns %+v", out)
	}
	p.Verify()
}

func TestBasisHasRoomBesideTheInput(t *testing.T) {
	p := underContract(t, "")
	wrong := numberedItems(`{"type":"invoice","data":{"total":"%d","text":"`+strings.Repeat("x ", 1000)+`"}}`, 0)
	p.imports("alice", "{"+wrong+"}", strings.Repeat("validation-failed/data/total ", 500))
	if size := len(p.Entries[p.Length()-1]); size <= 1<<20 {
		t.Errorf("the entry has only %d bytes", size)
	}

	// A command without a basis has at most 2 MiB, which this input alone fills.
	item := func(n int) string { return `{"data":{"a":"` + strings.Repeat(" ", n) + `"},"type":"note"}` }
	input := `{"items":[` + strings.Repeat(item(250_000)+",", 8)
	input += item(2<<20-len(input)-len(item(0))-2) + "]}"
	if _, err := p.run(step{as: "alice", op: "object.create_many", input: input}, ""); !fault.Is(err, fault.PayloadTooLarge) {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestRehearsalIsBounded(t *testing.T) {
	p := underContract(t, "")
	for _, name := range []string{"a", "b", "c", "d"} {
		p.script(`root unique.create {"type":"invoice","name":"` + name + `","paths":["data.` + name + `"],"per":"cluster"}`)
	}
	var lines []string
	for i := range 3 {
		lines = append(lines, "object.create_many {"+numberedItems(`{"type":"invoice","data":{"total":%d}}`, 500*i)+"}")
	}
	entries := p.Length()
	if _, err := p.batchOf("alice", lines...); !fault.Is(err, fault.PayloadTooLarge) || p.Length() != entries {
		t.Errorf("got %v and %d entries, want a refusal before the log", err, p.Length()-entries)
	}
	if _, err := p.batchOf("alice", lines[0]); err != nil {
		t.Error(err)
	}
}
