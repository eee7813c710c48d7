package datafile_test

import (
	"archive/zip"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"
	"testing"

	"github.com/weir-store/weir/internal/datafile"
)

// book is a workbook with one sheet, as XML that libraries refuse to write.
type book struct {
	// rows follow a header with the columns a and b, and after follows the rows.
	rows, after string
	// parts replace those with the same names.
	parts map[string]string
}

const (
	relationships = "http://schemas.openxmlformats.org/officeDocument/2006/relationships"
	mainNamespace = `xmlns="http://schemas.openxmlformats.org/spreadsheetml/2006/main" xmlns:r="` + relationships + `"`
	linksStart    = `<Relationships xmlns="http://schemas.openxmlformats.org/package/2006/relationships">`

	header = `<row><c t="str"><v>a</v></c><c t="str"><v>b</v></c></row>`
)

func workbookPart(properties, sheets string) map[string]string {
	sheets = cmp.Or(sheets, `<sheet name="Data" r:id="data"/>`)
	content := "<workbook " + mainNamespace + ">" + properties + "<sheets>" + sheets + "</sheets></workbook>"

	return map[string]string{"xl/workbook.xml": content}
}

func (b book) String() string {
	parts := map[string]string{
		"_rels/.rels": linksStart + `<Relationship Type="` + relationships + `/officeDocument" Target="xl/workbook.xml"/>` +
			"</Relationships>",
		"xl/_rels/workbook.xml.rels": linksStart + `<Relationship Id="data" Target="data.xml"/>` +
			`<Relationship Id="empty" Target="/xl/empty.xml"/></Relationships>`,
		"xl/styles.xml": "<styleSheet " + mainNamespace + `><numFmts><numFmt numFmtId="164" formatCode="00000"/>` +
			`<numFmt numFmtId="165" formatCode="[Red]0.0 &quot;days&quot;"/></numFmts><cellXfs><xf/><xf numFmtId="14"/>` +
			`<xf numFmtId="22"/><xf numFmtId="21"/><xf numFmtId="46"/><xf numFmtId="164"/><xf numFmtId="165"/>` +
			"</cellXfs></styleSheet>",
		"xl/sharedStrings.xml": "<sst " + mainNamespace + "><si><r><t>x_x000D_\n</t></r><r><t>y</t></r></si></sst>",
		"xl/empty.xml":         "<worksheet><sheetData/></worksheet>",
		"xl/data.xml":          "<worksheet><sheetData>" + header + b.rows + "</sheetData>" + b.after + "</worksheet>",
	}
	maps.Copy(parts, workbookPart("", ""))
	maps.Copy(parts, b.parts)

	return zipOf(parts)
}

func zipOf(parts map[string]string) string {
	var file bytes.Buffer
	w := zip.NewWriter(&file)
	for name, content := range parts {
		part, _ := w.Create(name) // to memory
		_, _ = io.WriteString(part, content)
	}

	_ = w.Close()

	return file.String()
}

func rowOf(cells ...string) string { return "<row>" + strings.Join(cells, "") + "</row>" }

func styled(style int, value string) string {
	return fmt.Sprintf(`<c s="%d"><v>%s</v></c>`, style, value)
}

func typed(kind, value string) string { return fmt.Sprintf(`<c t=%q><v>%s</v></c>`, kind, value) }

func sharedString(text string) string {
	return "<sst " + mainNamespace + "><si><t>" + text + "</t></si></sst>"
}

