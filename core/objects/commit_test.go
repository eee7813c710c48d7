package objects_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// sundays is the check in docs/architecture.md.
func sundays(tx *op.Tx, c *objects.Mutation) error {
	if c.After.Type == "invoice" && time.UnixMicro(int64(tx.Time())).UTC().Weekday() == time.Sunday {
		return fault.New(fault.PreconditionFailed, "invoices cannot be changed on Sundays; try again tomorrow")
	}
	return nil
}

// revisionOf returns the newest revision of a store, as the member at of a rollback.
func revisionOf(s *testkit.Solo) string { return strconv.FormatUint(s.Engine.Published(), 10) }

func TestOneLineAddsACheckToOneCatalog(t *testing.T) {
	t.Parallel()
	check := objects.Check{Name: "Sundays", Run: sundays}
	check.Objects = change.Request.With(change.Create|change.Update|change.Delete) | change.Rollback.With(change.Update|change.Delete|change.Restore)
	for name, c := range map[string]struct {
		add  func(w *objects.Wiring)
		want fault.Code
	}{
		"without it":  {add: func(*objects.Wiring) {}},
		"BeforeSeal":  {func(w *objects.Wiring) { w.BeforeSeal = append(w.BeforeSeal, check) }, fault.PreconditionFailed},
		"BeforeStore": {func(w *objects.Wiring) { w.BeforeStore = append(w.BeforeStore, check) }, fault.PreconditionFailed},
		"AfterStore":  {func(w *objects.Wiring) { w.AfterStore = append(w.AfterStore, check) }, fault.PreconditionFailed},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			wiring := core.NewWiring()
			c.add(&wiring.Objects)
			s := testkit.Wired(t, wiring)
			alice := s.User("alice")
			id, first := s.Call(alice, "object.create", `{"type":"invoice","data":{"n":1}}`)["id"], revisionOf(s)
			s.Call(alice, "object.update", `{"id":%q,"data":{"n":2}}`, id)
			for s.Clock.Now().UTC().Weekday() != time.Sunday {
				s.Clock.Advance(24 * time.Hour)
			}
			s.Call(alice, "object.create", `{"type":"note","data":{}}`)
			for _, call := range [][2]string{
				{"object.create", `{"type":"invoice","data":{}}`},
				{"object.create_many", `{"items":[{"type":"invoice","data":{}}]}`},
				{"object.patch", fmt.Sprintf(`{"id":%q,"patch":{"n":3}}`, id)},
				{"rollback.create", fmt.Sprintf(`{"target":%q,"at":%q}`, id, first)},
				{"object.delete", fmt.Sprintf(`{"id":%q}`, id)},
			} {
				_, err := testkit.Try(t, alice, op.Call{Op: call[0]}, "%s", call[1])
				testkit.ExpectCode(t, call[0], err, c.want)
			}
			if c.want == "" {
				return
			}
			if version := s.Call(alice, "object.get", `{"id":%q}`, id)["version"]; fmt.Sprint(version) != "2" {
				t.Errorf("the refused changes have left version %v, want 2", version)
			}
		})
	}
}

// TestEachCallHasItsPathAndEffect checks the column "caused by" of docs/reference/checks.md.
func TestEachCallHasItsPathAndEffect(t *testing.T) {
	t.Parallel()
	var seen []string
	wiring := core.NewWiring()
	wiring.Objects.BeforeStore = append(wiring.Objects.BeforeStore, objects.Check{
		Objects: ^change.Cases(0), Files: ^change.Cases(0),
		Run: func(tx *op.Tx, c *objects.Mutation) error {
			if tx.Rehearsal == nil {
				seen = append(seen, fmt.Sprint(c.Path, " ", c.Effect))
			}
			return nil
		},
	})
	s := testkit.Wired(t, wiring)
	s.Seal()                                                                    // for the purge
	alice, bob := s.User("usr_01890a5d0c1e7000a000000000000001"), s.User("bob") // only a user can create an organization
	expect := func(what string, want ...string) {
		t.Helper()
		if got := slices.Compact(seen); !slices.Equal(got, want) { // an outdated attempt repeats a change
			t.Errorf("%s: got %q, want %q", what, got, want)
		}
		seen = nil
	}
	call := func(want string, as op.Runner, name, format string, args ...any) map[string]any {
		t.Helper()
		out := s.Call(as, name, format, args...)
		expect(name+" "+format, want)
		return out
	}
	const rollback = `{"target":%q,"at":%q}`

	id, created := call("request create", alice, "object.create", `{"type":"note","data":{"n":1}}`)["id"], revisionOf(s)
	call("request update", alice, "object.update", `{"id":%q,"data":{"n":2}}`, id)
	call("request update", alice, "object.patch", `{"id":%q,"patch":{"n":3}}`, id)
	call("rollback update", alice, "rollback.create", rollback, id, created)
	call("request delete", alice, "object.delete", `{"id":%q}`, id)
	deleted := revisionOf(s)
	call("request restore", alice, "object.restore", `{"id":%q}`, id)
	call("rollback delete", alice, "rollback.create", rollback, id, deleted)
	call("rollback restore", alice, "rollback.create", rollback, id, created)
	call("request transfer", alice, "object.transfer", `{"id":%q,"owner_id":"bob"}`, id)
	call("request transfer", bob, "offer.accept", `{"id":%q}`, id)
	call("rollback transfer", bob, "rollback.create", rollback, id, created)
	call("cleanup delete", alice, "offer.decline", `{"id":%q}`, id)
	call("cleanup purge", alice, "object.purge", `{"id":%q}`, id)

	environment := s.Call(alice, "environment.create", `{"name":"draft"}`)["id"]
	id, created = call("request create", alice, "object.create", `{"type":"note","data":{},"environment_id":%q}`, environment)["id"], revisionOf(s)
	call("promotion enter", alice, "environment.promote", `{"id":%q,"object_ids":[%q]}`, environment, id)
	promoted := revisionOf(s)
	call("rollback transfer", alice, "rollback.create", rollback, id, created)
	call("rollback enter", alice, "rollback.create", rollback, id, promoted)
	org := s.Call(alice, "org.create", `{"name":"Example","slug":"example"}`)["org"].(map[string]any)["id"]
	call("adoption enter", alice, "org.adopt", `{"id":%q,"object_ids":[%q]}`, org, id)

	for _, first := range []string{"request create", "request update"} {
		testkit.Call(t, alice, op.Call{Op: "file.put", Body: strings.NewReader("text"), BodySize: 4}, `{"id":%q,"key":"a.txt"}`, id)
		expect("file.put", first, "request upload")
	}
	call("request update", alice, "file.update", `{"id":%q,"path":"a.txt","key":"b.txt"}`, id)
	call("request delete", alice, "file.delete", `{"id":%q,"key":"b.txt"}`, id)
}
