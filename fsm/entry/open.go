package entry

import (
	"encoding/binary"
	"errors"

	"github.com/weir-store/weir/core/state"
)

// firstOpen is the first of the member numbers that older versions skip. Newer versions may
// use them for data that does not affect the state.
const firstOpen = 128

var errMembers = errors.New("entry: not a map of numbered members in ascending order")

// decode parses a value with read, which supports only the encoding of this version. If that fails,
// it uses the general decoder. If that fails because of unknown members, it removes those that a
// newer version may have added, and tries again.
func decode[T any](b []byte, read func(*T, *state.MemberReader), known func([]byte) ([]byte, error)) (*T, error) {
	v := new(T)
	r := state.NewMemberReader(b)
	read(v, &r)
	if r.Done() {
		return v, nil
	}
	*v = *new(T)
	err := state.Unmarshal(b, v)
	if !state.IsUnknownField(err) {
		return v, err
	}
	if b, err = known(b); err != nil {
		return nil, err
	}
	v = new(T)
	return v, state.Unmarshal(b, v)
}

// knownEntry returns an encoded entry without the members from firstOpen on, also in its
// commands.
func knownEntry(b []byte) ([]byte, error) {
	b, err := known(b)
	if err != nil {
		return nil, err
	}
	var e struct {
		Format   uint64          `cbor:"1,keyasint"`
		Commands []state.Encoded `cbor:"2,keyasint"`
	}
	if err := state.Unmarshal(b, &e); err != nil {
		return nil, err
	}
	for i, c := range e.Commands {
		if e.Commands[i], err = known(c); err != nil {
			return nil, err
		}
	}
	return state.Marshal(&e)
}

// known returns an encoded map without the members from firstOpen on.
func known(b []byte) ([]byte, error) {
	n, rest, ok := mapHeader(b)
	if !ok {
		return nil, errMembers
	}
	var kept []byte
	var count byte
	var last uint64
	for i := range n {
		var number uint64
		var value state.Encoded
		after, err := state.UnmarshalFirst(rest, &number)
		if err != nil || (i > 0 && number <= last) {
			return nil, errMembers
		}
		last = number
		end, err := state.UnmarshalFirst(after, &value)
		if err != nil {
			return nil, errMembers
		}
		if number < firstOpen {
			kept = append(kept, rest[:len(rest)-len(end)]...)
			count++
		}
		rest = end
	}
	if len(rest) > 0 {
		return nil, errMembers
	}
	return append([]byte{0xB8, count}, kept...), nil
}

// mapHeader reads the number of members of an encoded map.
func mapHeader(b []byte) (n uint64, rest []byte, ok bool) {
	switch {
	case len(b) >= 1 && b[0] >= 0xA0 && b[0] < 0xB8:
		return uint64(b[0] - 0xA0), b[1:], true
	case len(b) >= 2 && b[0] == 0xB8:
		return uint64(b[1]), b[2:], true
	case len(b) >= 3 && b[0] == 0xB9:
		return uint64(binary.BigEndian.Uint16(b[1:])), b[3:], true
	}
	return 0, nil, false
}
