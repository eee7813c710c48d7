package op

import (
	"encoding/json"
	"reflect"

	"github.com/weir-store/weir/core/canon"
)

// Value is any JSON value supplied by the caller, in canonical form. JSON accepts only objects.
type Value []byte

// MarshalJSON implements json.Marshaler.
func (v Value) MarshalJSON() ([]byte, error) { return json.RawMessage(v).MarshalJSON() }

// UnmarshalJSON implements json.Unmarshaler.
func (v *Value) UnmarshalJSON(b []byte) error { return (*json.RawMessage)(v).UnmarshalJSON(b) }

// SealedValue is a Value in an output that is stored encrypted. A handler sets it with ShowSealed, and the caller
// receives the JSON value, or null if the keyring of the node has no matching key.
type SealedValue []byte

// ShowSealed returns the output for a Value that Sealer.SealShown encrypted.
func ShowSealed(s Sealed) SealedValue { return canon.AppendString(nil, string(s)) }

// MarshalJSON implements json.Marshaler.
func (v SealedValue) MarshalJSON() ([]byte, error) { return json.RawMessage(v).MarshalJSON() }

// UnmarshalJSON implements json.Unmarshaler.
func (v *SealedValue) UnmarshalJSON(b []byte) error { return (*json.RawMessage)(v).UnmarshalJSON(b) }

// unseal returns the decrypted value. Anything but a string is not encrypted.
func (v SealedValue) unseal(open func(Sealed) (string, bool)) SealedValue {
	if len(v) < 2 || v[0] != '"' {
		return v
	}
	if text, ok := open(Sealed(v[1 : len(v)-1])); ok { // ciphertext has no escaped characters
		return SealedValue(text)
	}
	return SealedValue("null")
}

var (
	valueType       = reflect.TypeFor[Value]()
	sealedValueType = reflect.TypeFor[SealedValue]()
)
