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

func TestTransferEndsTheSharesThatTheRowDoesNotName(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	host := &user{w: w, token: w.Host("shop")}
	w.constrain(w.root, `{"type":"note","name":"n","paths":["data.n"],"per":"cluster"}`)
	share := func(n int, scopes ...any) {
		id := w.ann.createOfType("note", fmt.Sprintf(`{"n":%d}`, n))
		for _, scope := range scopes {
			w.Call(w.ann, "scope.project", `{"id":%q,"object_id":%q}`, scope, id)
		}
	}

	own := w.Call(w.ann, "scope.create", `{"name":"Own"}`)["id"]
	team := w.Call(w.bob, "scope.create", `{"name":"Team"}`)["id"]
	member := w.Call(w.bob, "scope.add_member", `{"id":%q,"principal_id":"ann","role":"editor"}`, team)["id"]
	w.Call(w.ann, "offer.accept", `{"id":%q}`, member)
	share(1, own)
	share(2, own, team)

	flags := []string{"--key", "n", "--owner-from", "user", "--move"}
	host.importText(0, "note", "n,user,text\n1,bob,draft\n1,bob,secret", flags...)
	equal(t, w.ann.data("note"), `{"n":2}`)

	host.importText(0, "note", fmt.Sprint("n,user,team\n2,bob,", team), append(flags, "--scope-from", "team")...)
	equal(t, w.ann.data("note"), `{"n":2}`)
	w.Call(w.bob, "scope.remove_member", `{"id":%q,"principal_id":"ann"}`, team)
	equal(t, w.ann.data("note"), "")
}

func TestLastRowWithAKeyDecidesThePlace(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"note","name":"n","paths":["data.n"],"per":"creator"}`)
	a := w.Call(w.ann, "scope.create", `{"name":"A"}`)["id"]
	b := w.Call(w.ann, "scope.create", `{"name":"B"}`)["id"]
	flags := []string{"--key", "n", "--scope-from", "team", "--move"}

	w.ann.importText(0, "note", fmt.Sprintf("n,team,text\n9,%s,x\n1,%s,old\n1,%[1]s,new", b, a), flags...)
	out := w.ann.importText(0, "note", fmt.Sprintf("n,team,text\n1,%s,new", b), flags...)
	testkit.Contains(t, out, "0 created, 1 unchanged\n")
}

func TestKeyedImportNeedsNoListOfShares(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"note","name":"n","paths":["data.n"],"per":"creator"}`)
	w.ann.createOfType("note", `{"n":1}`)
	team := w.Call(w.ann, "scope.create", `{"name":"Team"}`)["id"]
	key := w.Call(w.ann, "key.create", `{"id":"ann","name":"k","scopes":["object.*","scope.project"]}`)
	limited := &user{w: w, token: fmt.Sprint(key["token"])}

	file := fmt.Sprintf("n,team,text\n1,,a\n2,%s,old\n2,,new", team)
	out := limited.importText(0, "note", file, "--key", "n", "--scope-from", "team")
	testkit.Contains(t, out, "may not call scope.of_object", "1 created, 2 updated")
	testkit.Contains(t, w.ann.data("note"), `{"n":2,"text":"new"}`)
}

func TestFailedRunWithoutFormerIDsKeepsTheEarlierOnes(t *testing.T) {
	t.Parallel()

	w := newWorld(t)
	w.constrain(w.root, `{"type":"note","name":"n","paths":["data.n"],"per":"creator"}`)
	w.ann.importText(0, "note", "n\n7", "--id-from", "n", "--report", w.path("ids.csv"))
	w.ann.importText(1, "note", "n\n7\nx", "--key", "n", "--column", "n=:number", "--report", w.path("ids.csv"))
	testkit.Contains(t, w.read("ids.csv"), "2,7,obj_")
}
