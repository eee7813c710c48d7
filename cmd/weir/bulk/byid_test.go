package bulk_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/tests/testkit"
)

// byID imports a text with --by-id, and returns all that the command prints.
func (u *user) byID(status int, text string, options ...string) string {
	u.w.t.Helper()
	u.stdin = text
	return u.weir(status, append([]string{"import", "-", "--by-id"}, options...)...)
}

// exportTable returns an export of the type item as CSV.
func (u *user) exportTable(options ...string) string {
	u.w.t.Helper()
	u.weir(0, append([]string{"export", u.w.path("table.csv"), "--type", "item"}, options...)...)
	return u.w.read("table.csv")
}

func TestEditedCells(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const same, rewritten = "", "as a spreadsheet rewrites it"
	for i, row := range []struct{ stored, cell, want, printed string }{
		{`1.10`, `1,1`, same, "1 unchanged"},
		{`1e-07`, `1.00E-07`, same, "1 unchanged"},
		{`true`, `TRUE`, same, "1 unchanged"},
		{`null`, ``, same, "1 unchanged"},
		{`""`, ``, same, "1 unchanged"},
		{`"=1+1"`, `'=1+1`, same, "1 unchanged"},
		{`"7"`, `7`, same, "1 unchanged"},
		{`"a\r\nb"`, "\"a\nb\"", same, "1 unchanged"},
		{`[1,2]`, `[1, 2]`, same, "1 unchanged"},
		{`"00420"`, `420`, same, rewritten},
		{`"2E3"`, `2.00E+03`, same, rewritten},
		{`"true"`, `TRUE`, same, rewritten},
		{`"2027-03-01"`, `01.03.2027`, same, rewritten},
		{`"2027-03-01 10:00:30"`, `3/1/2027 10:00`, same, rewritten},
		{`"2027-03-01 10:00:30"`, `2027-03-01 10:00:00`, `{"v":"2027-03-01 10:00:00"}`, ""},
		{`"2027-03"`, `Mar-27`, same, rewritten},
		{`"1-2"`, `2-Jan`, same, rewritten},
		{`"09:30"`, `9:30`, same, rewritten},
		{`"09:30"`, `9:45`, `{"v":"9:45"}`, ""},
		{`47.376886600000006`, `47.3768866`, same, rewritten},
		{`1234567890123456789`, `1234567890123450000`, same, rewritten},
		{`123456789012`, `1.23457E+11`, same, rewritten},
		{`"4111"`, `**11`, same, "looks like the mask"},
		{`1`, `[REDACTED]`, same, "looks like the mask"},
		{`1`, `many`, same, `line 2: column "v": is not a number`},
		{`1`, `1.000`, same, `line 2: column "v": is an ambiguous number`},
		{`[1]`, `[1,`, same, `line 2: column "v": invalid JSON`},
		{`"2027-03-01"`, `02.03.2027`, same, `line 2: column "v": is a date in another form`},
		{`"00420"`, `'420`, `{"v":"420"}`, "1 updated"},
		{`"00420"`, `421`, `{"v":"421"}`, "1 updated"},
		{`"1.1"`, `1.10`, `{"v":"1.10"}`, "1 updated"},
		{`47.376886600000006`, `47.38`, `{"v":47.38}`, "1 updated"},
		{`9007199254740993`, `9007199254740994`, `{"v":9007199254740994}`, "1 updated"},
		{`"x"`, `'-x`, `{"v":"-x"}`, "1 updated"},
		{`null`, `5`, `{"v":5}`, "1 updated"},
		{`"x"`, ``, `{}`, "1 updated"},
		{`{"a":1,"b":2}`, `"{""a"":3}"`, `{"v":{"a":3}}`, "1 updated"},
	} {
		objectType, data := fmt.Sprint("type", i), `{"v":`+row.stored+`}`
		table := fmt.Sprintf("\uFEFFid;v\r\n%s;%s\r\n", w.ann.createOfType(objectType, data), row.cell)
		status := 0
		if strings.HasPrefix(row.printed, "line") {
			status = 1
		}
		testkit.Contains(t, w.ann.byID(status, table), row.printed)
		if row.want != same {
			data = row.want
			testkit.Contains(t, w.ann.byID(0, table), "1 unchanged")
		}
		equal(t, w.ann.data(objectType), data)
	}

	id := w.ann.create(`{"a":7,"b":"007"}`)
	w.ann.byID(0, fmt.Sprintf("id,a,b\n%s,7,7", id), "--column", "a=:text", "--column", "b=:text")
	equal(t, w.ann.data("item"), `{"a":"7","b":"7"}`)
}