func TestReadableWorkbooks(t *testing.T) {
	t.Parallel()

	one := styled(0, "1")
	severalSheets := workbookPart("", `<sheet name="Old" state="hidden" r:id="data"/><sheet name="Cover" r:id="empty"/>`+
		`<sheet name="Data" r:id="data"/><sheet name="More" r:id="data"/>`)
	withCover := maps.Clone(severalSheets)
	withCover["xl/empty.xml"] = "<worksheet>" + rowOf(typed("str", "Report")) + "</worksheet>"

	for _, row := range []struct {
		book
		options    datafile.Options
		want, note string
	}{
		{
			book: book{rows: rowOf(styled(1, "46418"), styled(2, "46418.604166666664"))},
			want: `{"a":"2027-01-31","b":"2027-01-31 14:30:00"}`,
		},
		{
			book: book{rows: rowOf(styled(1, "44956")), parts: workbookPart(`<workbookPr date1904="1"/>`, "")},
			want: `{"a":"2027-01-31"}`,
		},
		{book: book{rows: rowOf(styled(1, "1"), styled(1, "61"))}, want: `{"a":"1900-01-01","b":"1900-03-01"}`},
		{book: book{rows: rowOf(styled(3, "0.5"), styled(4, "1.5"))}, want: `{"a":"12:00:00","b":"36:00:00"}`},
		{
			book: book{rows: rowOf(styled(1, "1e9"))},
			want: `line 2: column "a": has the format of a date, but its number is not one`,
		},
		{book: book{rows: rowOf(styled(5, "1067"), styled(6, "2.55"))}, want: `{"a":"01067","b":2.55}`},
		{book: book{rows: rowOf(styled(5, "1067"))}, options: columns("a=:number"), want: `{"a":1067}`},
		{
			book: book{rows: rowOf(styled(0, "0.30000000000000004"), styled(0, "0.33333333333333331"))},
			want: `{"a":0.3,"b":0.3333333333333333}`,
		},
		{
			book: book{rows: rowOf(styled(0, "1.234"), typed("str", "1,5"))}, options: datafile.Options{Decimal: ","},
			want: `{"a":1.234,"b":"1,5"}`,
		},
		{
			book:    book{rows: rowOf(styled(0, "1.234")) + rowOf(styled(0, "2.5")) + rowOf(typed("str", "1,5"))},
			options: columns("a=:number"), want: `{"a":1.234} {"a":2.5} {"a":1.5}`,
		},
		{
			book:    book{rows: rowOf(styled(0, "1.234")) + rowOf(typed("str", "1.234,5"))},
			options: columns("a=:number"), want: `{"a":1.234} {"a":1234.5}`,
		},
		{book: book{rows: rowOf(styled(0, "1.23456789012346E+18"))}, want: `{"a":"1234567890123460000"}`, note: "15 digits"},
		{book: book{rows: rowOf(styled(0, "9007199254740992"))}, want: `{"a":"9007199254740992"}`, note: "15 digits"},
		{book: book{rows: rowOf(typed("str", "42"), typed("b", "1"))}, want: `{"a":"42","b":true}`, note: "in the workbook"},
		{
			book: book{rows: rowOf(typed("s", "0"), `<c t="inlineStr"><is><t>東</t><rPh><t>ひ</t></rPh></is></c>`)},
			want: `{"a":"x\ny","b":"東"}`,
		},
		{book: book{rows: rowOf(`<c><f>1+1</f><v>2</v></c>`, `<c t="str"><f>""</f><v/></c>`)}, want: `{"a":2}`},
		{book: book{rows: rowOf(`<c><f>1+1</f><v/></c>`)}, want: `line 2: column "a": has a formula without a result`},
		{
			book: book{rows: rowOf(one) + `<row r="1048576">` + typed("e", "#DIV/0!") + "</row>"},
			want: `{"a":1} line 1048576: column "a": has an error in place of a value`,
		},
		{
			book: book{rows: rowOf(typed("e", "#REF!"), typed("e", "#N/A"))}, options: columns("a=:skip", "b=:number"),
			want: `{}`,
		},
		{
			book: book{rows: rowOf(one, one) + rowOf("<c/>", one), after: `<mergeCell ref="A2:A1048576"/>`},
			want: `{"a":1,"b":1} {"a":1,"b":1}`, note: "merged",
		},
		{book: book{rows: `<row hidden="1">` + one + "</row>"}, want: `{"a":1}`, note: "hidden rows"},
		{
			book: book{rows: `<row>` + one + `<c r="XFD2" s="1"/></row>`, after: `<dimension ref="A1:XFD1048576"/>`},
			want: `{"a":1}`,
		},
		{book: book{rows: rowOf(one), parts: severalSheets}, want: `{"a":1}`, note: `"Data" is read, and not "More"`},
		{book: book{rows: rowOf(one), parts: withCover}, want: `{"a":1}`, note: `not "Cover", "More"`},
		{book: book{rows: rowOf(one), parts: severalSheets}, options: datafile.Options{Sheet: "old"}, want: `{"a":1}`},
	} {
		got, notes := read(t, row.String(), row.options)
		if got != row.want || !strings.Contains(notes, row.note) {
			t.Errorf("the rows %s give\n%s with the notes %q, want\n%s with %q", row.rows, got, notes, row.want, row.note)
		}
	}
}

