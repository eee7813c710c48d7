package secrets

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets/values"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// MaxValue is the maximum size of a value in bytes.
const MaxValue = 64 << 10

type (
	// Sealed is a new value in a prepared member of a command.
	Sealed = values.Sealed
	// Stored is the sealed value of a version in the result of a command.
	Stored = values.Stored
)

// Needs lists the services for sealing and opening values.
var Needs = values.Needs

// CheckValue returns a fault if the member value has the wrong size.
func CheckValue(value string) *fault.Fault {
	switch {
	case value == "":
		return fault.Invalid("/value", "must not be empty")
	case len(value) > MaxValue:
		const detail = "must not be larger than 64 KiB"
		return fault.New(fault.PayloadTooLarge, "value %s", detail).At(fault.Item{Pointer: "/value", Code: string(fault.PayloadTooLarge), Detail: detail})
	}
	return nil
}

func (s *Row) values() values.Set {
	return values.NewSet(s.ID, s.SealID, keys.Owner{PrincipalID: s.OwnerID, OrgID: s.OrgID})
}

var _ = values.HoldKeys(Ops, func(v state.View, id urn.ID) string {
	if s, ok := Find(v, id); ok {
		return s.SealID
	}
	return ""
})

// Seal encrypts a new value for a secret in Prepare. If the secret does not exist, it returns nil and
// leaves the refusal to the handler.
func Seal(env op.Env, id urn.ID, value string) (*Sealed, error) {
	var s *Row
	if err := env.Look(func(v *op.View) { s, _ = Find(v, id) }); err != nil || s == nil {
		return nil, err
	}
	return s.values().Seal(env, value)
}

// Stored returns the sealed value of a version, or false if it is destroyed.
func (s *Row) Stored(v state.View, number uint64) (Stored, bool) { return s.values().Get(v, number) }