func TestUneditedExportChangesNothing(t *testing.T) {
	t.Parallel()
	w, random := newWorld(t), rand.New(rand.NewPCG(1, 2))
	names := []string{"a", "b.c", "id", "data", "version", "type", "redacted"}
	leaves := []string{`null`, `""`, `" "`, `"007"`, `"'x"`, `"true"`, `"[1]"`, `"a\r\nb"`, `1.10`, `1E5`, `false`, `[]`, `[{"a":1}]`, `{}`, `"2027-03-01"`}
	var object func(depth int) string
	object = func(depth int) string {
		var members []string
		for _, i := range random.Perm(len(names))[:random.IntN(4)] {
			value := leaves[random.IntN(len(leaves))]
			if depth < 2 && random.IntN(3) == 0 {
				value = object(depth + 1)
			}
			members = append(members, fmt.Sprintf("%q:%s", names[i], value))
		}
		return "{" + strings.Join(members, ",") + "}"
	}
	var lines []string
	for range 230 { // more than a page
		lines = append(lines, object(0))
	}
	w.ann.importText(0, "item", strings.Join(lines, "\n"))
	length := w.Length()
	for _, option := range []string{"--with-id", "--fields=id,version,data.version,data.id,data.a,data.a.a,data.type"} {
		out := w.ann.byID(0, w.ann.exportTable(option))
		if !strings.Contains(out, "0 created, 230 unchanged") || strings.Contains(out, "warning") {
			t.Errorf("%s:\n%s", option, out)
		}
	}
	equal(t, w.Length(), length)

	table := w.ann.exportTable("--fields=id,data.new") + fmt.Sprintf("%s,1\n", w.ann.createOfType("note", `{}`))
	testkit.Contains(t, w.ann.byID(1, table), "230 unchanged, 1 failed", "import each type with --type")
}

func TestEditsKeepHiddenPaths(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	const data = `{"at":{"city":"%s","zip":"1"},"cards":[{"pin":1}],"note":"secret","pin":1234}`
	w.ann.create(fmt.Sprintf(data, "Bern"))
	unbind := w.hide("ann", `{"pin":{"replacement":"-"},"note":{"strategy":"omit"},"at.zip":{"replacement":"?"},"cards[*].pin":{}}`)
	table := w.ann.exportTable("--with-id")
	out := w.ann.byID(0, strings.NewReplacer("Bern", "Chur", "'-", "9", "?", "", "[REDACTED]", "x").Replace(table))
	testkit.Contains(t, out, "1 updated", `column "data.pin": is hidden`, `column "data.at.zip": is hidden`, `column "data.cards": is hidden`)
	nested := w.ann.exportTable("--fields", "id,data.at,data.note")
	testkit.Contains(t, w.ann.byID(0, strings.NewReplacer("Chur", "Thun", "?", "2", `}",`, `}",new`).Replace(nested)), "1 updated", `its field "zip" is hidden`)
	table = w.ann.exportTable("--with-id")
	unbind()
	testkit.Contains(t, w.ann.byID(0, table), "1 unchanged")
	equal(t, w.ann.data("item"), fmt.Sprintf(data, "Thun"))
}

func TestARowThatIsCutOffRemovesNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.ann.createOfType("item", `{"a":1,"b":2}`)
	testkit.Contains(t, w.ann.byID(1, fmt.Sprintf("id,a,b\n%s,1\n", id)), "may be cut off")
	equal(t, w.ann.data("item"), `{"a":1,"b":2}`)
}

func TestEditsOfChangedObjects(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	merged, conflicting := w.ann.create(`{"a":"old","b":1}`), w.ann.create(`{"a":"old","b":1}`)
	edited := strings.ReplaceAll(w.ann.exportTable("--with-id"), "old", "mine")
	w.ann.update(merged, `{"a":"old","b":2}`)
	w.ann.update(conflicting, `{"a":"theirs","b":1}`)
	testkit.Contains(t, w.ann.byID(1, edited), "1 updated, 1 failed", "warning: line 2: the object has changed", `line 3: "a" was changed both`)
	testkit.Contains(t, w.ann.byID(1, edited), "1 unchanged, 1 failed")
	equal(t, w.ann.data("item"), `{"a":"mine","b":2} {"a":"theirs","b":1}`)

	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		if call.Op == "object.patch" {
			w.ann.update(merged, `{"a":"meanwhile"}`)
		}
		return run()
	}
	testkit.Contains(t, w.ann.byID(1, fmt.Sprintf("id,a\n%s,late", merged)), "has no column version", "has changed during the import")
}

