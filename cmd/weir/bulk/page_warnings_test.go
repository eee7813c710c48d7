package bulk_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/tests/testkit"
)

func TestExportReportsFindingsOnce(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"visit","schema":{"properties":{"at":{"type":"string"}}}}`)
	rows := strings.Repeat(`{"at":"2027-02-28T23:30:00Z"}`+"\n", 201)
	w.ann.weir(0, "import", w.write("in.jsonl", rows), "--type", "visit")

	export := func(status int, file string, flags ...string) string {
		return w.ann.weir(status, append([]string{"export", w.path(file), "--type", "visit"}, flags...)...)
	}

	const wrong = "data.first IS NULL AND data.second IS NULL"
	out := export(0, "all.csv", "--filter", wrong)
	if strings.Count(out, "warning:") != 2 || strings.Count(out, "(path-undeclared)") != 2 {
		t.Errorf("an export of two pages printed %q, want each of two findings once", out)
	}

	testkit.Contains(t, export(2, "strict.csv", "--filter", wrong, "--strict"), "--filter: ")
	if _, err := os.Stat(w.path("strict.csv")); err == nil {
		t.Error("an export that --strict refuses has written its file")
	}

	const march = "data.at >= time('2027-03-01')"
	testkit.Contains(t, export(0, "march.csv", "--filter", march, "--time-zone", "Europe/Berlin"), "201 objects")
	testkit.Contains(t, export(2, "march.csv", "--filter", march, "--time-zone", "Berlin"), "--time-zone: ")
	testkit.Contains(t, export(2, "steps.csv", "--fields", "data.by->data.name"), "weir object render")
}

func TestExportReportsOmittedOffers(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	pages := ""
	for i := range 22 { // together, they exceed the limit of a step
		pages += fmt.Sprintf("%q,", w.ann.create(fmt.Sprintf(`{"text":"%d%s"}`, i, strings.Repeat("x", 200<<10))))
	}

	wide := w.bob.createOfType("book", `{"pages":[`+pages+`null]}`)
	w.Call(w.bob, "object.transfer", `{"id":%q,"owner_id":"ann"}`, wide)

	out := w.ann.weir(0, "export", w.path("books.jsonl"), "--type", "book", "--filter", "data.pages->data.text != 'a'")
	testkit.Contains(t, out, "offered objects were omitted")
}

func TestMisspelledColumnsAndTypesAreReported(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"visit","references":[{"path":"data.after","type":"visit"}],`+
		`"schema":{"properties":{"place":{},"after":{},"remark":{}}}}`)
	w.ann.createOfType("visit", `{"place":"Oslo","undeclared":1}`)

	in := portable.RenderInput{Format: "csv", Columns: "id,data.remark,data.undeclared,data.plaec,data.after->data.remrak"}
	in.Type = "visit"
	page := testkit.Do(t, w.ann, portable.Render.Call, in)

	var found []string
	for _, f := range optional.Or(page.Findings, nil) {
		found = append(found, f.Pointer+": "+f.Fix)
	}

	equal(t, strings.Join(found, "; "), "/columns: write data.place; /columns: write data.remark")

	in.Strict = true
	if _, err := portable.Render.Call(t.Context(), w.ann, in); !fault.Is(err, fault.ValidationFailed) {
		t.Errorf("a strict call returned %v, want validation-failed", err)
	}

	testkit.Contains(t, w.ann.weir(0, "export", w.path("none.jsonl"), "--type", "visits"), `write the type "visit"`)
}
