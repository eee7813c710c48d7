package verbs_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/failure"
)

func TestContractCheckFollowsItsCursor(t *testing.T) {
	const failing = `{"id":"` + id + `","errors":[{"pointer":"/data/total","code":"required","detail":"is required"}]}`
	first := `{"checked":1000,"items":[` + strings.Repeat(failing+",", 21) + failing + `],"next_cursor":"7:a","has_more":true}`
	s := &verbsShell{replies: []string{first, `{"checked":5,"items":[` + failing + `]}`}}
	out, err := s.run(t, "", "contract", "check", "invoice", "--schema", "true")
	if failure.Status(err) != 1 || strings.Count(out, "/data/total is required") != 20 || !strings.HasSuffix(out, "and 3 more; -o wide shows all\n23 of 1005 objects would fail\n") {
		t.Errorf("got %v after\n%s", err, out)
	}
	if got := string(s.calls[1].Input); got != `{"cursor":"7:a","schema":true,"type":"invoice"}` {
		t.Errorf("the second call has %s", got)
	}
	s = &verbsShell{replies: []string{`{"checked":5,"items":[]}`}}
	if out, err := s.run(t, "", "contract", "check", "invoice"); err != nil || out != "0 of 5 objects would fail\n" {
		t.Errorf("got %v after\n%s", err, out)
	}
}

func TestContractCheckReportsWhatItCovers(t *testing.T) {
	for page, want := range map[string]string{
		`{"covers":"readable"}`:        "the check covers only the objects that you can read; --all-data covers",
		`{"covers":"all","denied":2}`:  "the check leaves out 2 objects",
		`{"covers":"all","checked":3}`: "0 of 3 objects would fail",
	} {
		s := &verbsShell{replies: []string{page}}
		if out, err := s.run(t, "", "contract", "check", "invoice"); err != nil || !strings.HasPrefix(out, want) {
			t.Errorf("contract check with the page %s: got %v after %q, want %q", page, err, out, want)
		}
	}
}

func TestContractCheckPrintsEachFindingOnce(t *testing.T) {
	const page = `{"checked":5,"items":[],"findings":[{"code":"field-hidden","pointer":"","detail":"a","fix":"b"}]`

	s := &verbsShell{replies: []string{page + `,"next_cursor":"7:a","has_more":true}`, page + `}`}}
	out, err := s.run(t, "", "contract", "check", "invoice")
	if err != nil || strings.Count(out, "a; b (field-hidden)") != 1 {
		t.Errorf("contract check of two pages with the same finding: got %v after\n%s\nwant one warning", err, out)
	}
}

func TestSchemaFromAFile(t *testing.T) {
	for _, row := range []struct{ prefix, name, content, want string }{
		{"@", "a.json", "\uFEFF{\"maximum\":1.10}\r\n", `{"maximum":1.10}`},
		{"@", "a.YML", "# comment\r\nmaximum: 1.10\r\n", `{"maximum":1.10}`},
		{"@", "a.yaml", "a: 1\n---\nb: 2\n", "has 2 documents"},
		{"@", "a.json", "maximum: 1", "invalid JSON"},
		{"", "a.json", "{}", "put @ before it"},
	} {
		s, file := &verbsShell{}, filepath.Join(t.TempDir(), row.name)
		if err := os.WriteFile(file, []byte(row.content), 0o600); err != nil {
			t.Fatal(err)
		}
		var got string
		if _, err := s.run(t, "", "contract", "set", "invoice", "--schema", row.prefix+file); err != nil {
			got = err.Error()
		} else {
			got = string(s.calls[0].Input)
		}
		if !strings.Contains(got, row.want) {
			t.Errorf("%q: got %s, want %s", row.content, got, row.want)
		}
	}
}

func TestSchemaKeepsItsOrder(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a.yaml")
	if err := os.WriteFile(file, []byte("properties:\n  title: {}\n  due: {}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	const schema = `{"properties":{"title":{},"due":{}}}`
	for _, flags := range [][]string{{"--schema", schema}, {"--schema", "@" + file}, {"-f", "-"}} {
		s := &verbsShell{}
		if _, err := s.run(t, "schema: "+schema, append([]string{"contract", "set", "invoice"}, flags...)...); err != nil {
			t.Fatal(err)
		}
		if got := string(s.calls[0].Input); !strings.Contains(got, schema) {
			t.Errorf("%s sends %s", flags, got)
		}
	}
}