func TestRowsThatCannotBeApplied(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"item","schema":{"properties":{"n":{"minimum":0}}}}`)
	good, invalid, twice, deleted := w.ann.create(`{"n":1}`), w.ann.create(`{"n":1}`), w.ann.create(`{"n":1}`), w.ann.create(`{"n":1}`)
	w.Call(w.ann, "object.delete", `{"id":%q}`, deleted)
	table := fmt.Sprintf("ID,n\n%s,2\n%s,-1\n%s,2\n%[3]s,3\n%s,2\n%s,2\n%s,2\n%s,2\n,2\n7,2\n",
		good, invalid, twice, deleted, w.bob.create(`{"n":1}`), sample.Object, w.ann.createOfType("note", `{}`))
	before := w.ann.data("item")
	failures := []string{
		`line 3: column "n": `, "line 4: its ID occurs in several rows", "line 5: its ID", "line 6: the object does not exist", "line 7: the object does not exist",
		"line 8: the object does not exist", `line 9: the object has the type "note"`, "line 10: has no ID", `line 11: "7" is not the ID`,
	}
	testkit.Contains(t, w.ann.byID(1, table, "--type", "item", "--dry-run"), append(failures, "1 to update, 9 would fail")...)
	equal(t, w.ann.data("item"), before)
	out := w.ann.byID(1, table, "--type", "item")
	testkit.Contains(t, out, append(failures, "1 updated, 9 failed")...)
	equal(t, w.ann.data("item"), `{"n":2} {"n":1} {"n":1}`)
	w.ann.weir(0, "rollback", "--request-id", importID.FindString(out), "--all")
	equal(t, w.ann.data("item"), before)

	testkit.Contains(t, w.ann.byID(2, "n\n1"), "needs a column id")
	testkit.Contains(t, w.ann.byID(2, `{"id":1}`), "applies only to CSV")
	testkit.Contains(t, w.ann.byID(2, table, "--key", "n"), "cannot be combined")
	testkit.Contains(t, w.bob.importText(0, "copy", table), "use --by-id")
}

func TestPropertiesAreNotData(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	id := w.ann.create(`{"items":[{"n":1}],"type":"big","version":1}`)
	testkit.Contains(t, w.ann.byID(0, w.ann.exportTable("--fields", "id,type,owner_id,created_at,updated_at,created_by")), "1 unchanged", "are properties")
	testkit.Contains(t, w.ann.byID(2, w.ann.exportTable("--fields", "id,version")), "--column 'version=data.version'")
	testkit.Contains(t, w.ann.byID(1, fmt.Sprintf("id,items.n\n%s,[2]", id)), `has parts of the list "items"`)
	for _, name := range []string{"Items", "Data.items", "VERSION"} {
		testkit.Contains(t, w.ann.byID(2, fmt.Sprintf("id,%s\n%s,1", name, id)), "differs in case")
	}
	w.ann.byID(0, fmt.Sprintf("id,type,version\n%s,small,5", id), "--column", "version=data.version")
	w.ann.byID(0, fmt.Sprintf("id,type,version,lifecycle,checksum,data.name\n%s,item,2.0,active,abc,x", id))
	equal(t, w.ann.data("item"), `{"items":[{"n":1}],"name":"x","type":"small","version":5}`)
}

func TestSpelledNullsRemoveNoValue(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"item","name":"n","paths":["data.n"],"per":"creator"}`)
	file := fmt.Sprintf("id,price\n%s,#N/A\n%s,#N/A", w.ann.create(`{"n":1,"price":5}`), w.ann.create(`{"n":2}`))
	out := w.ann.byID(1, file, "--column", "price=:number")
	testkit.Contains(t, out, `line 2: column "price": has "#N/A" in place of a stored value`, "1 unchanged, 1 failed")

	out = w.ann.importText(0, "item", "n,price\n1,#N/A", "--key", "n", "--column", "price=:number")
	testkit.Contains(t, out, `has nulls such as "#N/A" in line 2`, "1 unchanged")
}
