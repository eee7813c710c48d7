package catalog_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// watchTrail returns for each further answer whether the trail had an entry of its operation before it arrived.
func (w *twin) watchTrail() *[]bool {
	var recorded []bool
	var seen uint64
	w.answered = func(operation string) {
		found := false
		err := w.Look(func(v state.View) error {
			for ; seen < audit.Size(v); seen++ {
				e, _ := audit.EntryAt(v, seen+1)
				found = found || (e.Outcome == chain.OK && (e.Operation == operation || operation == "mcp"))
			}
			return nil
		})
		if err != nil {
			w.t.Fatal(err)
		}

		recorded = append(recorded, found)
	}

	return &recorded
}

// Two stores differ only in content. An answer that differs between them depends on it, so both must have recorded it.
func TestStrictPoliciesRecordEachAnswerThatDependsOnContent(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct{ reader, policy string }{
		"type":  {"owner", `"type":"customer"`},
		"scope": {"editor", `"scope_id":"$org"`},
		"agent": {"agent", `"type":"customer"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			both := twins(t, c.reader)
			var recorded [2]*[]bool
			for i, w := range both {
				w.must(parse(`root read.set_policy {"mode":"strict",` + c.policy + `}`))
				if name == "scope" { // a get needs a policy of the scope that gives access
					w.must(parse(`root read.set_policy {"mode":"strict","scope_id":"$scp"}`))
					w.must(parse(`root read.set_policy {"mode":"strict","scope_id":"$env_scope"}`))
				}

				recorded[i] = w.watchTrail()
				w.query()
				w.try("tests of content")
				w.command()
				if c.reader == "agent" {
					w.mcp()
				}
			}

			wantRecorded(t, both, recorded)
		})
	}
}

func wantRecorded(t *testing.T, both [2]*twin, recorded [2]*[]bool) {
	t.Helper()

	if len(both[0].answers) != len(both[1].answers) {
		t.Fatalf("the stores gave %d and %d answers, want as many", len(both[0].answers), len(both[1].answers))
	}

	stable := func(a answer) string {
		return varying.ReplaceAllString(storedBytes.ReplaceAllString(a.text, "#"), "0")
	}

	differing := 0
	for i, a := range both[0].answers {
		b := both[1].answers[i]
		if a.text == b.text || (a.op != "object.count" && stable(a) == stable(b)) {
			continue
		}

		if strings.HasPrefix(a.op, "audit.prove_") { // the trail itself differs
			continue
		}

		differing++
		if !(*recorded[0])[i] || !(*recorded[1])[i] {
			t.Errorf("%s %s depends on content, but has no entry:\n\t%.300s\n\t%.300s", a.op, a.input, a.text, b.text)
		}
	}

	if differing < 50 {
		t.Errorf("%d answers depend on content, want at least 50", differing)
	}
}

func TestEntriesOfStrictReads(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/strict_reads.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}
