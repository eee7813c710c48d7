package objects

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// reservedPrefix begins the names of Weir's own types. The type secret is reserved too.
const reservedPrefix = "weir."

// unreserved returns a fault if the type is reserved; pointer names the input field.
func unreserved(tx *op.Tx, name, pointer string) *fault.Fault {
	if name != "secret" && !strings.HasPrefix(name, reservedPrefix) || system.LevelOf(tx) < system.SinceReserved {
		return nil
	}
	return fault.New(fault.ValidationFailed, "the type %s is reserved; choose another name", name).
		At(fault.Item{Pointer: pointer, Code: "reserved", Detail: "secret and names that begin with weir. are reserved"})
}

// FindReserved returns an object, not tombstoned, whose type begins with the reserved
// prefix. It was created below system.SinceReserved.
func FindReserved(v state.View) (found *Header, ok bool) {
	used := false
	types.Open(v, state.Range{Prefix: state.Key(key.ObjectType)}).Each(func(t *Type) bool {
		used = strings.HasPrefix(t.Name, reservedPrefix)
		return !used
	})
	if !used {
		return nil, false
	}
	headers.Open(v, state.Range{Prefix: state.Key(key.Object)}).Each(func(h *Header) bool {
		if ok = h.Lifecycle == Active && strings.HasPrefix(h.Type, reservedPrefix); ok {
			found = h
		}
		return !ok
	})
	return found, ok
}
