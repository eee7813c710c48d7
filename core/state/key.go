package state

import (
	"reflect"
	"strings"

	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// headKey is the key of the head row.
var headKey = key.New(key.Meta)

// Key returns a key in a space with the given parts: typed ids (16 bytes each), text, uint64 and
// Time. Ids that callers can choose must be passed as text.
func Key(space key.Space, parts ...any) key.Key { return appendParts(key.New(space), parts...) }

func appendParts(k key.Key, parts ...any) key.Key {
	for _, p := range parts {
		switch p := p.(type) {
		case urn.ID:
			b, ok := p.Bytes()
			if !ok { // cloned, so that parts do not escape to the heap
				panic("state: " + strings.Clone(string(p)) + " is not a typed id")
			}
			k = k.Fixed16(b)
		case string:
			k = k.String(p)
		case uint64:
			k = k.Uint64(p)
		case Time:
			k = k.Uint64(uint64(p))
		default:
			panic("state: " + reflect.TypeOf(p).String() + " cannot be part of a key")
		}
	}
	return k
}

// TailID returns the typed id at the end of a key.
func TailID(prefix string, k key.Key) urn.ID {
	return urn.FromBytes(prefix, [16]byte(k[len(k)-16:]))
}
