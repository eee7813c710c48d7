package blackbox_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit/stage"
)

// Ending a binding from before feature level 2 does not affect the count of other bindings.
func TestGoverningAcrossLevels(t *testing.T) {
	s := stage.New(t)
	s.Principal("root", op.Administer)
	s.Change(func(tx *op.Tx) {
		if _, err := system.Initialize(tx, "01890a5d0c1e4000a000000000000000", 1); err != nil {
			t.Fatal(err)
		}
	})
	bound := func() rules.BindInput {
		t.Helper()
		limit := op.JSON(`{"rate_limit":{"max_count":5,"window_seconds":60}}`)
		r := stage.Must(s, "root", rules.Create.Call, rules.CreateInput{Name: "r", Type: "rate_limit", Effect: rules.Deny, Conditions: limit})
		in := rules.BindInput{ID: r.ID, TargetType: rules.TargetObjectType, TargetID: "note"}
		stage.Must(s, "root", rules.Bind.Call, in)
		return in
	}
	governing := func(want int) {
		t.Helper()
		s.Look(func(v state.View) {
			if got := rules.TermsFor(v, "rate_limit", &rules.Request{ObjectType: "note"}, ""); len(got) != want {
				t.Errorf("%d rules govern, want %d", len(got), want)
			}
		})
	}
	old := bound()
	governing(0)
	stage.Must(s, "root", system.RaiseLevel.Call, system.RaiseLevelInput{Level: 2})
	governing(1)
	bound()
	governing(2)

	unbind := rules.UnbindInput{ID: old.ID, TargetType: old.TargetType, TargetID: old.TargetID}
	stage.Must(s, "root", rules.Unbind.Call, unbind)
	governing(1)
}
