package verbs_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
)

const orgID = "org_01890a5d0c1e7000a000000000000006"

// TestFile reads the input of a command from a file, as editors on several systems save it.
func TestFile(t *testing.T) {
	const note = `{"type":"note","data":{"n":1.10}}`

	for _, row := range []struct {
		name, args, file string
		want, fail       string
	}{
		{"JSON", "object create", `{"type":"note","data":{"n":1.10}}`, note, ""},
		{"YAML", "object create", "# comment\ntype: note\ndata:\n  n: 1.10\n", note, ""},
		{"byte-order mark and CRLF", "object create", "\uFEFFtype: note\r\ndata:\r\n  n: 1.10\r\n", note, ""},
		{
			"numbers beyond floats", "object create", "type: a\ndata: {n: [1e400, -1.5E+999, 1e-400, -0, 18446744073709551617], s: ['1e400', !!str 1e400, 1e400x]}\n",
			`{"type":"a","data":{"n":[1e400,-1.5E+999,1e-400,-0,18446744073709551617],"s":["1e400","1e400","1e400x"]}}`, "",
		},
		{"a flag takes precedence", "object create --type memo", `{"type":"note","data":{"n":1}}`, `{"type":"memo","data":{"n":1}}`, ""},
		{"an output that was edited", "object update", "id: " + id + "\ntype: note\nversion: 3\ndata: {x: no}\ncreated_at: 2026-01-01T00:00:00Z\n", `{"id":"` + id + `","data":{"x":"no"},"version":3}`, ""},
		{"null in outputs means absent", "scope create", `{"name":"a","parent_id":null}`, `{"name":"a"}`, ""},
		{"null clears a field", "org update " + orgID, `{"slug":null}`, `{"id":"` + orgID + `","slug":null}`, ""},
		{"an unknown field", "object create", "type: note\ndata: {}\nnam: x\n", "", `standard input:3: unknown field "nam"`},
		{"another entity than the argument", "object update " + strings.Replace(id, "3", "4", 1), "id: " + id + "\ndata: {}\n", "", "standard input:1: is not the id in the argument"},
		{"a duplicate name", "object create", "type: a\ndata:\n  x: 1\n  x: 2\n", "", "line 4: duplicate name"},
		{"a duplicate name in JSON", "object create", "{\"type\":\"a\",\n\"type\":\"b\"}", "", "standard input: line 2: invalid JSON: duplicate name"},
		{"a number that YAML reads as octal", "object create", "type: a\ndata:\n  zip: 01234\n", "", "line 3: 01234 is not a decimal number"},
		{"a truncated file", "object create", "{\"type\":\"a\",\n\"data\":", "", "line 2: invalid JSON"},
		{"a missing comma", "object create", "{\"type\":\"a\",\n\"data\":{\n\"a\":1\n\"b\":2}}", "", "line 4: invalid JSON"},
		{"a misspelled value", "object create", "{\"type\":\"a\",\n\"data\":{\n\"a\":tru}}", "", "line 3: invalid JSON"},
		{"deep nesting", "object create", strings.Repeat("[", 100_000), "", "too deeply nested"},
		{"a missing field", "object create", "type: note\n", "", "--data: must be set"},
		{"an empty file", "object create", " \n", "", "standard input: is empty"},
		{"a text", "object create", "hello", "", "standard input:1: is not an object"},
		{"an alias that grows", "object create", "a: &a [1,1,1,1,1,1,1,1,1]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b]\nd: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c]\n" +
			"e: &e [*d,*d,*d,*d,*d,*d,*d,*d,*d]\nf: &f [*e,*e,*e,*e,*e,*e,*e,*e,*e]\ng: [*f,*f,*f,*f,*f,*f,*f,*f,*f]\n", "", "too large"},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := &verbsShell{}
			_, err := s.run(t, row.file, strings.Fields(row.args+" -f -")...)
			if row.fail != "" {
				if err == nil || !strings.Contains(err.Error(), row.fail) || failure.Status(err) != 2 || len(s.calls) > 0 {
					t.Errorf("got %v after %d calls, want %s", err, len(s.calls), row.fail)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if got := string(s.calls[0].Input); got != row.want {
				t.Errorf("input %s, want %s", got, row.want)
			}
		})
	}
}

// TestSeveralObjects become one batch.
func TestSeveralObjects(t *testing.T) {
	for _, file := range []string{
		"type: a\ndata: {}\n---\ntype: b\ndata: {}\n---\n", `[{"type":"a","data":{}},{"type":"b","data":{}}]`,
		"{\"type\":\"a\",\"data\":{}}\n{\"type\":\"b\",\"data\":{}}\n", `{"items":[{"type":"a","data":{}},{"type":"b","data":{}}],"next_cursor":null}`,
	} {
		s := &verbsShell{}
		if _, err := s.run(t, file, "object", "create", "-f", "-"); err != nil {
			t.Fatal(err)
		}
		items := s.calls[0].Items
		if len(s.calls) != 1 || len(items) != 2 || items[1].Op != "object.create" || string(items[1].Input) != `{"type":"b","data":{}}` {
			t.Errorf("%s became %d calls, the first with %v", file, len(s.calls), items)
		}
	}
}

func TestSettingsApplyToEachObject(t *testing.T) {
	s := &verbsShell{}
	if _, err := s.run(t, `[{},{"owns_objects":false}]`, "org", "create", "-f", "-"); err != nil {
		t.Fatal(err)
	}
	if items := s.calls[0].Items; string(items[0].Input)+string(items[1].Input) != `{"owns_objects":true}{"owns_objects":false}` {
		t.Errorf("sent %v", items)
	}
}
