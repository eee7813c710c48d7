package badgerdb

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"slices"
)

// A packed value is its length as a uvarint, followed by tokens. The first byte of a token is
//
//	00      a uvarint and that many bytes follow
//	01..1F  that many bytes follow
//	20..3F  1 to 32 bytes follow, which stand for their hexadecimal digits in lower case
//	40..FF  a word of the dictionary
const (
	longLiteral = 0x00
	firstHex    = 0x20
	firstWord   = 0x40
	maxHexBytes = firstWord - firstHex
	// Shorter words and runs of digits would save nothing, because the bytes after them need another token.
	minWord   = 4
	minDigits = 8
)

// The dictionary must not have more words than there are tokens.
const _ = uint(0x100 - firstWord - len(dictionary))

// appendPacked appends the packed form of a value to buf. It can be longer than the value.
func appendPacked(buf, value []byte) []byte {
	buf = binary.AppendUvarint(buf, uint64(len(value)))
	done := 0 // the bytes before it have tokens
	for at := 0; at+minWord <= len(value); {
		rest := value[at:]
		if index, ok := wordAt(rest); ok {
			buf = append(appendLiteral(buf, value[done:at]), firstWord+index)
			done = at + len(dictionary[index])
		} else if n := digitsAt(rest); n >= minDigits {
			buf = appendDigits(appendLiteral(buf, value[done:at]), rest[:n])
			done = at + n
		}
		// The steps grow while nothing matches, so that a long ciphertext costs little.
		at = max(done, at+1+(at-done)>>7)
	}
	return appendLiteral(buf, value[done:])
}

func appendLiteral(buf, literal []byte) []byte {
	switch n := len(literal); {
	case n == 0:
		return buf
	case n < firstHex:
		buf = append(buf, byte(n))
	default:
		buf = binary.AppendUvarint(append(buf, longLiteral), uint64(n))
	}
	return append(buf, literal...)
}

func appendDigits(buf, digits []byte) []byte {
	buf = append(buf, byte(firstHex+len(digits)/2-1))
	for i := 0; i+1 < len(digits); i += 2 {
		buf = append(buf, digitValues[digits[i]]<<4|digitValues[digits[i+1]])
	}
	return buf
}

// digitsAt returns the number of hexadecimal digits at the start of b that fit into one token.
func digitsAt(b []byte) int {
	n, limit := 0, min(len(b), 2*maxHexBytes)
	for n < limit && digitValues[b[n]] != notADigit {
		n++
	}
	return n &^ 1
}

const notADigit = 0xFF

var digitValues = func() (values [256]byte) {
	for i := range values {
		values[i] = notADigit
	}
	for value, digit := range "0123456789abcdef" {
		values[digit] = byte(value)
	}
	return values
}()

// wordAt returns the index of the longest word at the start of b, which has at least minWord bytes.
func wordAt(b []byte) (index byte, ok bool) {
	for _, index := range wordsByHash[hashStart(b)] {
		if word := dictionary[index]; len(b) >= len(word) && string(b[:len(word)]) == word {
			return index, true
		}
	}
	return 0, false
}

const hashBits = 11

// hashStart returns a hash of the first minWord bytes.
func hashStart(b []byte) uint32 { return binary.LittleEndian.Uint32(b) * 0x9E3779B1 >> (32 - hashBits) }

// wordsByHash has the indexes of the words by their hashStart, longest first.
var wordsByHash = func() (table [1 << hashBits][]byte) {
	for index, word := range dictionary {
		indexes := &table[hashStart([]byte(word))]
		*indexes = append(*indexes, byte(index))
		slices.SortFunc(*indexes, func(a, b byte) int { return cmp.Compare(len(dictionary[b]), len(dictionary[a])) })
	}
	return table
}()

// appendUnpacked appends the value of a packed form to buf. It reports whether the form is valid.
func appendUnpacked(buf, packed []byte) (_ []byte, ok bool) {
	size, packed, ok := cutUvarint(packed)
	if !ok || size > maxValue {
		return nil, false
	}
	buf = slices.Grow(buf, int(size))
	end := len(buf) + int(size)
	for len(packed) > 0 && len(buf) <= end {
		token := packed[0]
		packed = packed[1:]
		n := uint64(token) // the number of bytes that follow
		switch {
		case token >= firstWord:
			if int(token-firstWord) >= len(dictionary) {
				return nil, false
			}
			buf = append(buf, dictionary[token-firstWord]...)
			continue
		case token >= firstHex:
			n -= firstHex - 1
		case token == longLiteral:
			n, packed, ok = cutUvarint(packed)
		}
		if !ok || n > uint64(len(packed)) {
			return nil, false
		}
		if token >= firstHex {
			buf = hex.AppendEncode(buf, packed[:n])
		} else {
			buf = append(buf, packed[:n]...)
		}
		packed = packed[n:]
	}
	return buf, len(buf) == end
}

func cutUvarint(b []byte) (number uint64, rest []byte, ok bool) {
	number, n := binary.Uvarint(b)
	return number, b[max(n, 0):], n > 0
}
