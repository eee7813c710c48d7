package gateway_test

import (
	"context"
	"testing"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

// Many denied commands of one principal share audit entries, and allowed ones still work.
func TestDenialsDoNotFillTheLog(t *testing.T) {
	ctx := context.Background()
	s := testkit.New(t)
	alice, bob := s.User("alice"), s.User("bob")
	o, err := objects.Create.Call(ctx, alice, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	if err != nil {
		t.Fatal(err)
	}
	attack := func() {
		_, err := objects.Update.Call(ctx, bob, objects.UpdateInput{ID: o.ID, Data: op.JSON(`{}`)})
		if !fault.Is(err, fault.NotFound) {
			t.Fatalf("a write without permission: %v", err)
		}
	}
	before := s.Length()
	for range 100 {
		attack()
	}
	if took := s.Length() - before; took > 10 {
		t.Errorf("100 denials within a second took %d log entries", took)
	}
	own, err := objects.Create.Call(ctx, bob, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	if err != nil {
		t.Fatalf("an allowed command failed: %v", err)
	}
	if _, err := objects.Update.Call(ctx, bob, objects.UpdateInput{ID: own.ID, Data: op.JSON(`{"a":1}`)}); err != nil {
		t.Fatalf("an allowed command failed: %v", err)
	}
	s.Clock.Advance(time.Second)
	before = s.Length()
	attack()
	if s.Length() == before {
		t.Error("a denial in the next second has no log entry")
	}
	s.Clock.Advance(-time.Hour)
	before = s.Length()
	attack()
	if s.Length() == before {
		t.Error("a denial after the clock was set back has no log entry")
	}
	before = s.Length()
	s.Close()
	if s.Length() != before+1 {
		t.Errorf("the other denials took %d log entries", s.Length()-before)
	}
}
