package op

import (
	"bytes"
	"encoding/json"
	"reflect"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
)

// Patch is an optional member of an update: absent leaves the value unchanged, null clears it, and
// anything else replaces it. Its json tag needs omitzero.
type Patch[T any] struct {
	// Given reports whether the member is present.
	Given bool
	// Value is nil for null.
	Value *T
}

// Field indexes of Patch, for the decoder.
const (
	patchGiven = 0
	patchValue = 1
)

var patchType = reflect.TypeFor[interface{ patches() }]()

func (*Patch[T]) patches() {}

// Put returns a Patch that sets a value.
func Put[T any](value T) Patch[T] { return Patch[T]{true, &value} }

// Clear returns a Patch that clears the value.
func Clear[T any]() Patch[T] { return Patch[T]{Given: true} }

// Or returns the value after the patch is applied to now. A cleared value is zero.
func (p Patch[T]) Or(now T) T {
	switch {
	case !p.Given:
		return now
	case p.Value == nil:
		var none T
		return none
	}
	return *p.Value
}

// IsZero reports whether the member is absent.
func (p Patch[T]) IsZero() bool { return !p.Given }

// MarshalJSON implements json.Marshaler. The enclosing struct omits an absent member.
func (p Patch[T]) MarshalJSON() ([]byte, error) { return Marshal(p.Value) }

// UnmarshalJSON implements json.Unmarshaler.
func (p *Patch[T]) UnmarshalJSON(raw []byte) error {
	p.Given, p.Value = true, nil
	if bytes.Equal(raw, []byte("null")) {
		return nil
	}
	return json.Unmarshal(raw, &p.Value)
}

// MaxMetadata is the maximum size of an entity's metadata, in bytes of canonical JSON.
const MaxMetadata = 16 << 10

// Merge applies a patch to metadata: members set to null are removed, all others replaced. Nested
// objects are not merged. It returns payload-too-large if the result exceeds MaxMetadata.
func Merge(old, patch JSON) (JSON, *fault.Fault) {
	if len(patch) == 0 {
		return old, nil
	}
	var stored canon.Value
	if len(old) > 0 {
		v, f := canon.ParseObjects(old)
		if f != nil {
			return nil, f
		}
		stored = v
	}
	p, f := canon.ParseObjects(patch)
	if f != nil {
		return nil, f
	}
	kept := canon.MergeShallow(stored, p)
	if len(kept.Members) == 0 && len(old) == 0 {
		return old, nil
	}
	raw := kept.Append(nil)
	if len(raw) > MaxMetadata {
		return nil, fault.New(fault.PayloadTooLarge, "metadata are limited to %d bytes; remove fields by setting them to null", MaxMetadata)
	}
	return raw, nil
}
