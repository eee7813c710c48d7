package markers_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/tests/testkit"
	worker "github.com/weir-store/weir/worker/erasure"
	"github.com/weir-store/weir/worker/retention"
)

func TestOnlyListedTextsSurviveAnErasure(t *testing.T) {
	t.Parallel()
	store := testkit.New(t)
	s := newScript(t, store.Root, store.As)
	s.fake = (&fakes{s, store, testkit.Authenticator()}).step
	s.do("root", "cluster.configure", doc{"seal_content": true, "keyring_copied": true})
	s.play("account.txt")
	s.play("records.txt")
	s.play("partners.txt")
	s.expectAllPlanted()
	answers := findings{}
	s.searchAnswers(answers, "sam", "")
	s.expectAtLeast(answers, 100, "the answers")
	s.expectAtLeast(s.searchState(store), 150, "the rows")
	revision := store.Engine.Published()

	id := s.erase()
	for range 2 { // the files of purged objects are removed in between
		var eraser worker.Eraser
		for more := true; more; {
			var err error
			more, _, err = eraser.Round(t.Context(), store.Gateway)
			noError(t, err)
		}
		noError(t, retention.Sweep(t.Context(), store.Gateway))
	}
	if e := s.do("root", "erasure.get", doc{"id": id}); e["status"] != erasure.Erased {
		t.Fatalf("the erasure is %v", e)
	}

	found := s.searchState(store)
	s.searchRepeats(found)
	for _, caller := range []string{"root", "ann"} {
		for _, at := range []string{"", fmt.Sprint(revision / 2), fmt.Sprint(revision)} {
			s.searchAnswers(found, caller, at)
		}
	}
	s.expectOnlyRemaining(found)
	for _, m := range remainingMembers() {
		if found[m] == nil {
			t.Errorf("%s does not survive; remove it from erasure.RemainingTexts", m)
		}
	}
	s.expectIntegrity(revision)
	store.Verify()
}

// expectAllPlanted fails for a text member without a marker, unless it has a reason or its command requires a permission.
func (s *script) expectAllPlanted() {
	s.t.Helper()
	all, privileged, listed := allMembers(), s.privilegedCommands(), map[member]bool{}
	for _, line := range readLines(s.t, "unplanted.txt") {
		for _, m := range membersIn(line) {
			listed[m] = true
			if s.planted[m] || !slices.Contains(all, m) {
				s.t.Errorf("%s has a marker or does not exist; remove it from unplanted.txt", m)
			}
		}
	}
	for _, m := range all {
		if !s.planted[m] && !listed[m] && !privileged[m.command()] {
			s.t.Errorf("%s has no marker; add one to records.txt", m)
		}
	}
}

// privilegedCommands returns the commands that require a permission of the cluster, and that the person is refused.
func (s *script) privilegedCommands() map[string]bool {
	s.t.Helper()
	refused := map[string]bool{}
	for _, o := range catalog.Operations() {
		if o.Class != "admin" || o.Internal || o.Name == erasure.Create.Name { // users can erase themselves
			continue
		}
		input, err := op.Marshal(o.Example)
		noError(s.t, err)
		_, err = s.run("sam", op.Call{Op: o.Name, Operation: o, Input: input})
		refused[o.Name] = fault.Is(err, fault.PermissionDenied)
	}
	return refused
}

// searchState searches a full backup, and opens the sealed texts in its rows.
func (s *script) searchState(store *testkit.Solo) findings {
	s.t.Helper()
	var stream bytes.Buffer
	noError(s.t, backup.Write(s.t.Context(), &stream, store.Engine, &backup.Header{Revision: store.Engine.Published()}))
	source, err := backup.NewReader(&stream)
	noError(s.t, err)
	found := findings{}
	noError(s.t, store.Confirmed(s.t.Context(), func(v *op.View) error {
		s.searchBackup(found, source, func(value []byte) []byte {
			var row any
			if state.Unmarshal(value, &row) != nil { // the value of an index is a key
				return nil
			}
			return appendUnsealed(nil, v.Sealer, row)
		})
		return nil
	}))
	return found
}

// appendUnsealed appends the sealed texts in a decoded row, and in the JSON that it contains.
func appendUnsealed(texts []byte, sealer op.Sealer, value any) []byte {
	switch value := value.(type) {
	case string:
		plain, _ := sealer.Unseal(op.Sealed(value))
		return append(texts, plain...)
	case []byte:
		for text := range strings.SplitSeq(string(value), `"`) {
			texts = appendUnsealed(texts, sealer, text)
		}
	case []any:
		for _, item := range value {
			texts = appendUnsealed(texts, sealer, item)
		}
	case map[any]any:
		for _, item := range value {
			texts = appendUnsealed(texts, sealer, item)
		}
	}
	return texts
}

// expectIntegrity runs the compliance checks on the current state, and on one from before the erasure.
func (s *script) expectIntegrity(revision uint64) {
	s.t.Helper()
	for _, at := range []string{"", fmt.Sprint(revision)} {
		report := testkit.Call(s.t, s.connect(s.text("root")), op.Call{Op: "compliance.report", At: at}, doc{})
		for _, c := range report["checks"].([]any) {
			if check := c.(doc); check["outcome"] == "failed" {
				s.t.Errorf("at %q: %v: %v", at, check["check"], check["violations"])
			}
		}
	}
}
