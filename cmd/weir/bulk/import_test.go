package bulk_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	builder "github.com/weir-store/weir/worker/unique"
)

var importID = regexp.MustCompile(`import-[0-9a-f]{32}`)

func TestWrongRowsDryRunAndRollback(t *testing.T) {
	t.Parallel()
	w, rows := newWorld(t), size.Of(1200, 10_000)
	w.Call(w.root, "contract.set", `{"type":"item","schema":{"properties":{"n":{"type":"integer","minimum":0}}}}`)
	lines := strings.Split(numbered(rows), "\n")
	var wrong []string
	for i := range 37 {
		line := 2 + i*(rows/37)
		lines[line-1], wrong = []string{"-1", "many"}[i%2], append(wrong, fmt.Sprint(line))
	}
	args := []string{"import", w.write("items.csv", strings.Join(lines, "\n")), "--type", "item", "--report", w.path("report.csv")}

	out := w.ann.weir(1, append(args, "--dry-run")...)
	testkit.Contains(t, out, fmt.Sprintf("%d to create, 37 would fail", rows-37), `line 2: column "n": `, "line "+wrong[1]+`: column "n": is not a number`, strings.Join(wrong[20:], ", "))
	equal(t, strings.Count(out, `: column "n"`), 20)
	equal(t, strings.Count(w.read("report.csv"), ",failed\r\n"), 37)
	equal(t, w.ann.data("item"), "")

	out = w.ann.weir(1, args...)
	testkit.Contains(t, out, fmt.Sprintf("%d created, 37 failed", rows-37))
	equal(t, strings.Count(w.read("report.csv"), ",,obj_"), rows-37)
	equal(t, strings.Count(w.ann.data("item"), "{"), rows-37)

	w.ann.weir(0, "rollback", "--request-id", importID.FindString(out), "--all")
	equal(t, w.ann.data("item"), "")
}

// constrain creates a unique constraint, and builds it.
func (w *world) constrain(by op.Runner, input string) {
	w.t.Helper()
	w.Call(by, "unique.create", "%s", input)
	for turns, more := new(unique.Turns), true; more; {
		more, _ = builder.Step(w.t.Context(), w.Gateway, turns) // an import fails unless the constraint is active
	}
}

func TestImportByKey(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.constrain(w.root, `{"type":"customer","name":"email","paths":["data.email"],"per":"cluster","ignore_case":true}`)
	args := []string{"import", w.write("a.csv", "email,name\na@example.org,A\nb@example.org,B\n"), "--type", "customer", "--key", "email"}
	testkit.Contains(t, w.ann.weir(0, args...), "2 created")
	testkit.Contains(t, w.ann.weir(0, args...), "0 created, 2 unchanged")

	bait := w.bob.createOfType("customer", `{"email":"c@example.org"}`)
	scope := w.Call(w.bob, "scope.create", `{"name":"bait"}`)["id"].(string)
	w.Call(w.bob, "scope.add_member", `{"id":%q,"principal_id":"ann","role":"editor"}`, scope)
	w.Call(w.bob, "scope.project", `{"id":%q,"object_id":%q,"level":"write"}`, scope, bait)
	w.write("a.csv", "email,name\na@example.org,Ann\nc@example.org,Secret\nA@example.org,Anne\n")
	testkit.Contains(t, w.ann.weir(1, append(args, "--dry-run")...), "line 4: the key email occurs twice; the row will be merged into the object of line 2")
	testkit.Contains(t, w.ann.weir(1, args...), "2 updated, 1 failed", "line 3: ", "already-exists")
	equal(t, w.bob.data("customer"), `{"email":"c@example.org"}`)
	testkit.Contains(t, w.ann.weir(2, append(args, "--key", "phone")...), "--key: ")
}

func TestKindsFromTheContract(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.Call(w.root, "contract.set", `{"type":"item","schema":{"$defs":{"place":{"properties":{"zip":{"type":["string","null"]}}}},
		"allOf":[{"properties":{"at":{"$ref":"#/$defs/place"}}}],
		"properties":{"tags":{"anyOf":[{"type":"array"},{"type":"null"}]},"size":{"enum":["1","2"]},"n":{"type":"number"},"any":{"type":["string","number"]}}}}`)
	w.ann.stdin = "at.zip,tags,size,n,any,free\n10115,[1],1,1e3,2,3\n"
	w.ann.weir(0, "import", "-", "--type", "item")
	equal(t, w.ann.data("item"), `{"any":2,"at":{"zip":"10115"},"free":3,"n":1e3,"size":"1","tags":[1]}`)
	testkit.Contains(t, w.ann.weir(1, "import", "-", "--type", "item", "--column", "size=:number"), `line 2: column "size"`)
}

