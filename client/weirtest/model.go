package weirtest

import (
	"testing"

	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/model"
)

// StartWithModel is Start for a store with the model in a file, as weir model apply sets it up. Root owns its scopes.
func StartWithModel(tb testing.TB, file string) *Store {
	tb.Helper()
	m, err := model.Load(tb.Context(), model.Source{Name: file})
	if err != nil {
		tb.Fatalf("weirtest: %v", err)
	}

	s := Start(tb)
	if _, err := m.Apply(tb.Context(), model.Run{Runner: s.Root}); err != nil {
		tb.Fatalf("weirtest: %v", err)
	}

	return s
}

// Scope returns the ID of the scope that has a model_key, such as crm/staff.
func (s *Store) Scope(key string) urn.ID {
	s.tb.Helper()
	page, err := tenancy.List.Call(s.tb.Context(), s.Root, tenancy.ListInput{Filter: tenancy.Filter{ModelKey: key}})
	if err != nil || len(page.Items) != 1 {
		s.tb.Fatalf("weirtest: found %d scopes with the key %s, and the error %v", len(page.Items), key, err)
	}

	return page.Items[0].ID
}
