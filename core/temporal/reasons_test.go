package temporal_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/tests/testkit"
)

// The result of a partial rollback is stored with the reasons for denied entries, so nodes of
// different releases must store the same texts. Callers see their sentences, in every kind of reply.
func TestReasonsForDenials(t *testing.T) {
	p := setUp(t)
	note, other := p.newNote(`{"n":1}`), p.newNote(`{"n":1}`)
	key := testkit.Do(p.t, p.alice, apikey.Create.Call, apikey.CreateInput{PrincipalID: "alice", Name: "second"})
	root := p.one(func() { p.update(note.ID, `{"n":2}`) })
	caused := because{p.alice, root}
	revoked := p.one(func() { testkit.Do(p.t, op.Runner(caused), apikey.Revoke.Call, apikey.RevokeInput{ID: key.Key.ID}) })
	changed := p.one(func() {
		testkit.Do(p.t, op.Runner(caused), objects.Update.Call, objects.UpdateInput{ID: other.ID, Data: op.JSON(`{"n":2}`)})
	})
	p.update(other.ID, `{"n":3}`)
	in := temporal.CreateInput{EntryID: root, Cascade: true, Partial: true}
	stored := []temporal.Reason{
		{TraceID: revoked, Code: "rollback-failed", Detail: "what key.revoke does cannot be taken back: a revoked key stays dead; make a new one"},
		{TraceID: changed, Code: "rollback-conflict", Detail: "the object was changed since; roll the later change back first, or ask for mode overwrite"},
	}
	stored[0].Entity, stored[0].TargetID = op.EntityCredential, key.Key.ID
	stored[1].Entity, stored[1].TargetID = op.EntityObject, other.ID
	shown := slices.Clone(stored)
	shown[0].Detail = "key.revoke cannot be rolled back: a revoked key cannot be restored; create a new one"
	shown[1].Detail = "the object was changed later; roll back the later change first, or use the mode overwrite"

	_, err := temporal.Create.Call(t.Context(), p.alice, temporal.CreateInput{EntryID: revoked})
	if f, ok := fault.Of(err); !ok || f.Detail != shown[0].Detail {
		t.Errorf("error %v, want %s", err, shown[0].Detail)
	}

	check := func(what string, raw []byte, want []temporal.Reason) {
		t.Helper()
		var out temporal.Outcome
		if err := op.Unmarshal(raw, &out); err != nil {
			t.Fatal(err)
		}
		if d := cmp.Diff(want, out.Reasons); d != "" || len(out.RolledBack)+len(out.WouldRollback) != 1 {
			t.Errorf("%s: %+v (-want +got):\n%s", what, out, d)
		}
	}
	run := func(call op.Call) *op.Reply {
		t.Helper()
		reply, err := p.alice.Run(t.Context(), &call)
		if err != nil {
			t.Fatal(err)
		}
		return reply
	}
	input, _ := op.Marshal(in)
	in.DryRun = true
	preview, _ := op.Marshal(in)
	check("preview", run(op.Call{Op: temporal.Create.Name, Input: preview}).Output, shown)
	var batch struct {
		Results []op.JSON `json:"results"`
	}
	if err := op.Unmarshal(run(op.Call{Items: []op.Item{{Op: temporal.Create.Name, Input: preview}}}).Output, &batch); err != nil {
		t.Fatal(err)
	}
	check("batch", batch.Results[0], shown)

	call := op.Call{Op: temporal.Create.Name, Input: input, IdempotencyKey: "the-same-rollback"}
	check("first reply", run(call).Output, shown)
	check("repeated reply", run(call).Output, shown)
	logged, err := entry.Decode(p.Entries[len(p.Entries)-1])
	if err != nil {
		t.Fatal(err)
	}
	result, f := p.Judge(&logged.Commands[0])
	if f != nil || !result.Replayed {
		t.Fatalf("no stored result: %v", f)
	}
	check("stored result", result.Outputs[0], stored)
}
