package core_test

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
)

// testdata/impersonable.txt lists all operations that are allowed during an impersonation. Adding
// one requires a review: operations that change access rights, show secrets or concern credentials
// do not belong there. The list of commands affects how the log is applied, so it may change only
// with the feature level.
func TestWhatMayBeDoneInTheNameOfOthers(t *testing.T) {
	const file = "testdata/impersonable.txt"
	var now bytes.Buffer
	for _, o := range core.NewCatalog().Operations() {
		if !op.Impersonable(o) {
			continue
		}
		if !readsNewKind(o) {
			fmt.Fprintf(&now, "%s %s\n", o.Kind, o.Name)
		}
		if o.Secret || o.Internal || o.Open || o.Relief && o.Name != "object.delete" && o.Name != "file.delete" {
			t.Errorf("%s (%s) must not be allowed during an impersonation", o.Name, o.Source())
		}
	}
	if *update {
		if err := os.WriteFile(file, now.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	known, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(known, now.Bytes()) {
		t.Errorf("%s does not match the declarations; review the differences before you update it:\n%s", file, now.Bytes())
	}
}

// readsNewKind reports whether an operation is the get or the list of a kind with record.Header. These need no line.
func readsNewKind(o *op.Operation) bool {
	return (o.Verb == "get" || o.Verb == "list") &&
		slices.ContainsFunc(record.Kinds(), func(k *record.Info) bool { return k.Released == nil && k.Set.Noun == o.Noun })
}

// Operations that are not in the list are denied during an impersonation before any state is read.
// So are commands during an impersonation without write access.
func TestNothingElseIsDoneInTheNameOfOthers(t *testing.T) {
	for _, o := range core.NewCatalog().Operations() {
		if o.Open && o.Kind != op.KindCommand {
			continue // the caller is not checked
		}
		for _, writes := range []bool{false, true} {
			if op.Impersonable(o) && (writes || o.Kind != op.KindCommand) {
				continue
			}
			caller := op.Caller{ID: "alice", Permissions: op.Permissions(), Impersonation: &op.Impersonation{ActorID: "sue", Writes: writes}}
			if d := op.Authorize(o, op.View{Caller: caller}, o.Example); d.Allowed || !d.DeniedByImpersonation {
				t.Errorf("%s (%s) is open under an impersonation that writes = %v", o.Name, o.Source(), writes)
			}
		}
	}
}
