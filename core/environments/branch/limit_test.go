package branch_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func inBothStores(t *testing.T, test func(t *testing.T, s *story.Store)) {
	t.Helper()
	t.Parallel()
	t.Run("plain", func(t *testing.T) { test(t, newWorld(t, testkit.New(t))) })
	t.Run("sealed", func(t *testing.T) { test(t, newWorld(t, testkit.NewSealed(t))) })
}

// proposeMany creates notes of zoe with some data, and a draft of each with other data.
func proposeMany(t *testing.T, s *story.Store, n int, data, draft string) {
	t.Helper()
	notes := strings.Repeat(`,{"type":"note","data":`+data+`}`, n)[1:]
	items := slicesx.Map(itemsOf[objects.Object](t, s.Play(`zoe object.create_many {"items":[`+notes+`]}`)), func(o objects.Object) string {
		return fmt.Sprintf(`{"id":%q,"type":"note","data":%s}`, o.ID, draft)
	})
	s.Play(`zoe+b object.import {"items":[` + strings.Join(items, ",") + `]} -> !~failed`)
}

// reviewAll returns the items for all pages of the diff.
func reviewAll(t *testing.T, s *story.Store) (items []branch.Item) {
	t.Helper()
	for paging := ""; ; paging = `,"cursor":"$next"` {
		for _, c := range itemsOf[branch.Change](t, s.Play(`zoe environment.diff {"id":"$b","limit":200`+paging+`} next=next_cursor more=has_more`)) {
			items = append(items, branch.Item{ID: c.ID, State: c.State})
		}
		if s.Names["more"] != "true" {
			return items
		}
	}
}

func mergeOf(items []branch.Item) string {
	list, _ := json.Marshal(items) // texts cannot fail
	return `zoe environment.merge {"id":"$b","items":` + string(list) + `}`
}

func TestABranchHasAThousandDraftsAndMergesFiveHundred(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		proposeMany(t, s, 500, `{"n":1}`, `{"n":2}`)
		proposeMany(t, s, 500, `{"n":1}`, `{"n":2}`)
		s.Play(`zoe+b object.patch {"id":"$one","patch":{"n":2}} -> limit-exceeded ~1,000
			zoe+b object.count {"type":"note","sum":"data.n"} -> ~"data.n":2000`)
		items := reviewAll(t, s)
		if len(items) != 1000 {
			t.Fatalf("the diff has %d items", len(items))
		}
		s.Play(mergeOf(items[:501]) + " -> validation-failed")
		s.Play(mergeOf(items[:500]) + `
			zoe object.count {"type":"note","sum":"data.n"} -> ~"data.n":1500
			zoe+b object.patch {"id":"$one","patch":{"n":2}}`)
	})
}

func TestAMergeHasTwoMiB(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		large := `{"text":"` + strings.Repeat("x", 250<<10) + `"}`
		proposeMany(t, s, 5, `{}`, large)
		proposeMany(t, s, 4, `{}`, large)
		items := reviewAll(t, s)
		s.Play(mergeOf(items) + " -> payload-too-large")
		s.Play(mergeOf(items[:8]))
	})
}

func TestTheNotesOfADraftCountAsStoredBytes(t *testing.T) {
	inBothStores(t, func(t *testing.T, s *story.Store) {
		s.Play(`una@org object.create {"type":"note","data":{"n":1}} note=id
			una@org environment.create {"name":"c","branch":true} c=id
			root quota.set {"id":"$org","stored_bytes":2500}`)

		write := `una+c object.modify {"id":"$note","add":{"data.n":1}}`
		s.Play(`una+c object.modify {"id":"$note","if":"data.s != '` + strings.Repeat("x", 900) + `' OR data.n = 1",` +
			`"add":{"data.n":1}}`)
		s.Play(write)
		s.Play(write + " -> quota-exceeded")
	})
}
