package rules

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// setMessage sets the field message of a new version of a rule of a type.
func (b *body) setMessage(kind, message string) *fault.Fault {
	if message != "" && !controlsAccess(kind) {
		return fault.Invalid("/message", "applies only to rules that control access")
	}

	b.Message = message

	return nil
}

// Denier returns the rule that a fault names as the cause of a denial; empty if it names none.
func Denier(f *fault.Fault) urn.ID {
	for _, m := range f.Members {
		if id, isText := m.Value.(string); isText && m.Name == "denied_by" {
			return urn.ID(id)
		}
	}

	return ""
}

// WithMessage returns a copy of a denial with the message of its rule as the detail, or f if there is none. The node
// that replies adds it, so the result of a command does not depend on it.
func WithMessage(v state.View, f *fault.Fault) *fault.Fault {
	message := state.OrZero(find(v, Denier(f))).Body.Message
	if message == "" {
		return f
	}

	shown := *f
	shown.Detail = message
	shown.Members = slices.Clone(f.Members)

	return shown.With("message", message)
}
