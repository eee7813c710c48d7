package datafile_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/datafile"
)

func scan(content string, o datafile.Options) (*datafile.File, error) {
	return datafile.Scan(io.NewSectionReader(strings.NewReader(content), 0, int64(len(content))), o)
}

func records(t *testing.T, f *datafile.File) (all []datafile.Record) {
	t.Helper()
	if err := f.Each(func(r datafile.Record) error { all = append(all, r); return nil }); err != nil || len(all) != f.Count {
		t.Fatalf("the second pass has %d records of %d: %v", len(all), f.Count, err)
	}
	return all
}

// read returns the data or error of each record, and the notes.
func read(t *testing.T, content string, o datafile.Options) (objects, notes string) {
	t.Helper()
	f, err := scan(content, o)
	if err != nil {
		t.Fatalf("%q: %v", content, err)
	}
	var lines []string
	for _, r := range records(t, f) {
		if r.Err != nil {
			r.Data = fmt.Appendf(nil, "line %d: %s", r.Line, strings.Split(r.Err.Error(), ";")[0])
		}
		lines = append(lines, string(r.Data))
	}
	return strings.Join(lines, " "), strings.Join(f.Notes(), "\n")
}

func encode(e encoding.Encoding, text string) string {
	encoded, _ := e.NewEncoder().String(text) // the tests have only characters of the encoding
	return encoded
}

func gzipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = io.WriteString(w, text) // to memory
	_ = w.Close()
	return b.String()
}

var utf16LE = unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)

func TestOneTableInEveryForm(t *testing.T) {
	t.Parallel()
	const table = "name|zip|note|price|address.city\nJürgen Groß|01067|\"a, b; \"\"c\"\"\t€\nsecond line\"|12.50|Köln\nBob|10115|5\" disk|-3\n"
	const want = `{"address":{"city":"Köln"},"name":"Jürgen Groß","note":"a, b; \"c\"\t€\nsecond line","price":12.50,"zip":"01067"} ` +
		`{"name":"Bob","note":"5\" disk","price":-3,"zip":"10115"}`
	encodings := map[string]encoding.Encoding{
		"UTF-8": unicode.UTF8, "UTF-8 with a mark": unicode.UTF8BOM, "Windows-1252": charmap.Windows1252,
		"UTF-16LE": utf16LE, "UTF-16BE": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
	}

	for name, e := range encodings {
		for _, separator := range []string{",", ";", "\t"} {
			for _, end := range []string{"\n", "\r\n", "\r"} {
				for _, top := range []string{"", "sep=|\n", "\n||||\n", "Customers||||\n", "Customers\nMarch\n\n", "\"Customers, March\"||||\n||||\n"} {
					content := encode(e, strings.NewReplacer("|", separator, "\n", end).Replace(top+table))
					if top == "" && end == "\n" {
						content = gzipped(content)
					}
					got, notes := read(t, content, datafile.Options{})
					if got != want || strings.Contains(notes, `line`) && strings.Contains(notes, `"Jürgen Groß"`) != (e == charmap.Windows1252) {
						t.Fatalf("%s, %q, %q, %q:\n%s\n%s", name, separator, end, top, got, notes)
					}
				}
			}
		}
	}
}

func columns(options ...string) datafile.Options { return datafile.Options{Columns: options} }

var none datafile.Options

