package temporal_test

import (
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// The history contains the changes with the resulting states, in both orders and on several pages.
// It omits reads and denials, and names the rollback of undone changes.
func TestHistory(t *testing.T) {
	p := setUp(t)
	var o objects.Object
	entries := []urn.ID{p.one(func() { o = p.newNote(`{"n":1}`) })}
	in := temporal.HistoryInput{Entity: "object", ID: string(o.ID)}
	for n := range 4 {
		entries = append(entries, p.one(func() { p.update(o.ID, `{"n":`+strconv.Itoa(n+2)+`}`) }))
		testkit.Do(p.t, p.alice, temporal.Reconstruct.Call, temporal.ReconstructInput{Entity: "object", ID: string(o.ID)})
		_ = testkit.Fails(t, fault.NotFound, p.zoe, objects.Delete.Call, objects.DeleteInput{ID: o.ID})
	}
	entries = append(entries, p.one(func() { testkit.Do(p.t, p.alice, objects.Delete.Call, objects.DeleteInput{ID: o.ID}) }))
	back := p.undo(p.alice, entries[5]).RollbackTraceIDs[0]
	entries = append(entries, back)

	for _, order := range []string{"sequence", "-sequence"} {
		var all []temporal.Change
		in := in
		in.Order, in.Limit = order, 3
		for {
			page := testkit.Do(p.t, p.alice, temporal.History.Call, in)
			all = append(all, page.Items...)
			in.Cursor = string(page.NextCursor)
			if !page.HasMore {
				break
			}
		}
		if order[0] == '-' {
			slices.Reverse(all)
		}
		if len(all) != len(entries) {
			t.Fatalf("%s: %d changes, want %d", order, len(all), len(entries))
		}
		for i, c := range all {
			want := `{"n":` + strconv.Itoa(min(i+1, 5)) + `}`
			if i == 5 {
				want = ""
			}
			if c.TraceID != entries[i] || data(t, c.Reconstructed) != want || c.Deleted != (i == 5) || c.ActorID != "alice" {
				t.Errorf("%s, change %d is %+v", order, i, c)
			}
			if (c.ReversedBy == back) != (i == 5) {
				t.Errorf("%s, change %d is taken back by %q", order, i, c.ReversedBy)
			}
		}
	}
	// The history as of an earlier revision ends there and does not include later rollbacks.
	third := testkit.Do(p.t, p.alice, temporal.HistoryAt.Call, temporal.HistoryAtInput{Entity: "object", ID: string(o.ID), Times: []string{strconv.FormatUint(p.Engine.Published(), 10)}})
	if third.Items[0].TraceID != back {
		t.Errorf("it is what %s made it, want %s", third.Items[0].TraceID, back)
	}
	all := testkit.Do(p.t, p.alice, temporal.History.Call, in)
	then := testkit.Do(p.t, op.Runner(at{p.alice, strconv.FormatUint(all.Items[5].Revision, 10)}), temporal.History.Call, in)
	if len(then.Items) != 6 || then.Items[5].ReversedBy != "" {
		t.Errorf("%+v", then.Items)
	}
	for who, r := range map[string]op.Runner{"zoe": p.zoe, "bob": p.bob} {
		_, err := temporal.History.Call(t.Context(), r, in)
		testkit.ExpectCode(t, who, err, fault.NotFound)
	}
}
