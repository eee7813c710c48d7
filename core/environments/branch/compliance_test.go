package branch_test

import (
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// A list skips the objects that its reader cannot see. The check of one such object must not read all others after it.
func TestTheCheckOfHiddenObjectsGrowsWithTheirNumber(t *testing.T) {
	t.Parallel()

	const denyNotes = `root rule.create {"name":"r","rule_type":"access","effect":"deny",` +
		`"conditions":{"action":"read"},"targets":[{"target_type":"object_type","target_id":"note"}]}`

	reads := func(t *testing.T, notes int, areDenied bool) int64 {
		t.Helper()
		engine := &testkit.Reads{Engine: memdb.New()}
		solo := testkit.Over(t, engine)
		s := newWorld(t, solo)

		proposeMany(t, s, notes, `{"n":1}`, `{"n":2}`)
		s.Play(mergeOf(reviewAll(t, s)))
		if areDenied {
			s.Play(denyNotes)
		}

		before := engine.N.Load()
		if r := testkit.Checks(t, solo.Admin(), "decision_agreement")[0]; r.Outcome != compliance.Passed {
			t.Fatalf("with %d notes: %+v", notes, r)
		}

		return engine.N.Load() - before
	}

	for name, areDenied := range map[string]bool{"merged drafts": false, "denied originals too": true} {
		t.Run(name, func(t *testing.T) {
			if few, many := reads(t, 20, areDenied), reads(t, 200, areDenied); many > 12*few {
				t.Errorf("20 notes need %d reads, and 200 need %d", few, many)
			}
		})
	}
}