var readable = []struct {
	content    string
	options    datafile.Options
	want, note string
}{
	{
		"a,b,c,d,e\n01067,+4930123,1E5,TRUE,1234567890123456\n1,2,3,false,4", none,
		`{"a":"01067","b":"+4930123","c":"1E5","d":true,"e":"1234567890123456"} {"a":"1","b":"2","c":"3","d":false,"e":"4"}`, `line 2 has "01067"`,
	},
	{
		"a,b,c,d\n47.376886600000006,1e-07,-2.5E+30,1e+21\n1,0.5,1.5e3,2", none,
		`{"a":47.376886600000006,"b":1e-07,"c":-2.5E+30,"d":1e+21} {"a":1,"b":0.5,"c":1.5e3,"d":2}`, "",
	},
	{"a;b\n47,376886600000006;1,5E-07", datafile.Options{Decimal: ","}, `{"a":47.376886600000006,"b":1.5E-07}`, ""},
	{"a,b\n1E5,x\n12e3,y", none, `{"a":"1E5","b":"x"} {"a":"12e3","b":"y"}`, `line 2 has "1E5"`},
	{"a,b\n0." + strings.Repeat("1", 63) + ",x", none, `{"a":"0.` + strings.Repeat("1", 63) + `","b":"x"}`, `column "a" is text`},
	{" a ,,b,\n\n1,,\n,,\n2,,x,,,\n\x1A", none, `{"a":1} {"a":2,"b":"x"}`, ""},
	{"a,b\nx,y,z\nu,v\n", none, `line 2: column 3: has a value, but no name in the header {"a":"u","b":"v"}`, ""},
	{"a,b\n1,\"x\ny\"\n2,y,z\n3,y", none, `{"a":1,"b":"x\ny"} line 4: column 3: has a value, but no name in the header {"a":3,"b":"y"}`, ""},
	{"Title\n\nname\nAnn", none, `{"Title":"name"} {"Title":"Ann"}`, "if it is a title, use --header-line 3"},
	{"By:,Ann\na,b\nx,y", none, `{"Ann":"b","By:":"a"} {"Ann":"y","By:":"x"}`, "if it is a title, use --header-line 2"},
	{"name\nAnn\nBob", none, `{"name":"Ann"} {"name":"Bob"}`, "if it is a title, use --header-line 2"},
	{"a,b\nx,N/A\ny,1\nz,2", none, `{"a":"x","b":"N/A"} {"a":"y","b":"1"} {"a":"z","b":"2"}`, ""},
	{"name\nSmith, J\nDoe, K", datafile.Options{Separator: ";"}, `{"name":"Smith, J"} {"name":"Doe, K"}`, ""},
	{"a,b\r\r\nx,y\r\r\n1,2\r\r\n", none, `{"a":"x","b":"y"} {"a":"1","b":"2"}`, ""},
	{"a, b, c\nx, 1, \"y, z\"", none, `{"a":"x","b":1,"c":"y, z"}`, "spaces"},
	{"a,b\n x ,y", none, `{"a":" x ","b":"y"}`, ""},
	{"a,b\n1,2\n\uFEFFa,b\n3,4", none, `{"a":1,"b":2} {"a":3,"b":4}`, "line 3"},
	{"a,b\nx,2\nTotal,2", none, `{"a":"x","b":2} {"a":"Total","b":2}`, "footer"},
	{"name,tags\nAnn,a;b\nBob,c;d", none, `{"name":"Ann","tags":"a;b"} {"name":"Bob","tags":"c;d"}`, ""},
	{"name;price, net\nA;1,5", none, `{"name":"A","price, net":"1,5"}`, "--decimal"},
	{"a;b;c\n1.000;1,5;2.5", none, `{"a":"1.000","b":"1,5","c":2.5}`, `"1.000" in line 2 is ambiguous`},
	{"a;b\n1.234,50;x", none, `{"a":"1.234,50","b":"x"}`, `"1.234,50" in line 2 has a decimal comma`},
	{"a\tb\n1.000\t1,5", none, `{"a":"1.000","b":"1,5"}`, "--decimal"},
	{"a,b\n1.000,x", none, `{"a":1.000,"b":"x"}`, ""},
	{"a;b;c\n1.000;-1.234,50;2.5", datafile.Options{Decimal: ","}, `{"a":1000,"b":-1234.50,"c":"2.5"}`, ""},
	{"a;b;c\n1.000;1,5;1,234.5", datafile.Options{Decimal: "."}, `{"a":1.000,"b":"1,5","c":1234.5}`, ""},
	{
		"a;b\n1.000;x\n007;x\n 1e3 ;x", columns("a=a:number"),
		`line 2: column "a": is an ambiguous number line 3: column "a": is not a number {"a":1e3,"b":"x"}`, "",
	},
	{"Postal code,x,y,z\n10115,1,\"[1, 2]\",yes", columns("Postal code=at.zip:text", "x=skip", "y=:json", "z:skip"), `{"at":{"zip":"10115"},"y":[1,2]}`, ""},
	{"a,b\n\"1,\"\"c\"\":2\",x\n", columns("a:json"), `line 2: column "a": invalid JSON at byte 1: unexpected data after the value`, ""},
	{",a,a\n0,x,y\n1,u,v", columns("#1=:skip", "#3=b"), `{"a":"x","b":"y"} {"a":"u","b":"v"}`, ""},
	{"No.,Price (excl. VAT),`a.b`.c,[id]\n1,2,3,4", none, `{"No.":1,"Price (excl. VAT)":2,"[id]":4,"a.b":{"c":3}}`, ""},
	{"[id],2025\nx,2", none, `{"2025":2,"[id]":"x"}`, ""},
	{"a,a.b\nx,\n,y\nx,y", none, `{"a":"x"} {"a":{"b":"y"}} line 4: column "a": has a value, and so has a column nested in it`, ""},
	{"a,b\n'007,'tis\n5,''x", none, `{"a":"007","b":"'tis"} {"a":5,"b":"'x"}`, ""},
	{"a,b\n'007,''x", datafile.Options{Raw: true}, `{"a":"'007","b":"''x"}`, ""},
	{"Report, March\na,b,c\n1,2,3", datafile.Options{HeaderLine: 2}, `{"a":1,"b":2,"c":3}`, ""},
	{"a|b\n1|2", datafile.Options{Separator: "|"}, `{"a":1,"b":2}`, ""},
	{"a,b\n\x9Fx,1", datafile.Options{Encoding: "macintosh"}, `{"a":"üx","b":1}`, ""},
	{"a,b\n\x81x,1", datafile.Options{Encoding: "cp850"}, `{"a":"üx","b":1}`, ""},
	{"a\x00\n\x00x\x00", datafile.Options{Encoding: "utf-16le"}, `{"a":"x"}`, ""},
	{"a,b\n", none, "", "no rows follow"},

	{"a\n01.02.2027\n31.01.2027\nopen", none, `{"a":"01.02.2027"} {"a":"31.01.2027"} {"a":"open"}`, "do not sort; use --column 'a=:date-dmy'"},
	{"a\n1/31/27", none, `{"a":"1/31/27"}`, "four digits, and use --column 'a=:date-mdy'"},
	{"a\n1/2/2027", none, `{"a":"1/2/2027"}`, "use --column 'a=:date-dmy' or 'a=:date-mdy'"},
	{"a\n31/1/2027\n1/31/2027", none, `{"a":"31/1/2027"} {"a":"1/31/2027"}`, "line 2 has the day first and line 3 the month"},
	{
		"a,b\n1.2.2027,1/2/2027\n 29-02-2028 ,1/31/2027 2:30\u202Fpm\n2027/2/1,2027-02-01T08:00:05", columns("a:date-dmy", "b:date-mdy"),
		`{"a":"2027-02-01","b":"2027-01-02"} {"a":"2028-02-29","b":"2027-01-31T14:30:00"} {"a":"2027-02-01","b":"2027-02-01T08:00:05"}`, "",
	},
	{
		"a\n1/31/2027\n31.01.27\nsoon\n1.1.2027 10:00 CET", columns("a:date-dmy"),
		`line 2: column "a": has the month 31 and the day 1, which do not exist in the year 2027 line 3: column "a": has a year without a century ` +
			`line 4: column "a": is not a date line 5: column "a": has a time that cannot be read`, "",
	},

	{`[{"n": 9007199254740993, "f": 1.10}, {}]`, none, `{"f":1.10,"n":9007199254740993} {}`, ""},
	{"\uFEFF{\"a\": \"}\\\\\"}\r\n\r\n\uFEFF{\n\"a\": 2}\r\x1E{}", none, `{"a":"}\\"} {"a":2} {}`, ""},
	{encode(utf16LE, `{"a": "ü"}`), none, `{"a":"ü"}`, ""},
	{`{"items": [{"a": 1}]}`, none, `{"items":[{"a":1}]}`, `list "items"`},
	{"{}\n{\"a\":" + strings.Repeat("1", 65) + "}", none, `{} line 2: invalid JSON at byte 70: more than 64 characters in a number`, ""},
	{" [ ] ", none, "", ""},
}

