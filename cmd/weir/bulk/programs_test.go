package bulk_test

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/tests/testkit"
)

// LibreOffice 7.4, pandas 1.5 and psql 15 wrote these files from one table.
func TestFilesOfOtherProgramsGiveTheSameObjects(t *testing.T) {
	t.Parallel()

	const (
		schema = `{"properties":{"zip":{"type":"string"},"quantity":{"type":"integer"},"price":{"type":"number"},` +
			`"rate":{"type":"number"},"active":{"type":"boolean"},"born":{"type":"string","format":"date"},` +
			`"seen":{"type":["string","null"],"format":"date-time"}}}`
		want = `[{"active":true,"barcode":"12345678901234567890","born":"1987-01-31","country":"NA",` +
			`"name":"Müller, \"Jo\"","price":1234.5,"quantity":3,"rate":0.25,"seen":"2027-01-31T14:30:00Z","sku":"A-1",` +
			`"zip":"01067"},{"active":false,"barcode":"7","country":"DE","name":"two\nlines","price":-0.1,` +
			`"seen":"2027-07-01T00:00:05Z","sku":"A-2","zip":"10115"},` +
			`{"born":"1900-03-01","quantity":12,"rate":-0.5,"sku":"A-3","zip":"80331"}]`
	)

	w := newWorld(t)
	for _, name := range []string{"psql.csv", "pandas.csv", "pandas.xlsx", "libreoffice.csv", "libreoffice.xlsx"} {
		content, err := os.ReadFile("testdata/programs/" + name)
		if err != nil {
			t.Fatal(err)
		}

		w.Call(w.root, "contract.set", `{"type":%q,"schema":%s}`, name, schema)
		parsed := w.ann.parsedData(portable.ParseInput{Type: name}, string(content))
		w.ann.importText(0, name, string(content))
		equal(t, w.ann.data(name), parsed)

		got := canon.Value{Kind: canon.Array}
		for _, o := range w.ann.export(portable.ExportInput{Type: name}) {
			data, _ := canon.Parse(o.Data) // the store has parsed it
			got.Elems = append(got.Elems, data)
		}

		if wanted, _ := canon.Parse([]byte(want)); !got.Equivalent(wanted) {
			t.Errorf("the import of %s created\n%s, want\n%s", name, got.Append(nil), want)
		}
	}
}

func TestUserImportReadsAWorkbook(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	book := excelize.NewFile()
	_, err := book.NewSheet("Users")
	err = errors.Join(err, book.SetSheetRow("Sheet1", "A1", &[]any{"cover"}),
		book.SetSheetRow("Users", "A1", &[]any{"id", "email", "is_active"}),
		book.SetSheetRow("Users", "A2", &[]any{17, "cem@example.org", true}), book.SaveAs(w.path("users.xlsx")))
	if err != nil {
		t.Fatal(err)
	}

	out := w.root.weir(0, "user-import", w.path("users.xlsx"), "--sheet", "users", "--report", w.path("ids.csv"))
	testkit.Contains(t, out, "1 created")
	testkit.Contains(t, w.read("ids.csv"), "2,17,")
}

func TestColumnsThatResembleDeclaredFields(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"part","schema":{"properties":{"sku":{"title":"Article"},"a_b":{},"ab":{},`+
		`"unit_price":{"type":"number"},"at":{"$ref":"#/$defs/at"}},"$defs":{"at":{"properties":{"zip_code":{}}}}}}`)
	w.constrain(w.root, `{"type":"part","name":"sku","paths":["data.sku"],"per":"creator"}`)
	w.ann.createOfType("part", `{"sku":"A-1","unit_price":1}`)

	out := w.ann.importText(0, "part", "sku,Unit price\nA-1,4.20", "--key", "sku", "--dry-run")
	testkit.Contains(t, out, `warning: column "Unit price" is not the declared field "unit_price"`, "--match-columns")

	const file = "article,Unit price,At.Zip Code,A B\nA-1,4.20,x,y"

	testkit.Contains(t, w.ann.importText(0, "part", file, "--key", "sku", "--match-columns"), `also resembles "ab"`)
	equal(t, w.ann.data("part"), `{"A B":"y","at":{"zip_code":"x"},"sku":"A-1","unit_price":4.20}`)

	out = w.ann.importText(0, "part", "unit_price,UnitPrice\n1,2", "--match-columns", "--dry-run")
	testkit.Contains(t, out, "another column matches that field too")

	parsed, err := w.ann.parse(portable.ParseInput{Type: "part"}, file)
	if err != nil || len(parsed.Findings) != 4 {
		t.Errorf("object.parse returned the findings %v and the error %v, want one for each column", parsed.Findings, err)
	}
}

func TestUnchangedExportsChangeNothing(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	artist := w.ann.createOfType("artist", `{"name":"Queen"}`)
	w.ann.createOfType("album", fmt.Sprintf(`{"sku":"A","artist_id":%q,"text":"a\r\nb","n":3.0,"mixed":100,`+
		`"at":"2027-01-31 14:30:00","lines":[{"n":1}],"version":"first","tags":[1]}`, artist))
	w.ann.createOfType("album", `{"sku":"B","mixed":"200","tags":"[1]"}`)
	w.ann.createOfType("album", `{"sku":"C","mixed":"x"}`)
	w.Call(w.root, "contract.set", `{"type":"album","mode":"warn",`+
		`"references":[{"path":"data.artist_id","type":"artist"}],`+
		`"schema":{"properties":{"n":{"type":"integer"},"at":{"type":"string","format":"date-time"}}}}`)
	w.constrain(w.root, `{"type":"album","name":"sku","paths":["data.sku"],"per":"creator"}`)

	const columns = "id,type,version,owner_id,created_at,updated_at,data.sku,data.version,data.artist_id"

	in := portable.RenderInput{Format: "csv", Columns: columns + ",data.artist_id->data.name,data.lines.n"}
	in.Type = "album"
	console, _ := w.ann.render(in, nil)

	in.Format = "json"
	in.Columns = columns
	consoleJSON, _ := w.ann.render(in, nil)

	w.ann.weir(0, "export", w.path("plain.csv"), "--type", "album")
	w.ann.weir(0, "export", w.path("ids.csv"), "--type", "album", "--with-id")
	for _, file := range []string{console, consoleJSON, w.read("plain.csv"), w.read("ids.csv")} {
		testkit.Contains(t, w.ann.importText(0, "album", file, "--key", "sku"), "0 created, 3 unchanged")
	}

	testkit.Contains(t, w.ann.importText(0, "album", console, "--by-id"), "0 created, 3 unchanged")

	// The columns of another system stay data.
	w.ann.importText(0, "album", "sku,id,updated_at\nC,7,2020-01-01T00:00:00.000000Z", "--key", "sku")
	testkit.Contains(t, w.ann.data("album"), `{"id":7,"mixed":"x","sku":"C","updated_at":"2020-01-01T00:00:00.000000Z"}`)
}

func TestAnOldExportWarnsOfLaterChanges(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"stock","name":"place","paths":["data.site","data.sku"],"per":"creator"}`)
	w.ann.importText(0, "stock", "site,sku,n\nx,A,1\nx,B,2\ny,B,3\n", "--parallel", "1")

	w.ann.weir(0, "export", w.path("ids.csv"), "--type", "stock", "--with-id")
	in := portable.RenderInput{Format: "csv", Columns: "updated_at,data.site,data.sku,data.n"}
	in.Type = "stock"
	console, _ := w.ann.render(in, nil)

	in.Format = "json"
	consoleJSON, _ := w.ann.render(in, nil)

	// Only the second row has a value that has changed.
	w.ann.importText(0, "stock", "site,sku,n,note\nx,A,1,new\nx,B,20,\n", "--key", "place")
	for _, file := range []string{w.read("ids.csv"), console, consoleJSON} {
		out := w.ann.importText(0, "stock", file, "--key", "place", "--dry-run")
		testkit.Contains(t, out, "replace newer values: line 3;", "(rows-outdated)", "1 to update")
	}

	w.ann.importText(0, "stock", console, "--key", "place")
	if out := w.ann.importText(0, "stock", console, "--key", "place"); strings.Contains(out, "warning") {
		t.Errorf("a repeated import printed %q, want no warning", out)
	}
}

