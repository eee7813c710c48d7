package contract_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/testkit"
)

func checking(schema string) contract.CheckInput {
	return contract.CheckInput{Trial: contract.Trial{Type: "invoice", Schema: op.Value(schema)}}
}

func invoiceWith(data string) objects.CreateInput {
	return objects.CreateInput{Type: "invoice", Data: op.JSON(data)}
}

// createInvoices creates hundreds of objects whose member n counts from 0.
func createInvoices(tb testing.TB, as op.Runner, hundreds int, more string) (last objects.Object) {
	tb.Helper()
	for i := range hundreds {
		var in objects.CreateManyInput
		for n := range 100 {
			in.Items = append(in.Items, invoiceWith(fmt.Sprintf(`{"n":%d%s}`, 100*i+n, more)))
		}
		last = testkit.Do(tb, as, objects.CreateMany.Call, in).Items[99]
	}
	return last
}

func TestExactValues(t *testing.T) {
	t.Parallel()
	root := testkit.New(t).Admin()
	in := invoices(`{"properties":{"n":{"type":"integer","maximum":9007199254740992},"day":{"format":"date"}}}`)
	testkit.Do(t, root, contract.Set.Call, in)
	for _, data := range []string{`{"n":true}`, `{"day":"2026-13-01"}`, `{"n":9007199254740993}`, `{"n":1e999999999}`} {
		answers(t, fault.ValidationFailed, root, objects.Create.Call, invoiceWith(data))
		if got := testkit.Do(t, root, contract.Validate.Call, trying("", data)); got.Valid || len(got.Errors) != 1 {
			t.Errorf("%s: %+v", data, got)
		}
	}
	testkit.Do(t, root, objects.Create.Call, invoiceWith(`{"n":9007199254740992.0,"day":"2026-12-01"}`))
	in.Formats = contract.FormatsAnnotate
	testkit.Do(t, root, contract.Set.Call, in)
	testkit.Do(t, root, objects.Create.Call, invoiceWith(`{"day":"2026-13-01"}`))
	asserting := checking("")
	asserting.Formats = contract.FormatsAssert
	if page := testkit.Do(t, root, contract.Check.Call, asserting); page.Checked != 2 || len(page.Items) != 1 {
		t.Errorf("got %+v", page)
	}
}

func TestCheckCoversOnlyReadableObjects(t *testing.T) {
	t.Parallel()
	c, guess := newCompany(t), checking(`{"properties":{"salary":{"const":5}}}`)
	testkit.Do(t, c.editor, objects.Create.Call, invoiceWith(`{"salary":5}`))
	testkit.Do(t, c.editor, objects.Create.Call, invoiceWith(`{"salary":6}`))
	shared := testkit.Do(t, c.editor, objects.Create.Call, invoiceWith(`{"salary":7}`)).ID
	testkit.Do(t, c.editor, tenancy.Project.Call, tenancy.ProjectInput{ID: c.id, ObjectID: shared})
	if page := testkit.Do(t, c.admin, contract.Check.Call, guess); page.Checked != 1 || len(page.Items) != 1 || page.Items[0].ID != shared {
		t.Errorf("the admin gets %+v", page)
	}
	if page := testkit.Do(t, c.Admin(), contract.Check.Call, guess); page.Checked != 0 {
		t.Errorf("the administrator of the cluster gets %+v", page)
	}
	key := testkit.Do(t, c.editor.(naming).Runner, apikey.Issue.Call, apikey.IssueInput{Name: "schemas", Scopes: []keyscope.Scope{"contract.check"}})
	answers(t, fault.InsufficientScope, c.As(*key.Token), contract.Check.Call, guess)
}

func TestPagesOfACheckHaveOneRevision(t *testing.T) {
	t.Parallel()
	root := testkit.New(t).Admin()
	last := createInvoices(t, root, 11, "")
	testkit.Do(t, root, contract.Set.Call, invoices(`{"properties":{"n":{"minimum":1,"maximum":1098}}}`))
	in := checking("")
	first := testkit.Do(t, root, contract.Check.Call, in)
	testkit.Do(t, root, contract.Set.Call, invoices(`true`))
	testkit.Do(t, root, objects.Update.Call, objects.UpdateInput{ID: last.ID, Data: op.JSON(`{"n":1}`)})
	testkit.Do(t, root, objects.Create.Call, invoiceWith(`{"n":0}`))
	in.Cursor = string(first.NextCursor)
	second := testkit.Do(t, root, contract.Check.Call, in)
	if first.Checked != 1000 || len(first.Items) != 1 || second.Checked != 100 || len(second.Items) != 1 || second.HasMore || second.Revision != first.Revision {
		t.Errorf("the pages are %+v and %+v", first, second)
	}
	for _, in.Cursor = range []string{"1", "0:" + string(last.ID), "99999999:" + string(last.ID), "1:x"} {
		answers(t, fault.InvalidCursor, root, contract.Check.Call, in)
	}
}

// An object that exceeds the budget fails, and ends a page early without affecting the others.
func TestCheckOfExpensiveObjects(t *testing.T) {
	t.Parallel()
	root := testkit.New(t).Admin()
	for range 4 {
		testkit.Do(t, root, objects.Create.Call, invoiceWith(`{"text":"`+strings.Repeat("a", 10_000)+`"}`))
	}
	testkit.Do(t, root, objects.Create.Call, invoiceWith(`{"text":"ab"}`))
	in := checking(`{"properties":{"text":{"pattern":"a{1,1000}b"}}}`)
	first := testkit.Do(t, root, contract.Check.Call, in)
	in.Cursor = string(first.NextCursor)
	second := testkit.Do(t, root, contract.Check.Call, in)
	if len(first.Items) != 4 || first.Items[3].Errors[0].Code != "evaluation-limit" || second.Checked != 1 || len(second.Items) != 0 {
		t.Errorf("the pages are %+v and %+v", first, second)
	}
}

// BenchmarkCheck measures a page of 1,000 objects of 1 KiB.
func BenchmarkCheck(b *testing.B) {
	root, more := testkit.New(b).Admin(), ""
	for i := range 30 {
		more += fmt.Sprintf(`,"field%d":"twenty-two characters."`, i)
	}
	createInvoices(b, root, 10, more)
	for b.Loop() {
		testkit.Do(b, root, contract.Check.Call, checking(`{"properties":{"n":{"type":"integer"}},"additionalProperties":{"type":"string","maxLength":80}}`))
	}
}
