package registry_test

import (
	"cmp"
	"slices"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

// Every permission has a registry entry that everyone can read and no one can change.
func TestPermissionsHaveEntries(t *testing.T) {
	level := uint64(4)
	s := testkit.At(t, level)
	ann := s.User("ann")
	get := func(name string) (registry.Entry, error) {
		return registry.GetByURN.Call(t.Context(), ann, registry.URNInput{URN: name})
	}
	for _, p := range op.PermissionInfos() {
		if e, err := get(p.URN); !fault.Is(err, fault.NotFound) {
			t.Errorf("before its level %s is %+v, %v", p.URN, e, err)
		}
	}
	var one registry.Entry
	for _, p := range slices.SortedFunc(slices.Values(op.PermissionInfos()), func(a, b op.PermissionInfo) int { return cmp.Compare(a.Since, b.Since) }) {
		for ; level < max(p.Since, 5); level++ {
			if e, err := get(p.URN); !fault.Is(err, fault.NotFound) {
				t.Errorf("at level %d %s is %+v, %v", level, p.URN, e, err)
			}
			if _, err := system.RaiseLevel.Call(t.Context(), s.Admin(), system.RaiseLevelInput{Level: level + 1}); err != nil {
				t.Fatal(err)
			}
		}
		e, err := get(p.URN)
		var about struct{ Description string }
		if err != nil || op.Unmarshal(e.Metadata, &about) != nil || about.Description != cmp.Or(p.Registered, p.Description) || e.Name != string(p.Name) || e.Namespace != p.Layer {
			t.Errorf("%s is %+v, %v", p.URN, e, err)
		}
		one = e
	}
	_, register := registry.RegisterEntry.Call(t.Context(), s.Admin(), registry.RegisterInput{Kind: one.Kind, Namespace: "app", Name: "fly"})
	_, update := registry.Update.Call(t.Context(), s.Admin(), registry.UpdateInput{ID: one.ID, Metadata: op.JSON(`{"description":"nothing"}`)})
	_, archive := registry.Archive.Call(t.Context(), s.Admin(), registry.EntryInput{ID: one.ID})
	for what, err := range map[string]error{"registered": register, "changed": update, "archived": archive} {
		if !fault.Is(err, fault.PermissionDenied) {
			t.Errorf("a permission was %s: %v", what, err)
		}
	}
	s.Verify()
}
