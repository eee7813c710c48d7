package badgerdb

import (
	"encoding/binary"
	"encoding/hex"
	"slices"
)

// appendUnpacked appends the value of a packed form to buf. It reports whether the form is valid.
func appendUnpacked(buf, key, packed []byte) (_ []byte, ok bool) {
	size, packed, ok := cutUvarint(packed)
	if !ok || size > maxValue {
		return nil, false
	}
	buf = slices.Grow(buf, int(size))
	end := len(buf) + int(size)
	for len(packed) > 0 && len(buf) <= end {
		token := packed[0]
		if index := int(token) - firstWord; index >= 0 && index < len(dictionary) {
			buf, packed = append(buf, dictionary[index]...), packed[1:]
			continue
		}
		var data []byte
		if data, packed, ok = cutData(token, key, packed[1:]); !ok {
			return nil, false
		}
		if token == keyDigits || token >= firstHex {
			buf = hex.AppendEncode(buf, data)
		} else {
			buf = append(buf, data...)
		}
	}
	return buf, len(buf) == end
}

// cutData returns the bytes of a token that is not a word, given those after its first one.
func cutData(token byte, key, after []byte) (data, rest []byte, ok bool) {
	var n uint64
	switch {
	case token >= firstWord:
		return nil, nil, false
	case token >= firstHex:
		n, ok = uint64(token-firstHex)+1, true
	case token > longLiteral:
		n, ok = uint64(token-longLiteral), true
	case token == longLiteral:
		n, after, ok = cutUvarint(after)
	case len(after) >= 2 && int(after[0])+int(after[1]) <= len(key):
		return key[after[0]:][:after[1]], after[2:], true
	}
	if !ok || n > uint64(len(after)) {
		return nil, nil, false
	}
	return after[:n], after[n:], true
}

func cutUvarint(b []byte) (number uint64, rest []byte, ok bool) {
	number, n := binary.Uvarint(b)
	return number, b[max(n, 0):], n > 0
}
