package registry

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/personal"
)

// The creator of a scope or a rule can add metadata to its entry. Tags stay, since released backups cannot lose the keys of their index.
var _ = personal.Declare(Ops, entries, personal.Rows[Entry]{
	Of: func(s *personal.Subject, e *Entry) bool {
		return e.EntryVersion > 1 && feature.ScopeErasure.Enabled(s.View) && s.Is(e.RegisteredBy) && s.Erased(e.TargetID)
	},
	Clear: func(e *Entry) { e.Metadata = nil },
	Late:  true,
})
