package stream_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker"
)

func TestStreamResumes(t *testing.T) {
	s, ctx := testkit.New(t), t.Context()
	alice, bob := s.User("alice"), s.User("bob")
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	var own []urn.ID
	for i := range 600 { // more than one part
		o, err := objects.Create.Call(ctx, []op.Runner{alice, bob}[i%2], objects.CreateInput{Type: "note", Data: op.JSON("{}")})
		check(o, err)
		if i%2 == 0 {
			own = append(own, o.ID)
		}
	}
	filter := events.Filter{Type: "object.*", Since: 1, Until: state.Time(s.Clock.Now().UnixMicro())}
	s.Clock.Advance(10 * 24 * time.Hour)
	expect := func(cursor op.Cursor, want []urn.ID) (all []client.Message[events.Event]) {
		t.Helper()
		got := []urn.ID{}
		for m, err := range client.Follow(ctx, alice, events.Stream, events.StreamInput{Filter: filter, Cursor: cursor}) {
			check(m, err)
			if m.Gap != nil {
				m.Item.TargetID = urn.ID(fmt.Sprint(m.Gap.Reason, m.Gap.From))
			}
			all, got = append(all, m), append(got, m.Item.TargetID)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Fatal(diff)
		}
		return all
	}
	all := expect("", own)
	for _, i := range []int{0, 150, 299} {
		expect(all[i].Cursor, own[i+1:])
	}
	for _, err := range client.Follow(ctx, bob, events.Stream, events.StreamInput{Cursor: all[0].Cursor}) {
		if !fault.Is(err, fault.InvalidCursor) {
			t.Fatalf("the cursor of another principal: %v", err)
		}
	}

	prune := audit.PruneInput{To: all[100].Item.Sequence}
	check(nil, s.Look(func(v state.View) error {
		e, _ := audit.EntryAt(v, prune.To+1)
		prune.Head = e.Previous
		return nil
	}))
	check(nil, (&worker.Signer{Store: s.Gateway, Seed: func(string) ([32]byte, error) { return [32]byte{1}, nil }}).Sign(ctx))
	check(audit.SetRetention.Call(ctx, s.Admin(), audit.SetRetentionInput{PruneAfterDays: 1}))
	check(s.Admin().Run(ctx, &op.Call{Op: audit.Export.Name}))
	check(audit.Prune.Call(ctx, s.Admin(), prune))
	rest := append([]urn.ID{urn.ID(fmt.Sprint("pruned", prune.To+1))}, own[101:]...)
	expect(all[0].Cursor, rest)
	expect("", rest)
	expect(all[100].Cursor, rest[1:])
}
