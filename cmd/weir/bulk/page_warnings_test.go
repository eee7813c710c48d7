package bulk_test

import (
	"os"
	"strings"
	"testing"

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
