package bulk_test

import (
	"strings"
	"testing"
)

func TestImportWarnsOfAKeptRenamedField(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"customer","schema":{},"renamed":{"data.phone":"data.mobile"}}`)
	w.constrain(w.root, `{"type":"customer","name":"email","paths":["data.email"],"per":"cluster"}`)
	w.Call(w.ann, "object.create", `{"type":"customer","data":{"email":"a@example.org","mobile":"1"}}`)

	// Two calls clear one path, and the last one clears the other.
	rows := strings.Repeat(`{"email":"a@example.org","phone":null}`+"\n", 1000) + `{"email":"a@example.org","mobile":null}`
	out := w.ann.weir(0, "import", w.write("a.ndjson", rows), "--type", "customer", "--key", "email")
	for _, path := range []string{"data.mobile", "data.phone"} {
		if got := strings.Count(out, "also set "+path+" to null"); got != 1 {
			t.Errorf("the import printed the finding for %s %d times, want once:\n%s", path, got, out)
		}
	}
}

func TestEmptiedCellWarnsOfAKeptRenamedField(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"item","schema":{},"renamed":{"data.phone":"data.mobile"}}`)
	for range 3 {
		w.Call(w.ann, "object.create", `{"type":"item","data":{"phone":"x1","mobile":"x1"}}`)
	}

	table := w.ann.exportTable("--fields", "id,version,data.mobile,data.phone")
	for _, row := range []struct {
		cells   string
		options []string
		want    int
	}{
		{",,", []string{"--dry-run"}, 0},
		{",x1,", []string{"--dry-run"}, 1},
		{",x1,", nil, 1},
	} {
		out := w.ann.byID(0, strings.ReplaceAll(table, ",x1,x1", row.cells), row.options...)
		if got := strings.Count(out, "also set data.mobile to null"); got != row.want {
			t.Errorf("cells %q with %q: %d findings, want %d:\n%s", row.cells, row.options, got, row.want, out)
		}
	}
}

func TestDryRunPredictsKeptRenamedFields(t *testing.T) {
	t.Parallel()
	const finding = "also set data.mobile to null"
	for _, row := range []struct {
		name, schema       string
		archived, isDenied bool
		status             int
		want               string
		wantsFinding       bool
	}{
		{name: "archived contract", schema: `{}`, archived: true, want: "1 to update", wantsFinding: true},
		{name: "refused row", schema: `{"required":["phone"]}`, status: 1, want: "1 would fail"},
		{name: "limited key", schema: `{}`, isDenied: true, want: "not checked for renamed fields"},
	} {
		t.Run(row.name, func(t *testing.T) {
			w := newWorld(t)
			w.Call(w.root, "contract.set", `{"type":"item","schema":%s,"renamed":{"data.phone":"data.mobile"}}`, row.schema)
			w.Call(w.ann, "object.create", `{"type":"item","data":{"phone":"x1","mobile":"x1"}}`)
			table := w.ann.exportTable("--fields", "id,version,data.mobile,data.phone")

			if row.archived {
				w.Call(w.root, "contract.archive", `{"type":"item"}`)
			}
			if row.isDenied {
				const key = `{"id":"ann","name":"edit","scopes":["object.export","object.import","object.patch"]}`
				w.ann.token = w.Call(w.ann, "key.create", key)["token"].(string)
			}

			out := w.ann.byID(row.status, strings.Replace(table, ",x1,x1", ",x1,", 1), "--dry-run")
			if !strings.Contains(out, row.want) || strings.Contains(out, finding) != row.wantsFinding {
				t.Errorf("want %q, and the finding: %v; got:\n%s", row.want, row.wantsFinding, out)
			}
		})
	}
}
