package noninterference_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// After each step of Sam's day, a stranger gets the same operations for Sam's records as for IDs that were never issued.
func TestNonInterferenceOfActions(t *testing.T) {
	t.Parallel()
	var a *actor
	asked := map[string]bool{}
	live(t, setting{level: system.Level}, func(w *world, _ string) {
		if a == nil {
			a = w.stranger(w.sam.vars["me"])
		}
		var ids []string
		for _, id := range w.sam.vars {
			if urn.IsValid(urn.ID(id)) && !asked[id] && !strings.HasPrefix(id, "lst_") { // listings are public
				asked[id] = true
				ids = append(ids, id, id[:len(id)-32]+"01890a5d0c1e7000a0000000000000ff")
			}
		}
		if len(ids) == 0 {
			return
		}
		out, err := a.try("access.actions", encode(map[string]any{"ids": ids}))
		if err != nil {
			t.Errorf("%v: %v", ids, err)
			return
		}
		items := out.(map[string]any)["items"].([]any)
		operations := func(i int) string { return fmt.Sprint(items[i].(map[string]any)["operations"]) }
		for i := 0; i < len(ids); i += 2 {
			if operations(i) != operations(i+1) {
				t.Errorf("%s has %s, and a missing record %s", ids[i], operations(i), operations(i+1))
			}
		}
	})
	if len(asked) < 10 {
		t.Errorf("only %d records were checked", len(asked))
	}
}