func TestReadableFiles(t *testing.T) {
	t.Parallel()
	for _, row := range readable {
		if got, notes := read(t, row.content, row.options); got != row.want || !strings.Contains(notes, row.note) {
			t.Errorf("%q:\n got %s\nwant %s\nnotes: %s", row.content, got, row.want, notes)
		}
	}
}

func TestOnlyDatesThatDoNotSortGetANote(t *testing.T) {
	t.Parallel()
	const table = "iso,version,code,chosen\n2027-01-31,1.2.10,45.67.2027,31.01.2027"
	if _, notes := read(t, table, columns("chosen:text")); notes != "" {
		t.Error(notes)
	}
}

var refused = []struct {
	content string
	options datafile.Options
	want    string
}{
	{"", none, "has no header"},
	{"PK\x03\x04\x14\x00", none, "save the sheet as CSV"},
	{"PAR1\x15\x04", none, "Parquet"},
	{gzipped("a,b\n1,2\n")[:25], none, "incomplete"},
	{"a\x00,\x00b\x00", none, "line 1: has a zero byte"},
	{"a,b\nü,1\n\xFC,2", none, "line 3: is not UTF-8, but line 2 is"},
	{"\uFEFFa,b\n\xFC,2", none, "line 2: is not valid UTF-8"},
	{"a,b\n\x81,2", none, "line 2: is neither"},
	{encode(utf16LE, "a,b\n1,2") + "x", none, "line 2: is not valid UTF-16"},
	{"a", datafile.Options{Encoding: "klingon"}, "is unknown"},
	{"a,b\n1,\"x\n2,y\n", none, "line 2: a quote is opened"},
	{"a,b\n1,\"x\n2,\"y\"\n", none, "line 2: a quoted cell continues after its closing quote in line 3"},
	{"a,b\n1,\"x \\\"y\\\"\"\n", none, "line 2: a quoted cell continues"},
	{"a,b, a\n1,2,3", none, `line 1: the columns 1 and 3 have the duplicate name "a"`},
	{"Customers\na,b\n1,2", none, "line 1: looks like a title"},
	{"Customers, March\na,b,c\n1,2,\n3,4,", none, "line 1: looks like a title"},
	{"Customers, March\nby Ann, Sales\na;b\nx;1,5\ny;2,5", none, "line 1: looks like a title"},
	{"Exported,2027-03-01,,\n,,,\na,b,c,d\n1,2,3,4", none, "line 1: looks like a title"},
	{"Customers, March\n\nname,zip\nAnn,10115\nBob,10117", none, "line 1: looks like a title"},
	{"name\nSmith, John\nDoe, Jane", none, "line 1: looks like a title"},
	{"Customers,March\nname,age\nAnn,3\nBob,4", none, "line 1: looks like a title"},
	{"Customers\nemail\nann@example.org\nbob@example.org", none, "line 1: looks like a title"},
	{"Customers\nname,age\nAnn\nBob\nCy,3", none, "line 1: looks like a title"},
	{"name,\nAnn,note\nBob,\nCy,", none, "line 1: looks like a title"},
	{"name,,\nAnn,,\n\nBob,note,\nCy,,", none, "line 1: looks like a title"},
	{"\"a,b\"\n\"1,2\"", none, "line 1: each row is one quoted cell"},
	{",a\n0,x\n1,y", none, "line 1: column 1 has values but no name"},
	{"ann@example.org,Ann\nbob@example.org,Bob", none, "line 1: looks like data"},
	{"a|b\n1|2", none, "--separator"},
	{"<?xml version=\"1.0\"?>\n<a/>", none, "line 1: has no comma"},
	{"a,b\n1,2", columns("c=d"), `has no column "c"`},
	{"a,b\n1,2", columns("a=b:date"), "the kinds are"},
	{"Export of March\n{\"a\":1,\"b\":2}\n", none, "line 1: is not JSON, but line 2 is"},
	{"// list\n[\n{\"a\":1}\n]", none, "line 1: is not JSON"},
	{"{\"a\":\"\xFC\"}", none, "line 1: JSON must be UTF-8"},
	{"{}\n{\"a\":1\n{\"a\":2}\n", none, "object that begins in line 2"},
	{"{}\r{\r\"a\":NaN}", none, "line 3: invalid character 'N'"},
	{"{}\n{\"a\":", none, "line 2: the object does not end"},
	{"[{},\n{}", none, "line 2: a comma or the closing bracket"},
	{"[{},\n]", none, "line 2: a JSON object is expected"},
	{"[1,2]", none, "line 1: a JSON object is expected"},
	{"{}\n{\"a\":1,\"a\":2}", none, "line 2: invalid JSON"},
	{"{}", columns("a=b"), "only to CSV"},
	{`{"weir_export":2}`, none, "newer format"},
}

