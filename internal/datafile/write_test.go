package datafile_test

import (
	"crypto/sha256"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
)

func writeAll(tb testing.TB, w interface {
	io.Closer
	Write([]byte) error
}, lines []string,
) {
	tb.Helper()
	for _, line := range lines {
		if err := w.Write([]byte(line)); err != nil {
			tb.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		tb.Fatal(err)
	}
}

func writeTable(t *testing.T, raw bool, objects ...string) string {
	t.Helper()
	spool, err := os.CreateTemp(t.TempDir(), "")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = spool.Close() }()
	var out strings.Builder
	writeAll(t, datafile.NewTableWriter(&out, spool, raw), objects)
	return out.String()
}

func TestTextStaysText(t *testing.T) {
	t.Parallel()
	objects := []string{`{"=h":"a;=1","v":"=1+1"}`, `{"v":"-x"}`, `{"v":"'a"}`, `{"v":"007"}`, `{"v":"true"}`, `{"n":{"a.b":true},"v":-5}`}
	table := writeTable(t, false, objects...)
	if want := "\uFEFF'=h,n.`a.b`,v\r\n\"a;=1\",,'=1+1\r\n,,'-x\r\n,,''a\r\n,,'007\r\n,,'true\r\n,true,-5\r\n"; table != want {
		t.Errorf("got %q, want %q", table, want)
	}
	if got, _ := read(t, table, none); got != strings.Join(objects, " ") {
		t.Errorf("imported %s", got)
	}
	if got := writeTable(t, true, `{"a":"=1","b":[{"c":"007"}],"d":null,"e":{}}`); got != "\uFEFFa,b,d,e\r\n=1,\"[{\"\"c\"\":\"\"007\"\"}]\",,{}\r\n" {
		t.Errorf("raw: %q", got)
	}
}

// Any text is imported as it was exported, as a value and as a name. Only CRLF becomes LF.
func FuzzTextRoundTrip(f *testing.F) {
	for _, text := range []string{"=1+1", "'", "''", " 12", "1,5", "TRUE", "\tx", "\rx", "a\"b", "a.b", "`", " ", `{"a":1}`, "sep=;", "\uFEFFx"} {
		f.Add(text, text)
	}
	f.Fuzz(func(t *testing.T, name, text string) {
		if both := name + "," + text; text == "" || !utf8.ValidString(both) || strings.Contains(both, "\r\n") || strings.Contains(both, "\x00") {
			return
		}
		object := fmt.Sprintf(`{"a":1,"b":{%s:%s},"c":%[2]s}`, canon.AppendString(nil, name), canon.AppendString(nil, text))
		if got, _ := read(t, writeTable(t, false, object), datafile.Options{Separator: ","}); got != object {
			t.Fatalf("exported %s, imported %s", object, got)
		}
	})
}

var libreOffice = flag.Bool("libreoffice", false, "open an export in LibreOffice, which must be installed")

func TestLibreOffice(t *testing.T) {
	if !*libreOffice {
		t.Skip("needs -libreoffice")
	}
	texts := []string{"=1+1", "-x", "'a", "007", "true", "+4930123", "@a", "1E5", "1,000", " 12", ".5", "\t=1+1", "\n=1+1", "a;=1+1", "a\t=1+1", "Grüße"}
	objects := []string{`{"=2+2":-5}`}
	for _, text := range texts {
		objects = append(objects, fmt.Sprintf(`{"=2+2":%s}`, canon.AppendString(nil, text)))
	}
	open := func(raw bool) string {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, "t.csv"), []byte(writeTable(t, raw, objects...)), 0o600); err != nil {
			t.Fatal(err)
		}
		// The filter selects comma, semicolon and tab as separators, as the dialog does, and UTF-8.
		c := exec.CommandContext(t.Context(), "soffice", "-env:UserInstallation=file://"+dir, "--headless", "--infilter=CSV:44/59/9,34,76", "--convert-to", "fods", "t.csv")
		c.Dir = dir
		out, failed := c.CombinedOutput()
		sheet, err := os.ReadFile(filepath.Join(dir, "t.fods"))
		if err != nil {
			t.Fatalf("%v: %s", failed, out)
		}
		_, body, _ := strings.Cut(string(sheet), "<office:body>")
		return body
	}
	const formula = "table:formula="
	if sheet := open(false); strings.Contains(sheet, formula) || strings.Count(sheet, `office:value-type="string"`) != len(texts)+1 ||
		!strings.Contains(sheet, `office:value="-5"`) || !strings.Contains(sheet, "Grüße") {
		t.Errorf("the sheet does not have the texts and one number:\n%s", sheet)
	}
	if !strings.Contains(open(true), formula) {
		t.Error("LibreOffice evaluates no formula even without the apostrophes")
	}
}

func version(id string, number int, rest string) string {
	return fmt.Sprintf(`{"id":%q,"type":"note","owner_id":"ann","lifecycle":"active","version":%d,"created_at":"T","created_by":"ann",%s}`, id, number, rest)
}

func writePackage(tb testing.TB, versions ...string) string {
	tb.Helper()
	var out strings.Builder
	w, err := datafile.NewPackageWriter(&out, datafile.Manifest{Revision: 7, ExportedAt: "T", ExportedBy: "ann"})
	if err != nil {
		tb.Fatal(err)
	}
	writeAll(tb, w, versions)
	return out.String()
}

func TestPackages(t *testing.T) {
	t.Parallel()
	content := writePackage(t, version("a", 1, `"data":{"n":1.10}`), version("a", 2, `"erased":true`), version("a", 3, `"data":{"n":"***"},"redacted":true`), version("b", 1, `"data":{}`))
	lines := strings.SplitAfter(content, "\n")
	covered := `{"exported_at":"T","exported_by":"ann","revision":7,"weir_export":1}` + "\n" + strings.Join(lines[1:5], "")
	if want := fmt.Sprintf(`{"objects":2,"versions":4,"sha256":"%x"}`+"\n", sha256.Sum256([]byte(covered))); lines[5] != want {
		t.Errorf("the last line is %s, want %s", lines[5], want)
	}
	for _, same := range []string{content, encode(utf16LE, strings.NewReplacer("\n", "\r\n", `":`, `": `).Replace(content))} {
		if got, notes := read(t, same, none); got != `{"n":1.10} line 4: the version is redacted, and its masks must not become data {}` || !strings.Contains(notes, "erased") {
			t.Errorf("%s\n%s", got, notes)
		}
	}
	for name, damaged := range map[string]string{
		"changed value":  strings.Replace(content, "1.10", "1.1", 1),
		"no last line":   strings.Join(lines[:5], ""),
		"no first line":  strings.Join(lines[1:], ""),
		"missing object": strings.Replace(content, lines[4], "", 1),
	} {
		if _, err := scan(damaged, none); err == nil || !strings.Contains(err.Error(), "--no-verify") {
			t.Errorf("%s: %v", name, err)
		}
		if f, err := scan(damaged, datafile.Options{NoVerify: true}); err != nil || f.Format != datafile.Package {
			t.Errorf("%s, without verification: %v", name, err)
		}
	}
	if _, err := scan(content+content, none); err == nil {
		t.Error("two packages in one file were accepted")
	}
}

func TestPackageWithDataAtTheLimits(t *testing.T) {
	t.Parallel()
	data := strings.Repeat(`{"a":`, canon.MaxDepth) + "1" + strings.Repeat("}", canon.MaxDepth)
	if got, _ := read(t, writePackage(t, version("a", 1, `"data":`+data)), none); got != data {
		t.Errorf("imported %s", got)
	}
}
