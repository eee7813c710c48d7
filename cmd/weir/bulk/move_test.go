package bulk_test

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestKeyedImportMovesAnObjectOnlyOnRequest(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"note","name":"n","paths":["data.n"],"per":"creator"}`)
	old := w.Call(w.ann, "scope.create", `{"name":"Old"}`)["id"]
	next := w.Call(w.ann, "scope.create", `{"name":"Next"}`)["id"]
	w.Call(w.bob, "offer.accept", `{"id":%q}`,
		w.Call(w.ann, "scope.add_member", `{"id":%q,"principal_id":"bob","role":"viewer"}`, old)["id"])

	run := func(team any, text string, flags ...string) string {
		t.Helper()
		file := fmt.Sprintf("n,team,text\n1,%s,%s", team, text)

		return w.ann.importText(0, "note", file, append(flags, "--key", "n", "--scope-from", "team")...)
	}

	run(old, "a")
	testkit.Contains(t, run(old, "b"), "0 created, 1 updated\n")
	testkit.Contains(t, run(next, "c"), "line 2: the object was not moved", "use --move", "1 not moved")
	testkit.Contains(t, run("", "c"), "the row has no scope")
	testkit.Contains(t, run(next, "secret", "--move", "--dry-run"), "1 to update, 1 to move")

	w.ann.intercept = func(_ *op.Call, call func() (*op.Reply, error)) (*op.Reply, error) {
		reply, err := call()
		if strings.Contains(w.bob.data("note"), "secret") {
			t.Error("the former team can read the new content during the move")
		}

		return reply, err
	}
	out := run(next, "secret", "--move")
	w.ann.intercept = nil
	testkit.Contains(t, out, "1 updated, 1 moved")
	equal(t, w.bob.data("note"), "")
	testkit.Contains(t, run(next, "secret", "--move"), "0 created, 1 unchanged\n")

	id := regexp.MustCompile(`import-\w+`).FindString(out)
	w.Call(w.ann, "rollback.create", `{"request_id":%q,"content_only":false}`, id)
	equal(t, w.bob.data("note"), `{"n":1,"text":"c"}`)
}

func TestKeyedImportMovesAnObjectToAnotherOwner(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	host := &user{w: w, token: w.Host("shop")}
	w.constrain(w.root, `{"type":"note","name":"n","paths":["data.n"],"per":"cluster"}`)
	w.ann.createOfType("note", `{"n":1}`)

	run := func(status int, flags ...string) string {
		t.Helper()
		return host.importText(status, "note", "n,user,text\n1,bob,b", append(flags, "--key", "n", "--owner-from", "user")...)
	}

	testkit.Contains(t, run(1), "not moved: it still belongs to ann")
	testkit.Contains(t, run(0, "--move", "--dry-run"), "1 to move")
	testkit.Contains(t, run(0, "--move"), "1 updated, 1 moved")
	equal(t, w.ann.data("note")+w.bob.data("note"), `{"n":1,"text":"b"}`)

	// Only a host learns the owner.
	item := w.Call(w.ann, "object.import", `{"key":"n","items":[{"type":"note","data":{"n":1}}]}`)["items"].([]any)[0]
	if text := fmt.Sprint(item); strings.Contains(text, "bob") || strings.Contains(text, "obj_") {
		t.Errorf("object.import returned %s to another user, want neither the object nor its owner", text)
	}
}

func TestFailuresAndDryRunsKeepAnEarlierReport(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"note","name":"n","paths":["data.n"],"per":"creator"}`)
	run := func(status int, file string, flags ...string) string {
		t.Helper()
		return w.ann.importText(status, "note", file, append(flags, "--id-from", "n", "--report", w.path("ids.csv"))...)
	}

	run(0, "n\n1\n2")
	earlier := w.read("ids.csv")
	beside := regexp.MustCompile(`ids\.\d+\.csv`).FindString(run(0, "n\n3", "--dry-run"))
	testkit.Contains(t, w.read(beside), "2,3,,,created")
	run(fault.ExitFailure, "n\n1\n2")
	run(fault.ExitUsage, "n\n1", "--key", "missing")
	equal(t, w.read("ids.csv"), earlier)

	run(fault.ExitFailure, "n\n1\n3")
	testkit.Contains(t, w.read("ids.csv"), "already-exists", "3,3,obj_", "2,1,obj_", "3,2,obj_")

	run(0, "n\n4")
	equal(t, strings.Count(w.read("ids.csv"), "obj_"), 1)
}
