package badgerdb

import (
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
	for at := nextCandidate(value, 0, 0); at < len(value); at = nextCandidate(value, max(done, at+1), done) {
		rest := value[at:]
		if index, ok := wordAt(rest); ok {
			buf = append(appendLiteral(buf, value[done:at]), firstWord+index)
			done = at + len(dictionary[index])
		} else if n := digitsAt(rest); n >= minDigits {
			buf = appendDigits(appendLiteral(buf, value[done:at]), rest[:n])
			done = at + n
		}
	}
	return appendLiteral(buf, value[done:])
}

// nextCandidate returns the next position at which a word or a run of digits may begin, or the length of the value. Its steps
// grow with the distance from the last token, so that a long ciphertext costs little.
func nextCandidate(value []byte, at, done int) int {
	for ; at+minWord <= len(value); at += 1 + (at-done)>>7 {
		b := value[at : at+minWord]
		if wordsByHash.start[hashStart(b)] != 0 || digitValues[b[0]]|digitValues[b[1]]|digitValues[b[2]]|digitValues[b[3]] != notADigit {
			return at
		}
	}
	return len(value)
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
	var packed [maxHexBytes]byte
	n := len(digits) / 2
	for i := range packed[:n] {
		packed[i] = digitValues[digits[2*i]]<<4 | digitValues[digits[2*i+1]]
	}
	return append(append(buf, byte(firstHex+n-1)), packed[:n]...)
}

// digitsAt returns the even number of hexadecimal digits at the start of b that fit into one token.
func digitsAt(b []byte) int {
	n, limit := 0, min(len(b), 2*maxHexBytes)
	for n+1 < limit && digitValues[b[n]]|digitValues[b[n+1]] != notADigit {
		n += 2
	}
	return n
}

// notADigit has all bits, so the OR of several values shows whether one of them is not a digit.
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
	for token := wordsByHash.start[hashStart(b)]; token != 0; token = wordsByHash.next[token] {
		if word := dictionary[token-firstWord]; len(b) >= len(word) && string(b[:len(word)]) == word {
			return token - firstWord, true
		}
	}
	return 0, false
}

const hashBits = 13

// hashStart returns a hash of the first minWord bytes.
func hashStart(b []byte) uint32 { return binary.LittleEndian.Uint32(b) * 0x9E3779B1 >> (32 - hashBits) }

// wordLists has a linked list of the tokens of words for each hashStart, longest word first. 0 ends a list.
type wordLists struct {
	start [1 << hashBits]byte
	next  [0x100]byte
}

var wordsByHash = func() (lists wordLists) {
	for index, word := range dictionary {
		link := &lists.start[hashStart([]byte(word))]
		for *link != 0 && len(dictionary[*link-firstWord]) > len(word) {
			link = &lists.next[*link]
		}
		token := byte(firstWord + index)
		lists.next[token], *link = *link, token
	}
	return lists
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
