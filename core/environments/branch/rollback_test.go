package branch_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestRollbacks(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/rollbacks.txt", newWorld)
}

// createNotes creates 500 notes as a caller, which are shared into the team with the level write unless they are in the branch.
func createNotes(t *testing.T, s *story.Store, caller, padding string) []objects.Object {
	t.Helper()
	notes, share := make([]string, 500), `,"scope_id":"$team","level":"write"`
	if strings.HasSuffix(caller, "+b") {
		share = ""
	}
	var created []objects.Object
	for i := range notes {
		notes[i] = fmt.Sprintf(`{"type":"note","data":{"key":%d,"n":1,"text":%q}}`, i, padding)
	}
	for i := 0; i < len(notes); i += 100 {
		created = append(created, itemsOf[objects.Object](t, s.Play(caller+` object.create_many {"items":[`+strings.Join(notes[i:i+100], ",")+`]`+share+`}`))...)
	}
	return created
}

func TestOneCallUndoesTheLargestMerge(t *testing.T) {
	size.Long(t)
	padding := strings.Repeat("x", 4000)
	for _, c := range []struct {
		name, merger string
		// change is the call in the branch for each note, with its ID and the key of its neighbour. Without it, the notes are new.
		change string
		// before and after are the sums of the live notes.
		before, after string
	}{
		{"swapped values by an editor", "ada", `object.patch {"id":%q,"patch":{"key":%d,"n":2}}`, `~"data.n":500`, `~"data.n":1000`},
		{"deletions", "zoe", `object.delete {"id":%q,"reason":"%d"}`, "count=500", "count=0"},
		{"new objects", "ada", "", "count=0", "count=500"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBothStores(t, func(t *testing.T, s *story.Store) {
				s.Play("root unique.create " + `{"type":"note","name":"key","paths":["data.key"],"per":"cluster"}` + "\nindex")
				if c.change == "" {
					createNotes(t, s, "pat+b", padding)
				} else {
					for i, o := range createNotes(t, s, "zoe", padding) {
						s.Play("pat+b " + fmt.Sprintf(c.change, o.ID, i^1))
					}
				}
				merge := strings.Replace(mergeOf(reviewAll(t, s)), `zoe environment.merge {`, c.merger+`%m environment.merge {"scope_id":"$team",`, 1)
				count := `pat object.count {"type":"note","sum":"data.n"} -> `
				s.Play(merge + "\n" + count + c.after)
				s.Play(c.merger + ` audit.entries {"request_id":"m","limit":1} entry=items.0.id`)
				s.Play(c.merger + ` rollback.create {"entry_id":"$entry","cascade":true,"dry_run":true} -> success=true ranges.#=500`)
				s.Play(c.merger + `%u rollback.create {"request_id":"m","content_only":true} -> has_more= !~repeat` + "\n" + count + c.before)
				if open := len(reviewAll(t, s)); open != 500 {
					t.Errorf("the branch has %d changes again", open)
				}
				s.Play(c.merger + ` rollback.create {"request_id":"u"} -> has_more=` + "\n" + count + c.after)
				s.Play(`zoe environment.diff {"id":"$b"} -> items.#=0`)
			})
		})
	}
}

func TestAnEditorUndoesAMergeOfSeveralSteps(t *testing.T) {
	size.Long(t)
	inBothStores(t, func(t *testing.T, s *story.Store) {
		for _, o := range createNotes(t, s, "zoe", "") {
			s.Play(fmt.Sprintf(`pat+b object.patch {"id":%q,"patch":{"n":2}}`, o.ID))
		}
		s.Play(`zoe object.create {"type":"note","data":{"n":1},"scope_id":"$team","level":"write"} last=id
			pat+b object.patch {"id":"$last","patch":{"n":2}}`)
		items := reviewAll(t, s)
		for _, step := range [][]branch.Item{items[:300], items[300:]} {
			s.Play(strings.Replace(mergeOf(step), "zoe ", "ada%m ", 1))
		}
		s.Play(`ada rollback.create {"request_id":"m"} next=next_cursor -> has_more=true
			pat object.count {"type":"note","filter":"data.n = 2"} -> count=300
			ada rollback.create {"request_id":"m","cursor":"$next"} -> has_more=
			pat object.count {"type":"note","filter":"data.n = 2"} -> count=0`)
		if open := len(reviewAll(t, s)); open != len(items) {
			t.Errorf("the branch has %d changes again", open)
		}
	})
}

func TestAMergeCountsTheDataThatItsRollbackWrites(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		large := `{"text":"` + strings.Repeat("x", 250<<10) + `"}`
		proposeMany(t, s, 5, large, `{}`)
		proposeMany(t, s, 4, large, `{}`)
		s.Play(`zoe environment.diff {"id":"$b","limit":1} -> items.0.size=256011`)
		s.Play(mergeOf(reviewAll(t, s)) + " -> payload-too-large")
	})
}
