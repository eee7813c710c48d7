package stored_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/testkit"
)

type storedDoc = map[string]any

// world adds the helpers of this folder to the shared organization.
type world struct {
	*orgstore.Store
	t *testing.T
}

func newWorld(t *testing.T, s *testkit.Solo) *world {
	t.Helper()
	return &world{Store: orgstore.New(t, s), t: t}
}

func (w *world) input(format string, args ...any) (in storedDoc) {
	w.t.Helper()
	if err := json.Unmarshal(fmt.Appendf(nil, format, args...), &in); err != nil {
		w.t.Fatal(err)
	}
	return in
}

func (w *world) put(object, key string, size int) (storedDoc, error) {
	return testkit.Try(w.t, w.Ann, op.Call{Op: "file.put", Body: strings.NewReader(strings.Repeat("x", size)), BodySize: int64(size)}, storedDoc{"id": object, "key": key})
}

// exceeds checks that a call is refused, and compares "metric limit used".
func (w *world) exceeds(want string, as op.Runner, name, format string, args ...any) {
	w.t.Helper()
	f := testkit.Refused(w.t, fault.QuotaExceeded, as, name, w.input(format, args...))
	testkit.EqualText(w.t, fmt.Sprint(f["metric"], " ", f["limit"], " ", f["used"]), want)
}

func (w *world) limit(members string) {
	w.t.Helper()
	w.Call(w.Admin(), "quota.set", `{"id":%q,%s}`, w.Org, members)
}

// verify runs the compliance check with a number of rows for each page, and calls between before each further one.
func (w *world) verify(rows int, between func()) (outcome string) {
	w.t.Helper()
	in, revision := compliance.RunInput{Checks: "usage_integrity"}, w.Engine.Published()
	for more := true; more; between() {
		err := w.Confirmed(w.t.Context(), func(v *op.View) (err error) {
			v.AtRevision(revision, func(past state.View) {
				at := *v
				at.View = past
				page, f := compliance.RunPage(&at, in, rows)
				if f != nil {
					err = f
					return
				}
				in.Cursor, more, outcome = string(page.NextCursor), page.HasMore, fmt.Sprint(page.Items[0].Outcome)
			})
			return err
		})
		if err != nil {
			w.t.Fatal(err)
		}
	}
	return outcome
}

func statuses(out storedDoc) (all []string) {
	for _, item := range out["items"].([]any) {
		status := item.(storedDoc)["status"].(string)
		if e, ok := item.(storedDoc)["error"].(storedDoc); ok {
			status = e["code"].(string)
		}
		all = append(all, status)
	}
	return all
}
