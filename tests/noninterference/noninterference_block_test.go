package noninterference_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/size"
)

// unrestrictedLists would show what Dan offers.
const unrestrictedLists = `
	offer.list {}
	object.list {}
	object.list {"filter":"version > 0"}
	scope.list {}
	environment.list {}
	secret.list {}`

// declinedFirst returns a stranger that makes all moves, each with an account whose first offer Sam has declined. changed
// receives the moves that have changed Sam's lists, and after runs at the end.
func declinedFirst(block bool, changed func(m move, before, after string), after func(w *world)) stranger {
	return func(w *world, step string) {
		if step != "" {
			return
		}
		lists := func() (all string) {
			for _, l := range parse(unrestrictedLists) {
				out, err := w.sam.try(l.op, l.input)
				all += fmt.Sprintln(l.op, encode(out), err)
			}
			return all
		}
		for _, m := range moves {
			dan := w.stranger(w.sam.vars["me"])
			dan.vars["to_type"] = "usr"
			dan.play(inScope)
			if _, err := w.sam.try("offer.decline", fmt.Sprintf(`{"id":%q,"block":%t}`, dan.vars["mem"], block)); err != nil {
				w.errorf("decline: %v", err)
			}
			before := lists()
			dan.play(m.script)
			if now := lists(); now != before {
				changed(m, before, now)
			}
		}
		after(w)
	}
}

// checkLists runs each list of the catalog that needs no input, and fails if an item names Dan. Listings are public.
func (a *actor) checkLists(except ...string) {
	for _, o := range a.w.Catalog.Operations() {
		if !o.Paged || o.Name == "listing.list" || slices.Contains(except, o.Name) {
			continue
		}
		for _, item := range a.items(o.Name, `{}`) {
			text := encode(item)
			if slices.ContainsFunc(idPattern.FindAllString(text, -1), func(id string) bool { return a.w.strangers[id] }) {
				a.w.errorf("%s has %s", o.Name, text)
			}
		}
	}
}

// A blocked giver gets the answers of one whose offers are ignored, and none of its offers reaches Sam. Ignored offers do not reach
// the lists of Sam's agent.
func TestNonInterferenceOfBlocks(t *testing.T) {
	size.Long(t)
	t.Parallel()
	s, reached := setting{level: system.Level}, 0
	ignored := live(t, s, declinedFirst(false, func(move, string, string) { reached++ }, func(w *world) {
		agent, _ := w.sam.try("agent.create", `{"name":"reader"}`)
		w.actor(text(agent, "token")).checkLists("offer.list")
	}))
	blocked := live(t, s, declinedFirst(true, func(m move, before, after string) {
		t.Errorf("%q changes the lists from\n%s\nto\n%s", m.name, before, after)
	}, func(w *world) { w.sam.checkLists() }))
	report(t, differences(ignored.danGot, blocked.danGot))
	if reached == 0 {
		t.Error("without a block, no move changes the lists")
	}
}
