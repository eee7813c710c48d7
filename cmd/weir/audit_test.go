package main

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/tests/testkit"
)

// result is how a command ended.
type result struct {
	out, err string
	status   int
}

// command runs a command line in this process.
func command(t *testing.T, stdin string, args ...string) result {
	t.Helper()
	var out, errs bytes.Buffer
	root := newRoot()
	root.SetArgs(args)
	root.SetIn(strings.NewReader(stdin))
	root.SetOut(&out)
	root.SetErr(&errs)
	err := root.ExecuteContext(t.Context())
	if err != nil {
		failure.Print(&errs, err)
	}
	return result{out.String(), errs.String(), failure.Status(err)}
}

// packed is a text compressed with gzip.
func packed(t *testing.T, text string) string {
	t.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	if _, err := z.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := z.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// wide is a text in UTF-16 with a byte-order mark.
func wide(text string) string {
	b := []byte("\xFF\xFE")
	for _, unit := range utf16.Encode([]rune(text)) {
		b = append(b, byte(unit), byte(unit>>8))
	}
	return string(b)
}

// TestVerifySavedExports verifies exports that were cut off, changed, or saved again by
// another program.
func TestVerifySavedExports(t *testing.T) {
	s := testkit.New(t)
	s.User("alice")
	s.User("bob")
	var export bytes.Buffer
	if err := archive.Export(t.Context(), s.Admin(), 1, 0, &export, nil); err != nil {
		t.Fatal(err)
	}
	whole := export.String()
	zipped := packed(t, whole)
	lines := slices.Collect(strings.Lines(whole))
	changed := strings.Replace(whole, `"action":"create"`, `"action":"delete"`, 1)
	for _, row := range []struct {
		name, file string
		status     int
		text       string
	}{
		{"as it was written", whole, 0, `"valid":true`},
		{"CRLF", strings.ReplaceAll(whole, "\n", "\r\n"), 0, `"valid":true`},
		{"a byte-order mark", "\uFEFF" + whole, 0, `"valid":true`},
		{"a blank last line", whole + "\r\n", 0, `"valid":true`},
		{"gzip", zipped, 0, `"valid":true`},
		{"UTF-16", wide(whole), 2, "weir: --file: is UTF-16 text"},
		{"a table", "sequence,id\r\n1,x\r\n", 2, "weir: --file: is not an ndjson export"},
		{"empty", "", 1, "incomplete: it lacks everything; the file is empty"},
		{"half", whole[:len(whole)/2], 1, "incomplete: it lacks the entries "},
		{"half of gzip", zipped[:len(zipped)/2], 1, "incomplete: it lacks "},
		{"without the final line", strings.Join(lines[:len(lines)-1], ""), 1, "incomplete: it lacks the final line"},
		{"a comma after an entry", strings.Replace(whole, "\"}\n{\"action\"", "\"},\n{\"action\"", 1), 1, "of the export is unreadable"},
		{"an entry is changed", changed, 1, `"reason":"hash"`},
		{"an entry is changed, with CRLF", strings.ReplaceAll(changed, "\n", "\r\n"), 1, `"reason":"hash"`},
		{"an entry is removed", strings.Join(slices.Delete(slices.Clone(lines), 3, 4), ""), 1, `"broken_at":3`},
	} {
		t.Run(row.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "trail.ndjson")
			if err := os.WriteFile(file, []byte(row.file), 0o600); err != nil {
				t.Fatal(err)
			}
			for _, r := range []result{
				command(t, "", "audit", "verify", "--file", file, "-o", "json"),
				command(t, row.file, "audit", "verify", "--file", "-", "-o", "json"),
			} {
				if r.status != row.status || !strings.Contains(r.out+r.err, row.text) {
					t.Errorf("status %d, want %d and %q\n%s%s", r.status, row.status, row.text, r.out, r.err)
				}
			}
		})
	}
}

// TestInterruptedExportLeavesNoFile ends an export after its first part.
func TestInterruptedExportLeavesNoFile(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("from") != "1" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "application/x-ndjson")
		_, _ = fmt.Fprintln(w, `{"weir_export":1}`+"\n"+`{"weir_export_end":"00","next":2}`)
	}))
	defer server.Close()
	t.Setenv("WEIR_TOKEN", "weir_01890a5d0c1e7000a000000000000002_"+strings.Repeat("x", 43))
	dir := t.TempDir()
	r := command(t, "", "audit", "export", "--server", server.URL, "--file", filepath.Join(dir, "trail.ndjson"))
	files, err := os.ReadDir(dir)
	if r.status == 0 || err != nil || len(files) > 0 {
		t.Errorf("status %d, left %v %v\n%s", r.status, files, err, r.err)
	}
}
