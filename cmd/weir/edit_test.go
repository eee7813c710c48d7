//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// edited edits objects with programs in place of an editor.
func edited(t *testing.T, admin *program) {
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		name, editor string
		status       int
		// want is the content afterwards, and kept a part of the text that remains in a file.
		want, kept, message string
	}{
		{name: "a changed member", editor: `sed -i s/draft/final/`, want: `{"n":1.10,"title":"final"}`},
		{name: "no change", editor: `true`, want: `{"n":1.10,"title":"draft"}`, message: "no changes"},
		{name: "a member becomes null", editor: `sed -i 's/"draft"/null/'`, want: `{"n":1.10,"title":null}`},
		{name: "saved on Windows", editor: `sed -i -e '1s/^/\xEF\xBB\xBF/' -e 's/$/\r/' -e s/draft/final/`, want: `{"n":1.10,"title":"final"}`},
		{name: "no JSON", editor: `sed -i s/,//`, status: 2, want: `{"n":1.10,"title":"draft"}`, kept: `"title"`, message: "line 3: "},
		{name: "empty", editor: `truncate -s 0`, status: 2, want: `{"n":1.10,"title":"draft"}`, message: "is empty"},
		{name: "a newer version", editor: binary + ` object update $ID --data '{"n":2}' >/dev/null && sed -i s/draft/final/`, status: 5, want: `{"n":2}`, kept: `"final"`, message: "version-conflict"},
		{name: "no editor", editor: `/nonexistent/editor`, status: 2, want: `{"n":1.10,"title":"draft"}`, kept: `"draft"`, message: "set EDITOR"},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := newProgram(t, admin.env...)
			id := p.field("id", "object", "create", "--type", "note", "--data", `{"n":1.10,"title":"draft"}`)
			p.env = append(slices.Clone(p.env), "VISUAL="+row.editor, "ID="+id)
			r := p.run("", "object", "edit", id)
			if r.status != row.status || !strings.Contains(r.err, row.message) {
				t.Errorf("status %d, want %d with %q\n%s%s", r.status, row.status, row.message, r.out, r.err)
			}
			if out := p.ok("object", "get", id, "-o", "json"); !strings.Contains(out, `"data":`+row.want) {
				t.Errorf("the content is %s, want %s", out, row.want)
			}
			files, err := filepath.Glob(filepath.Join(p.home, "weir-obj_*.json"))
			if err != nil || (len(files) == 1) != (row.status != 0) {
				t.Fatalf("the files are %q, %v", files, err)
			}
			if row.status == 0 {
				return
			}
			text, err := os.ReadFile(files[0])
			if err != nil || !strings.Contains(string(text), row.kept) || !strings.Contains(r.err, files[0]) {
				t.Errorf("%s contains %s (%v); printed %s", files[0], text, err, r.err)
			}
		})
	}
}

// editedWithHiddenPaths edits an object as a user for whom one member is masked and another is omitted.
func editedWithHiddenPaths(t *testing.T, admin *program) {
	id := admin.field("id", "object", "create", "--type", "card", "--data", `{"number":"4111111111111111","pin":1234,"title":"draft"}`)
	scope := admin.field("id", "scope", "create", "--name", "Cards")
	rule := admin.field("id", "rule", "create", "--name", "mask", "--rule-type", "redaction", "--effect", "deny",
		"--conditions", `{"redactions":{"number":{"strategy":"mask","visible_chars":4},"pin":{"strategy":"omit"}}}`)
	admin.ok("principal", "create", "--id", "cashier", "--kind", "user")
	admin.ok("scope", "add-member", scope, "--principal-id", "cashier", "--role", "editor")
	admin.ok("object", "share", id, "--scope-id", scope, "--level", "write")
	admin.ok("rule", "bind", rule, "--target-type", "scope", "--target-id", scope)
	for _, row := range []struct {
		editor  string
		status  int
		message string
	}{
		{`sed -i s/draft/final/`, 0, "kept as they are: number, pin"},
		{`sed -i s/1111/2222/`, 4, "hidden from you; omit"},
		{`sed -i 's/"final"/null/'`, 4, "cannot set null"},
		{`sed -i s/,//`, 2, "run weir object edit again"},
	} {
		r := newProgram(t, append(slices.Clone(admin.env), "VISUAL="+row.editor)...).run("", "object", "edit", id, "--act-as", "cashier")
		if r.status != row.status || !strings.Contains(r.err, row.message) {
			t.Errorf("%s: status %d, want %d with %q\n%s%s", row.editor, r.status, row.status, row.message, r.out, r.err)
		}
		if out := admin.ok("object", "get", id); !strings.Contains(out, `{"number":"4111111111111111","pin":1234,"title":"final"}`) {
			t.Errorf("after %s, the object is\n%s", row.editor, out)
		}
	}
	if out := admin.ok("object", "get", id, "--act-as", "cashier"); !strings.Contains(out, `["number","pin"]`) {
		t.Errorf("the table does not list the hidden paths:\n%s", out)
	}
}
