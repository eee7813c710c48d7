package output_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/access/review"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/tenancy/billing"
	"github.com/weir-store/weir/core/tenancy/growth"
)

func TestShow(t *testing.T) {
	for _, row := range []struct {
		name   string
		format output.Format
		reply  string
		want   string
	}{
		{
			"an object keeps its order", output.Table, `{"id":"a","version":9007199254740993,"data":{"b": 1,"a":[]},"none":null}`,
			"id       a\nversion  9007199254740993\ndata     {\"b\":1,\"a\":[]}\nnone     -\n",
		},
		{
			"a page is a table of its items", output.Table, `{"items":[{"id":"a","n":1},{"id":"long","m":true}],"next_cursor":null,"has_more":false}`,
			"ID    N  M\na     1\nlong     true\n",
		},
		{
			"a page that goes on says how", output.Table, `{"items":[{"id":"a"}],"next_cursor":"c1","has_more":true}`,
			"ID\na\n\nmore results: use --cursor c1, or --all\n",
		},
		{"an empty page", output.Table, `{"items":[],"next_cursor":null,"has_more":false}`, "none\n"},
		{
			"a list inside an object is a table below it", output.Table, `{"nodes":[{"id":"n1"}],"leader":"n1"}`,
			"leader  n1\n\nnodes\nID\nn1\n",
		},
		{"a list of words", output.Table, `["a","b"]`, "a\nb\n"},
		{"no control reaches the terminal", output.Table, `{"title":"a\u001b[2Jb\u009bc\u202ed\ne"}`, "title  a\uFFFD[2Jb\uFFFDc\uFFFDd e\n"},
		{"wide cells of a table are cut", output.Table, `[{"x":"` + strings.Repeat("é", 70) + `"}]`, "X\n" + strings.Repeat("é", 63) + "…\n"},
		{"JSON is one line, lexemes as they were", output.JSON, "{\"a\": 1.10,\n \"b\":\"\\u001b\"}", "{\"a\":1.10,\"b\":\"\\u001b\"}\n"},
		{
			"YAML has blocks around the scalars of JSON", output.YAML,
			`{"id":"a: <b>","size":1.10,"no":null,"data":{"A":true,"list":[1,{"x":"1","y":[]},[2,3]]},"none":{}}`,
			"id: \"a: <b>\"\nsize: 1.10\n\"no\": null\ndata:\n  \"A\": true\n  list:\n    - 1\n    - x: \"1\"\n      \"y\": []\n    - - 2\n      - 3\nnone: {}\n",
		},
		{
			"CSV has a column for each nested member", output.CSV, `{"items":[{"id":"a","data":{"n":-5,"t":"=1"}},{"id":"007","data":{"l":[1,2],"n":null}}],"has_more":false}`,
			"\uFEFFid,data.n,data.t,data.l\r\na,-5,'=1,\r\n'007,,,\"[1,2]\"\r\n",
		},
		{"CSV of an object is one row", output.CSV, `{"id":"a","on":true}`, "\uFEFFid,on\r\na,true\r\n"},
		{"names of a page", output.Name, `{"items":[{"at":1,"id":"a"},{"id":"b"}],"next_cursor":"c1"}`, "a\nb\n"},
		{"names of an empty page", output.Name, `{"items":[],"next_cursor":null}`, ""},
		{"the name of an object", output.Name, `{"name":"n","id":"a","nodes":[{"id":"b"}]}`, "a\n"},
		{"names of things without an id", output.Name, `{"level":1,"roles":[{"name":"admin"},{"x":"y","user_id":"usr_1"}]}`, "admin\nusr_1\n"},
		{"the name of a created entity", output.Name, `{"org":{"id":"org_1"},"owner_membership":{"id":"mem_1"}}`, "org_1\n"},
		{"names of results, some without an id", output.Name, `{"results":[{"id":"a"},{"purged":1},{"id":"b"}]}`, "a\nb\n"},
		{"names of words", output.Name, `["a","b"]`, "a\nb\n"},
		{"YAML of one value", output.YAML, `"a"`, "\"a\"\n"},
	} {
		t.Run(row.name, func(t *testing.T) {
			var b strings.Builder
			if err := output.Show(&b, row.format, []byte(row.reply)); err != nil {
				t.Fatal(err)
			}
			if b.String() != row.want {
				t.Errorf("got\n%s\nwant\n%s", b.String(), row.want)
			}
		})
	}
}

func TestShowRefusesWhatIsNoJSON(t *testing.T) {
	for _, reply := range []string{``, `{`, `{"a":}`, `<html>`} {
		for _, f := range []output.Format{output.Table, output.JSON, output.YAML} {
			if err := output.Show(&strings.Builder{}, f, []byte(reply)); err == nil {
				t.Errorf("%q was shown as %s", reply, f)
			}
		}
	}
}

