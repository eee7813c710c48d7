package branch

import (
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// resolutions has the meanings of Item.Resolve for a draft that is merged.
var resolutions = map[string]objects.Resolution{
	ResolveDraft: objects.KeepDraft, ResolveOriginal: objects.KeepOriginal, ResolveBoth: objects.KeepBoth,
}

// hasFieldState reports whether the state of an item is the field_state of a draft, and not its state. found is the
// second result of findProposal.
func (p proposal) hasFieldState(tx *op.Tx, found bool, reviewed string) (bool, error) {
	if !found || p.original == nil || reviewed == "" || reviewed == p.state(false) {
		return false, nil
	}

	return p.object.HasFieldState(tx, p.original, reviewed)
}
