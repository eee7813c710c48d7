package state

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"
)

// Values are encoded as deterministic CBOR (RFC 8949, section 4.2.1), so that equal values have
// equal bytes on every node. Rows number their fields (`cbor:"1,keyasint,omitempty"`); a number is
// never reused.
var (
	encoder = must(func() cbor.EncOptions {
		o := cbor.CoreDetEncOptions()
		o.Time = cbor.TimeUnixMicro
		o.TextMarshaler = cbor.TextMarshalerNone
		return o
	}().EncMode())
	decoder = must(cbor.DecOptions{
		DupMapKey:         cbor.DupMapKeyEnforcedAPF,
		IndefLength:       cbor.IndefLengthForbidden,
		ExtraReturnErrors: cbor.ExtraDecErrorUnknownField,
		MaxNestedLevels:   16,
		TextUnmarshaler:   cbor.TextUnmarshalerNone,
	}.DecMode())
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// Marshal returns the deterministic encoding of v. It fails only for types that rows and entries
// must not contain.
func Marshal(v any) ([]byte, error) {
	b, err := encoder.Marshal(v)
	if err != nil {
		return nil, fmt.Errorf("state: encode %T: %w", v, err)
	}
	return b, nil
}

// MustMarshal is Marshal for a value that always has an encoding. It panics with *EngineError otherwise.
func MustMarshal(v any) []byte {
	b, err := Marshal(v)
	if err != nil {
		panic(&EngineError{err})
	}
	return b
}

// Unmarshal decodes the output of Marshal. Unknown fields, duplicate keys and trailing bytes are
// errors, because they indicate data that is damaged or written by a newer version.
func Unmarshal(b []byte, v any) error {
	if err := decoder.Unmarshal(b, v); err != nil {
		return fmt.Errorf("state: decode %T: %w", v, err)
	}
	return nil
}
