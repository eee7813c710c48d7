package system

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

// MissingTarget returns the error for a request about a missing entity. It leaves the same audit
// entry and takes a revision like a request about a hidden entity, so that the caller cannot tell
// the two apart.
func MissingTarget(v *op.View, action string, target op.Target) error {
	if !feature.UniformNotFound.Enabled(v.Now) {
		return op.NotFound()
	}
	return op.DeniedAsNotFound(action, target, op.Decision{})
}
