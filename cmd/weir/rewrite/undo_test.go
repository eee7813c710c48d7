package rewrite_test

import (
	"strings"
	"testing"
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