func TestRefusedFiles(t *testing.T) {
	t.Parallel()
	for _, row := range refused {
		if _, err := scan(row.content, row.options); err == nil || !strings.Contains(err.Error(), row.want) {
			t.Errorf("%q: %v, want %q", row.content, err, row.want)
		}
	}
}

// Python wrote these files, with the checksums.
func TestPackagesOfPyscoped(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"pyscoped.json", "pyscoped.ndjson"} {
		content, err := os.ReadFile("testdata/" + name)
		if err != nil {
			t.Fatal(err)
		}
		f, err := scan(string(content), none)
		if err != nil || f.Format != datafile.Package || !f.History || f.Count != 3 {
			t.Fatalf("%s: %+v, %v", name, f, err)
		}
		all := records(t, f)
		if r := all[1]; r.ID != "a1" || r.Type != "doc" || r.Deleted || string(r.Data) != `{"title":"B"}` ||
			r.Reason != "imported: version 2 by alice at 2026-03-02T10:00:00+00:00: edit" || !all[2].Deleted {
			t.Errorf("%s: %+v", name, all)
		}
		changed := strings.Replace(string(content), "gone", "here", 1)
		if _, err := scan(changed, none); err == nil || !strings.Contains(err.Error(), "checksum") {
			t.Errorf("%s with a changed value: %v", name, err)
		}
		if _, err := scan(changed, datafile.Options{NoVerify: true}); err != nil {
			t.Errorf("%s without verification: %v", name, err)
		}
	}
}

// A file that Scan accepts can be read completely, and has only canonical objects.
func FuzzScan(f *testing.F) {
	for _, row := range readable {
		f.Add(row.content, "")
	}
	for _, row := range refused {
		f.Add(row.content, "a=b.c:json")
	}
	pyscoped, _ := os.ReadFile("testdata/pyscoped.json") // another test needs it
	f.Add(string(pyscoped), "")
	f.Add(writePackage(f, version("a", 1, `"data":{}`)), "")
	f.Fuzz(func(t *testing.T, content, column string) {
		file, err := scan(content, datafile.Options{Columns: strings.Fields(column), NoVerify: len(content)%2 == 0})
		if err != nil {
			return
		}
		file.Notes()
		for _, r := range records(t, file) {
			if v, f := canon.Parse(r.Data); r.Line < 1 || r.Err == nil && (f != nil || v.Kind != canon.Object || !bytes.Equal(v.Append(nil), r.Data)) {
				t.Fatalf("line %d: %s: %v", r.Line, r.Data, f)
			}
		}
	})
}
