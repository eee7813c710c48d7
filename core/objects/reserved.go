package objects

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// reservedPrefix begins the names of Weir's own types. The type secret is reserved too.
const reservedPrefix = "weir."

// unreserved returns a fault if the type is reserved; pointer names the input field.
func unreserved(tx *op.Tx, name, pointer string) *fault.Fault {
	if name != "secret" && !strings.HasPrefix(name, reservedPrefix) {
		return nil
	}

	if !feature.ReservedNames.Enabled(tx) {
		return nil
	}

	return fault.New(fault.ValidationFailed, "the type %s is reserved; choose another name", name).
		At(fault.Item{Pointer: pointer, Code: "reserved", Detail: "secret and names that begin with weir. are reserved"})
}

// FindReserved returns an object, not tombstoned, whose type begins with the reserved
// prefix. It was created below feature.ReservedNames.
func FindReserved(v state.View) (*Header, bool) {
	if !state.Any(types.Under(v), func(t *Type) bool { return strings.HasPrefix(t.Name, reservedPrefix) }) {
		return nil, false
	}
	reserved := func(h *Header) bool { return h.Lifecycle == Active && strings.HasPrefix(h.Type, reservedPrefix) }
	return state.First(state.Where(headers.Under(v), reserved))
}
