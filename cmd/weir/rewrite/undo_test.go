package rewrite_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
)

func TestPrintedCommandRepeatsTheChanges(t *testing.T) {
	w := newWorld(t)
	w.counters(w.Ann, 2)
	s := w.summary(w.Admin(), 0, "--all-data", "--jq", increment)

	_, command, _ := strings.Cut(w.undo(w.Admin(), s.RequestID, "--all-data", "--org", w.Org), "changes: weir undo ")
	expectText(t, command, " --all-data --org "+w.Org)
	w.expect(zero, zero)

	w.undo(w.Admin(), strings.Fields(command)...)
	w.expect(one, one)
}

func TestUndoNamesALaterDeletion(t *testing.T) {
	w := newWorld(t)
	ids := w.counters(w.Ann, 2)
	s := w.summary(w.Admin(), 0, "--all-data", "--jq", increment)
	w.Call(w.Ann, "object.delete", `{"id":%q}`, ids[0])

	_, messages := w.execute(t.Context(), w.Admin(), 5, []string{"undo", "--yes", s.RequestID, "--all-data"})
	expectText(t, messages, "was deleted or erased later", "--partial")
	if strings.Contains(messages, "later change") {
		t.Errorf("the undo printed\n%s\nwant no advice to undo the deletion", messages)
	}

	w.undo(w.Admin(), s.RequestID, "--all-data", "--partial")
	w.expect(zero)
}

func TestUndoNamesTheModeFieldsOnlyIfItHelps(t *testing.T) {
	w := newWorld(t)
	ids := w.counters(w.Ann, 2)
	out, _ := w.weir(w.Ann, 0, "--jq", increment, "-o", "table")
	_, command, _ := strings.Cut(out, "weir undo ")
	expectText(t, command, audit.RowsPrefix)
	if strings.Contains(command, "--mode") {
		t.Errorf("the rewrite printed weir undo %s, want a command that feature level 12 accepts", command)
	}

	undo := []string{"undo", "--yes", strings.Fields(command)[0]}

	w.Call(w.Ann, "object.patch", `{"id":%q,"patch":{"n":7}}`, ids[0])
	if _, messages := w.execute(t.Context(), w.Ann, 5, undo); strings.Contains(messages, "fields") {
		t.Errorf("the undo printed\n%s\nwant no suggestion of a mode that keeps the object too", messages)
	}

	w.Call(w.Ann, "object.patch", `{"id":%q,"patch":{"note":"later"}}`, ids[1])
	_, messages := w.execute(t.Context(), w.Ann, 5, undo)
	expectText(t, messages, "--mode fields")

	_, messages = w.execute(t.Context(), w.Ann, 5, append(undo, "--mode", "fields"))
	expectText(t, messages, string(ids[0]), "changed again later: /data/n", "--partial")

	expectText(t, w.undo(w.Ann, undo[2], "--mode", "fields", "--partial"), "undone: 1 object", "later: /data/n")
	w.expect(`{"n":7}`, `{"n":0,"note":"later"}`)
}

func TestUndoOfRowsPreviewsOneStep(t *testing.T) {
	w := newWorld(t)
	ids := w.counters(w.Ann, 1100)
	id := w.summary(w.Ann, 0, "--jq", increment).RequestID
	w.Call(w.Ann, "object.patch", `{"id":%q,"patch":{"n":7}}`, ids[0])

	dryRuns := 0
	counting := remote.Adjusting(w.Ann, func(call *op.Call) {
		dryRuns += strings.Count(string(call.Input), `"dry_run":true`)
	})
	_, messages := w.execute(t.Context(), counting, 5, []string{"undo", "--yes", id, "--mode", "fields"})
	expectText(t, messages, "steps completed", "--partial", "/data/n")
	if dryRuns != 1 {
		t.Errorf("the undo made %d dry runs, want 1", dryRuns)
	}

	w.undo(w.Ann, id, "--mode", "fields", "--partial")
	w.expectTally(map[string]int{zero: 1099, `{"n":7}`: 1})
}
