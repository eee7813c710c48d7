package datafile_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/internal/datafile"
)

// readDeclared returns the values or errors of the column v, to which a contract gives a kind, and the notes.
func readDeclared(t *testing.T, cells string, kind datafile.Kind, format, zone string) (values, notes string) {
	t.Helper()

	o := datafile.Options{Separator: "\t", HeaderLine: 1, TimeZone: zone}
	f, err := scan("v\n"+strings.ReplaceAll(cells, "|", "\n"), o)
	if err != nil {
		t.Fatalf("Scan of the cells %q returned %v", cells, err)
	}

	f.Columns[0].Require([]datafile.Kind{kind})
	f.Columns[0].Detail(datafile.Details{Format: format})

	var all []string
	for _, r := range records(t, f) {
		value := strings.Trim(strings.TrimPrefix(string(r.Data), `{"v":`), `{}"`)
		if r.Err != nil {
			value = "error"
		}

		all = append(all, value)
	}

	return strings.Join(all, "|"), strings.Join(f.Notes(), "\n")
}

func TestCellsOfADeclaredKind(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		kind              datafile.Kind
		format, zone      string
		cells, want, note string
	}{
		{kind: datafile.Number, cells: `.5|+3|5.|1e+05|\N|NULL|NA|NaN|#N/A`, want: "0.5|3|5|1e+05|||||"},
		{kind: datafile.Number, cells: "Infinity|007|3 kg|1,234|+-1|$", want: "error|error|error|error|error|error"},
		{kind: datafile.Number, cells: "1,234|1,234.5", want: "1234|1234.5"},
		{kind: datafile.Number, cells: "1.234|1,5", want: "1234|1.5", note: "decimal comma"},
		{kind: datafile.Number, cells: "2.5|1,5", want: "2.5|error"},
		{kind: datafile.Number, cells: "-$1.50|($2.00)|3", want: "-1.50|-2.00|3", note: "without the currency"},
		{kind: datafile.Number, cells: "$1|2 €", want: "error|error"},
		{kind: datafile.Number, cells: "7%|0.5", want: "0.07|0.5", note: "percentages"},
		{kind: datafile.Boolean, cells: "t|F|1|0.0|Yes|WAHR|NA|2", want: "true|false|true|false|true|true||error"},
		{kind: datafile.Text, cells: `NA|NULL|None|\N`, want: "NA|NULL|None|"},
		{
			kind: datafile.Text, format: "date-time",
			cells: "2027-01-31 14:30:00+00|2027-01-31 14:30:00.500000+05:30|2027-01-31T14:30:00.10-0800|2027-01-31 14:30 UTC",
			want:  "2027-01-31T14:30:00Z|2027-01-31T14:30:00.5+05:30|2027-01-31T14:30:00.1-08:00|2027-01-31T14:30:00Z",
		},
		{
			kind: datafile.Text, format: "date-time", note: "read as UTC",
			cells: "2027-01-31T14:30:00.000+00:00|2027-01-31|1/31/2027 2:30 PM|NaT|0000-00-00 00:00:00|soon",
			want:  "2027-01-31T14:30:00.000+00:00|2027-01-31T00:00:00Z|2027-01-31T14:30:00Z|||soon",
		},
		{
			kind: datafile.Text, format: "date-time", zone: "Europe/Berlin",
			cells: "2027-07-01 12:00:00|2027-03-28 02:30:00|1880-01-01 00:53:28+00:53:28",
			want:  "2027-07-01T12:00:00+02:00|error|1880-01-01T00:00:00Z",
		},
		{
			kind: datafile.Text, format: "date", cells: "2027-01-31 00:00:00|01.02.2027|2027-01-31 10:00:00",
			want: "2027-01-31|2027-02-01|2027-01-31 10:00:00",
		},
		{
			kind: datafile.Text, format: "date", note: "date-dmy' or",
			cells: "1/2/2027|1 Feb 2027", want: "1/2/2027|2027-02-01",
		},
		{kind: datafile.Text, format: "time", cells: "14:30:00+01|9:05", want: "14:30:00+01:00|09:05:00Z"},
	} {
		got, notes := readDeclared(t, row.cells, row.kind, row.format, row.zone)
		if got != row.want || !strings.Contains(notes, row.note) {
			t.Errorf("the cells %s give\n%s with the notes %q, want\n%s with %q", row.cells, got, notes, row.want, row.note)
		}
	}
}

func TestTextsAreNullOnlyIfTheFileShowsIt(t *testing.T) {
	t.Parallel()

	for content, want := range map[string]string{
		"\"a\",\"n\"\n\"NA\",1\nNA,NA\n": `{"a":"NA","n":1} {}`,
		"a,n\nNA,NA\nNULL,1\n":           `{"a":"NA"} {"a":"NULL","n":1}`,
		"\"a\",n\nNA,1\n":                `{"a":"NA","n":1}`,
		"a,n\n\\N,1\n'\\N,2\n":           `{"n":1} {"a":"\\N","n":2}`,
		"a,n\nNULL,1\nNA,NULL\n":         `{"n":1} {"a":"NA"}`,
	} {
		if got, _ := read(t, content, columns("a=:text", "n=:number")); got != want {
			t.Errorf("the file %q gives %s, want %s", content, got, want)
		}
	}
}

func TestColumnsThatAlmostHaveAKindGetANote(t *testing.T) {
	t.Parallel()

	for cells, want := range map[string]string{
		".25\n-.5":    `{"v":0.25} {"v":-0.5}`,
		"NA\nDE":      `{"v":"NA"} {"v":"DE"}`,
		"1\nNA":       `{"v":"1"} {"v":"NA"} note`,
		"true\nNULL":  `{"v":"true"} {"v":"NULL"} note`,
		"t\nf":        `{"v":"t"} {"v":"f"} note`,
		"$1.50\n$2.5": `{"v":"$1.50"} {"v":"$2.5"} note`,
	} {
		got, notes := read(t, "v\n"+cells, datafile.Options{HeaderLine: 1})
		if notes != "" {
			got += " note"
		}

		if got != want {
			t.Errorf("the cells %q give %s, want %s", cells, got, want)
		}
	}
}
