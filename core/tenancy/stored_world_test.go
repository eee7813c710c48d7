package tenancy_test

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

type storedDoc = map[string]any

const (
	annID = "usr_01890a5d0c1e7000a0000000000000a1"
	bobID = "usr_01890a5d0c1e7000a0000000000000a2"
)

// world is an organization of Ann, in which Bob is a member. ann and bob act in it, and private is Ann without it.
type world struct {
	*testkit.Solo
	t                 *testing.T
	ann, bob, private op.Runner
	org               string
}

func newWorld(t *testing.T, s *testkit.Solo) *world {
	t.Helper()
	w := &world{Solo: s, t: t}
	ann, bob := s.User(annID), s.User(bobID)
	w.org = w.Call(ann, "org.create", `{"name":"Acme"}`)["org"].(storedDoc)["id"].(string)
	w.Call(s.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, w.org, bobID)
	w.ann, w.bob, w.private = inOrg{ann, urn.ID(w.org)}, inOrg{bob, urn.ID(w.org)}, ann
	return w
}

type inOrg struct {
	op.Runner
	org urn.ID
}

func (r inOrg) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Trace.OrgID = r.org
	return r.Runner.Run(ctx, call)
}

func (w *world) input(format string, args ...any) (in storedDoc) {
	w.t.Helper()
	if err := json.Unmarshal(fmt.Appendf(nil, format, args...), &in); err != nil {
		w.t.Fatal(err)
	}
	return in
}

func (w *world) id(as op.Runner, name, format string, args ...any) string {
	w.t.Helper()
	return w.Call(as, name, format, args...)["id"].(string)
}

// create creates a note with 7 bytes.
func (w *world) create(as op.Runner) string {
	w.t.Helper()
	return w.id(as, "object.create", note)
}

const note = `{"type":"note","data":{"a":1}}`

func (w *world) put(object, key string, size int) (storedDoc, error) {
	return testkit.Try(w.t, w.ann, op.Call{Op: "file.put", Body: strings.NewReader(strings.Repeat("x", size)), BodySize: int64(size)}, storedDoc{"id": object, "key": key})
}

// exceeds checks that a call is refused, and compares "metric limit used".
func (w *world) exceeds(want string, as op.Runner, name, format string, args ...any) {
	w.t.Helper()
	f := testkit.Refused(w.t, fault.QuotaExceeded, as, name, w.input(format, args...))
	testkit.EqualText(w.t, fmt.Sprint(f["metric"], " ", f["limit"], " ", f["used"]), want)
}

func (w *world) limit(members string) {
	w.t.Helper()
	w.Call(w.Admin(), "quota.set", `{"id":%q,%s}`, w.org, members)
}

func (w *world) used() (objects, bytes int) {
	w.t.Helper()
	used := map[any]int{}
	for _, q := range w.Call(w.Admin(), "quota.get", `{"id":%q}`, w.org)["quotas"].([]any) {
		used[q.(storedDoc)["metric"]] = int(q.(storedDoc)["used"].(float64))
	}
	return used["stored_objects"], used["stored_bytes"]
}

func (w *world) expect(objects, bytes int) {
	w.t.Helper()
	if o, b := w.used(); o != objects || b != bytes {
		w.t.Fatalf("%d objects and %d bytes are counted, want %d and %d", o, b, objects, bytes)
	}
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

// undo rolls an entity back to a revision.
func (w *world) undo(as op.Runner, entity, id string, revision uint64) {
	w.t.Helper()
	w.Call(as, "rollback.create", `{"entity":%q,"target":%q,"at":"%d"}`, entity, id, revision)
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