func TestPaths(t *testing.T) {
	const page = `{"items":[{"id":"a","n":9007199254740993,"tags":["x","y"],"data":{"k.l":1.10}},{"id":"b","n":2}],"next_cursor":null}`
	for _, row := range []struct{ path, want, fail string }{
		{path: `{.items[*].id}`, want: "a b\n"},
		{path: `.items[0].id`, want: "a\n"},
		{path: `items[0].n`, want: "9007199254740993\n"},
		{path: `{$.items[?(@.n==2)].id}`, want: "b\n"},
		{path: `{.items[?(@.n>2)].id}`, want: "a\n"},
		{path: `{.items[?(@.id=="b")].n}`, want: "2\n"},
		{path: `{range .items[*]}{.id}{"\t"}{.n}{"\n"}{end}`, want: "a\t9007199254740993\nb\t2\n"},
		{path: `{range .items[*]}{range .tags[*]}{@}{'\''}{end};{end}`, want: "x'y';;\n"},
		{path: `{.items[0].data}`, want: `{"k.l":1.10}` + "\n"},
		{path: `{.items[0].data['k.l']} {..n}`, want: "1.10 9007199254740993 2\n"},
		{path: `{.nothing}`, want: ""},
		{path: `{.items[*].id`, fail: "a closing brace is missing"},
		{path: `{range .items}`, fail: "{range} without {end}"},
		{path: `{.a}{end}`, fail: "{end} without {range}"},
		{path: `{.items[}`, fail: "at position"},
	} {
		var f output.Format
		err := f.Set("jsonpath=" + row.path)
		if row.fail != "" {
			if err == nil || !strings.Contains(err.Error(), row.fail) {
				t.Errorf("%s: error %v, want %q", row.path, err, row.fail)
			}
			continue
		}
		var b strings.Builder
		if err == nil {
			err = output.Show(&b, f, []byte(page))
		}
		if err != nil || b.String() != row.want {
			t.Errorf("%s: got %q, want %q: %v", row.path, b.String(), row.want, err)
		}
	}
}

func TestHintsOfTypes(t *testing.T) {
	for _, row := range []struct {
		name   string
		op     *op.Operation
		format output.Format
		reply  string
		want   string
	}{
		{
			"the work follows the uses", growth.List.Operation, output.Table, `{"items":[],"work":[{"source":"tenant","rank":1,"owner_id":"a","commands":2,"apply_ms":30}]}`,
			"none\n\nwork of the last five minutes:\nSOURCE  RANK  OWNER_ID  SERVICES  COMMANDS  APPLY_MS\ntenant  1     a                   2         30\n",
		},
		{
			"share links follow the readers", review.Review.Operation, output.Table, `{"items":[{"id":"a"}],"share_links":[{"id":"s","relation":"viewer","created_by":"a","expires_at":"t","status":"active"}]}`,
			"ID\na\n\nshare links:\nID  RELATION  CREATED_BY  EXPIRES_AT\ns   viewer    a           t\n",
		},
		{
			"a reason names its grant", review.Review.Operation, output.Table,
			`{"items":[{"why":[{"via":"ownership"},{"via":"grant","grant":"approver","through_id":"obj_1"}]}]}`,
			"WHY\nownership,grant (approver, by inherit)\n",
		},
		{"the name of an invoice", billing.GetInvoice.Operation, output.Name, `{"org_id":"org_1","month":"2026-03"}`, "2026-03\n"},
		{"names of invoices", billing.ListInvoices.Operation, output.Name, `{"items":[{"org_id":"org_1","month":"2026-03"}]}`, "2026-03\n"},
		{"reserved jobs are rows", job.Reserve.Operation, output.Table, `{"jobs":[{"id":"a"}]}`, "ID\na\n"},
		{
			"a plan with prices is a section", billing.SetSubscription.Operation, output.Table, `{"terms":{"name":"n","prices":[{"amount":1}]},"plan":"n"}`,
			"plan  n\n\nterms\nname  n\n\nprices\nAMOUNT\n1\n",
		},
		{"a plan without prices is a line", billing.SetSubscription.Operation, output.Table, `{"terms":{"name":"n"}}`, "terms  {\"name\":\"n\"}\n"},
	} {
		t.Run(row.name, func(t *testing.T) {
			var b strings.Builder
			if err := (output.Layout{Shape: row.op.Output}).Show(&b, row.format, []byte(row.reply)); err != nil {
				t.Fatal(err)
			}

			if b.String() != row.want {
				t.Errorf("got\n%s\nwant\n%s", b.String(), row.want)
			}
		})
	}
}
