package objects_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestReservedNames(t *testing.T) {
	for _, row := range []struct {
		typ, kind string
		id        urn.ID
		code      fault.Code
	}{
		{typ: "secret", code: fault.ValidationFailed},
		{typ: "weir.file", code: fault.ValidationFailed},
		{typ: "weird"},
		{typ: "secrets"},
		{kind: "connector", code: fault.ValidationFailed},
		{kind: "plugin", code: fault.ValidationFailed},
		{kind: "service", id: "out_x", code: fault.InvalidIDType},
		{kind: "service", id: "outlet"},
	} {
		for _, level := range []uint64{5, 6} {
			s := testkit.At(t, level)
			var err error
			if row.typ != "" {
				_, err = objects.Create.Call(t.Context(), s.Admin(), objects.CreateInput{Type: row.typ, Data: op.JSON(`{}`)})
			} else {
				_, err = identity.Create.Call(t.Context(), s.Admin(), identity.CreateInput{ID: row.id, Kind: row.kind})
			}
			if refused := row.code != "" && level == 6; refused && !fault.Is(err, row.code) || !refused && err != nil {
				t.Errorf("%+v at feature level %d: %v", row, level, err)
			}
		}
	}
}

// The feature level cannot be raised while objects of a reserved type exist.
func TestFindReserved(t *testing.T) {
	s := testkit.At(t, 5)
	found := func() (found bool) {
		if err := s.Look(func(v state.View) error {
			_, found = objects.FindReserved(v)
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		return found
	}
	o, err := objects.Create.Call(t.Context(), s.Admin(), objects.CreateInput{Type: "weir.file", Data: op.JSON(`{}`)})
	if err != nil || !found() {
		t.Fatalf("found %v, %v", found(), err)
	}
	if _, err := objects.Delete.Call(t.Context(), s.Admin(), objects.DeleteInput{ID: o.ID}); err != nil || found() {
		t.Errorf("after deletion: found %v, %v", found(), err)
	}
}
