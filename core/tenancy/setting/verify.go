package setting

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Spaces returns the key spaces whose rows Verify checks, in order.
func Spaces() []key.Space { return []key.Space{rowSpace, countSpace} }

// Verify returns the ID of a setting or a scope and an invariant that its row violates, or an empty text.
func Verify(v state.View, row any) (id urn.ID, problem string) {
	switch r := row.(type) {
	case *Setting:
		in := SetInput{KeyInput: KeyInput{Key: r.Key}, Value: r.Value}
		switch {
		case (r.Status == Active) != (r.Value != nil), r.Value != nil && in.validate() != nil:
			return r.ID, "its key or its value is invalid, or does not match its status"
		case !counts.Has(v, counts.Key(r.ScopeID)):
			return r.ID, "its scope has no count of settings"
		}
	case *count:
		if r.Keys != settings.Open(v, state.After("", rowSpace, r.ScopeID)).Len() || r.Active != active.Open(v, state.After("", active.Space, r.ScopeID)).Len() {
			return r.ScopeID, "its count of settings differs from its rows"
		}
	}
	return "", ""
}