func TestRefusedWorkbooks(t *testing.T) {
	t.Parallel()

	whole := book{}.String()
	for want, content := range map[string]string{
		"damaged or incomplete":         whole[:len(whole)/2],
		`the sheet "Data": EOF`:         book{parts: map[string]string{"xl/data.xml": "<worksheet>" + header}}.String(),
		"has a wrong number":            book{rows: `<row r="2000000000"/>`}.String(),
		"has a wrong position":          book{rows: `<row><c r="ZZZZ2"/></row>`}.String(),
		"text of a cell in line 2":      book{rows: rowOf(typed("s", "7"))}.String(),
		"OpenDocument":                  zipOf(map[string]string{"content.xml": ""}),
		"is a ZIP archive":              zipOf(map[string]string{"a.csv": "a"}),
		"XLS file, or has a password":   "\xD0\xCF\x11\xE0\xA1\xB1\x1A\xE1",
		"has no visible sheet with cel": book{parts: workbookPart("", `<sheet name="Cover" r:id="empty"/>`)}.String(),
	} {
		if _, err := scan(content, none); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Scan returned the error %v, want one with %q", err, want)
		}
	}

	if _, err := scan(whole, datafile.Options{Sheet: "2"}); err == nil || !strings.Contains(err.Error(), `one of "Data"`) {
		t.Errorf("Scan of a missing sheet returned the error %v, want one that lists the sheets", err)
	}
}

func TestSmallWorkbooksThatUnpackToMuch(t *testing.T) {
	t.Parallel()

	const limit = 1 << 20

	longText := sharedString(strings.Repeat("x", limit/100))
	manyStyles := "<styleSheet " + mainNamespace + "><cellXfs>" + strings.Repeat("<xf/>", limit/10) +
		"</cellXfs></styleSheet>"

	longNames := map[string]string{}
	for i := range 40 {
		longNames[fmt.Sprint(strings.Repeat("x", 60_000), i)] = ""
	}

	for name, b := range map[string]book{
		"many parts":     {parts: longNames},
		"a large part":   {parts: map[string]string{"xl/media/image": strings.Repeat(" ", limit)}},
		"many styles":    {parts: map[string]string{"xl/styles.xml": manyStyles}},
		"a distant cell": {rows: strings.Repeat(rowOf(styled(0, "1")), 100) + rowOf(`<c r="XFD1"><v>1</v></c>`)},
		"a repeated text": {
			rows:  strings.Repeat(rowOf(typed("s", "0")), 101),
			parts: map[string]string{"xl/sharedStrings.xml": longText},
		},
		"many merges of a blank text": {
			rows:  rowOf(typed("s", "0"), styled(0, "1")),
			after: strings.Repeat(`<mergeCell ref="A2:A3"/>`, 101),
			parts: map[string]string{"xl/sharedStrings.xml": sharedString(strings.Repeat(" ", limit/100))},
		},
		"many merges": {
			rows:  strings.Repeat(rowOf(styled(0, "1")), 600),
			after: strings.Repeat(`<mergeCell ref="A2:A999"/>`, 600),
		},
	} {
		content := b.String()
		limits := datafile.Limits{Record: limit, Columns: 16384, Rows: 1000, Unpacked: limit}
		_, err := datafile.ScanWithin(io.NewSectionReader(strings.NewReader(content), 0, int64(len(content))), none, limits)
		if !errors.Is(err, datafile.ErrLargeWorkbook) {
			t.Errorf("ScanWithin of a workbook with %s returned the error %v, want ErrLargeWorkbook", name, err)
		}
	}
}

func TestSharedStringsCountTowardsTheSizeOfARow(t *testing.T) {
	t.Parallel()

	parts := map[string]string{"xl/sharedStrings.xml": sharedString(strings.Repeat("x", 600))}
	content := book{rows: rowOf(typed("s", "0"), typed("s", "0")), parts: parts}.String()
	limits := datafile.Limits{Record: 1000, Columns: 10, Rows: 10, Unpacked: 1 << 20}
	_, err := datafile.ScanWithin(io.NewSectionReader(strings.NewReader(content), 0, int64(len(content))), none, limits)
	if err == nil || !strings.Contains(err.Error(), "line 2: the row has more than") {
		t.Errorf("ScanWithin returned the error %v, want one about the size of line 2", err)
	}
}

func FuzzWorkbook(f *testing.F) {
	f.Add(rowOf(styled(2, "1.5"), typed("s", "0")), `<mergeCell ref="A2:A3"/>`, "<calcPr/>")
	f.Fuzz(func(t *testing.T, rows, after, properties string) {
		if file, err := scan(book{rows, after, workbookPart(properties, "")}.String(), none); err == nil {
			file.Notes()
			records(t, file)
		}
	})
}