// The store runs the second batch, but its response is lost.
func TestResume(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var calls atomic.Int32
	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		reply, err := run()
		if call.Op == "object.import" && calls.Add(1) == 2 {
			return nil, fault.New(fault.OutcomeUnknown, "lost")
		}
		return reply, err
	}
	const rows = 1700
	args := []string{"import", w.write("a.csv", numbered(rows)), "--type", "item", "--parallel", "2"}
	out := w.ann.weir(6, args...)
	id := importID.FindString(out)
	testkit.Contains(t, out, "--resume "+id)
	testkit.Contains(t, w.ann.weir(0, append(args, "--resume", id, "--parallel", "4")...), fmt.Sprint(rows, " created"))
	data := strings.Fields(w.ann.data("item"))
	slices.Sort(data)
	equal(t, len(data), rows)
	equal(t, len(slices.Compact(data)), rows)

	testkit.Contains(t, w.ann.weir(2, append(args, "--resume", id, "--column", "n=m")...), "have changed")
	testkit.Contains(t, w.ann.weir(2, append(args, "--resume", id, "--org", string(sample.Org))...), "have changed")
	testkit.Contains(t, w.ann.weir(2, append(args, "--resume", "import-60000000"+id[15:])...), "more than 24 hours")
	testkit.Contains(t, w.ann.weir(2, append(args, "--resume", id[:30])...), "is not the ID")
	w.write("a.csv", numbered(rows+1))
	testkit.Contains(t, w.ann.weir(2, append(args, "--resume", id)...), "have changed")
}

func TestImportWaitsForARateLimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		var limited atomic.Bool
		w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
			if call.Op == "object.import" && !limited.Swap(true) {
				return nil, fault.New(fault.RateLimited, "wait")
			}
			return run()
		}
		testkit.Contains(t, w.ann.weir(0, "import", w.write("a.csv", "n\n1"), "--type", "item", "--timeout", "900ms"), "1 created")
	})
}

// Rows that exceed the limits of a whole call fail singly, also when the import is resumed.
func TestLargeRows(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	var wide []string
	for i := range 4000 {
		wide = append(wide, fmt.Sprintf(`"%d":0`, i))
	}
	rows := slices.Repeat([]string{"{" + strings.Join(wide, ",") + "}"}, 3)
	rows = append(rows, `{}`, strings.Repeat(`{"a":`, 63)+"1"+strings.Repeat("}", 63), `{}`, `{"a":"`+strings.Repeat("x", 2<<20)+`"}`, `{}`)
	args := []string{"import", w.write("a.jsonl", strings.Join(rows, "\n")), "--type", "item"}
	out := w.ann.weir(1, args...)
	testkit.Contains(t, out, "6 created, 2 failed", "line 5: ", "line 7: ")
	testkit.Contains(t, w.ann.weir(1, append(args, "--resume", importID.FindString(out))...), "6 created, 2 failed")
	equal(t, len(w.ann.export(portable.ExportInput{})), 6)
}

func TestImportIntoAScope(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	scope := w.Call(w.ann, "scope.create", `{"name":"sales"}`)["id"].(string)
	args := []string{"import", w.write("a.json", `[{"n":1.10}]`), "--type", "item", "--scope-id", scope, "-o", "json"}
	w.bob.weir(3, args...)
	w.Call(w.ann, "scope.add_member", `{"id":%q,"principal_id":"bob","role":"viewer"}`, scope)
	testkit.Contains(t, w.ann.weir(0, append(args, "--scope-id", "sales")...), `"created":1`)
	equal(t, w.bob.data("item"), `{"n":1.10}`)
}

func TestRefusalsPrecedeAllCalls(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.ann.intercept = func(call *op.Call, run func() (*op.Reply, error)) (*op.Reply, error) {
		t.Errorf("called %s", call.Op)
		return run()
	}
	good := w.write("good.csv", "n\n1\n")
	for want, args := range map[string][]string{
		"line 1002: a quote is opened": {"import", w.write("a.csv", numbered(1000)+`"x`), "--type", "item"},
		"--type: is missing":           {"import", good},
		"can't be read":                {"import", w.path("missing.csv"), "--type", "item"},
		"is the file to import":        {"import", good, "--type", "item", "--report", good},
		"has no known format":          {"export", w.path("a.xlsx")},
		"does not apply to CSV":        {"export", good, "--versions"},
		"data.name":                    {"export", good, "--fields", "id,name"},
	} {
		testkit.Contains(t, w.ann.weir(2, args...), want)
	}
}