func TestLaterChangesAreComparedWithResolvedReferences(t *testing.T) {
	t.Parallel()

	// The rows refer to later ones, and only the last one differs from its object.
	const rows = "data.n,data.name,data.up,data.site,version\n1,leaf,2,x,1\n2,twig,3,x,1\n3,root,3,x,1\n"

	w := newWorld(t)
	w.ann.importText(0, "site", "code\nx\ny\n", "--id-from", "code", "--report", w.path("sites.csv"))

	for i, flags := range [][]string{
		{"--reference", "up=node0:n", "--reference", "site=site:code", "--key", "n"},
		{"--id-from", "data.n", "--translate", "data.up", "--translate", "data.site=" + w.path("sites.csv"), "--key", "n"},
		{"--reference", "site=site:code", "--reference", "up=node2:n", "--key", "place"},
	} {
		node := fmt.Sprint("node", i)
		w.constrain(w.root, fmt.Sprintf(`{"type":%q,"name":"n","paths":["data.n"],"per":"creator"}`, node))
		w.constrain(w.root, fmt.Sprintf(`{"type":%q,"name":"place","paths":["data.site","data.n"],"per":"creator"}`, node))
		w.ann.importText(0, node, "data.n,data.name,data.up,data.site\n1,leaf,2,x\n2,twig,3,x\n3,root,,x\n", flags...)
		w.ann.importText(0, node, "n,note\n1,a\n2,b\n3,c\n", "--key", "n")

		out := w.ann.importText(0, node, rows, append(flags, "--dry-run")...)
		testkit.Contains(t, out, "replace newer values: line 4;")
	}
}

func TestRoundedIntegersGetANote(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"part","schema":{"properties":`+
		`{"n":{"type":"integer"},"code":{"type":"string"},"mass":{"type":"number"}}}}`)

	out := w.ann.importText(0, "part", "n,code,mass\n9.00719925474099E+015,4.00638E+12,6.02E+23\n")
	testkit.Contains(t, out, `column "n" has "9.00719925474099E+015" in line 2`, `column "code" has "4.00638E+12"`)
	equal(t, strings.Count(out, "rounded"), 2)
}

func TestRowsAreComparedOnlyWithTheirOwnObjects(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"card","name":"n","paths":["data.n"],"per":"creator"}`)
	scope := w.Call(w.bob, "scope.create", `{"name":"desk"}`)["id"]
	membership := w.Call(w.bob, "scope.add_member", `{"id":%q,"principal_id":"ann","role":"viewer"}`, scope)["id"]
	w.Call(w.ann, "offer.accept", `{"id":%q}`, membership)

	w.Call(w.bob, "object.create", `{"type":"card","data":{"n":1,"v":"[1]"},"scope_id":%q}`, scope)
	w.ann.createOfType("card", `{"n":2,"v":"[2]"}`)
	w.ann.createOfType("card", `{"n":3,"v":[3]}`)

	w.ann.importText(0, "card", "n,v\n1,[1]\n2,other\n2,[2]\n", "--key", "n")
	testkit.Contains(t, w.ann.data("card"), `{"n":1,"v":[1]}`, `{"n":2,"v":"[2]"}`)
}
