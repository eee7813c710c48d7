package badgerdb

import (
	"bytes"
	"encoding/binary"
	"math"
)

// A packed value is its length as a uvarint, followed by tokens. The first byte of a token is
//
//	00      a part of the row's key; its offset and its length follow, one byte each
//	01      the same, standing for its hexadecimal digits
//	02      a uvarint and that many bytes follow
//	03..1F  1 to 29 bytes follow
//	20..3F  1 to 32 bytes follow, which stand for their hexadecimal digits
//	40..FF  a word of the dictionary
//
// Digits are in lower case.
const (
	keyBytes    = 0x00
	keyDigits   = 0x01
	longLiteral = 0x02
	firstHex    = 0x20
	firstWord   = 0x40
	maxHexBytes = firstWord - firstHex
	// Shorter matches would save nothing, because the bytes after them need another token.
	minWord    = 4
	minDigits  = 8
	minKeyPart = 8
)

// The dictionary must not have more words than there are tokens.
const _ = uint(0x100 - firstWord - len(dictionary))

// appendPacked appends the packed form of a row's value to buf. It can be longer than the value.
func appendPacked(buf, key, value []byte) []byte {
	buf = binary.AppendUvarint(buf, uint64(len(value)))
	key = key[:min(len(key), math.MaxUint8)]
	if inKey, inValue, n := sharedPart(key, value); n > 0 {
		buf = append(appendTokens(buf, key, value[:inValue]), keyBytes, byte(inKey), byte(n))
		value = value[inValue+n:]
	}
	return appendTokens(buf, key, value)
}

// sharedPart finds the last part of a key near the start of its value: most rows repeat their ID, and an index repeats
// the key of its row. It returns the positions and the length, which is 0 if there is no such part.
func sharedPart(key, value []byte) (inKey, inValue, n int) {
	const textEnd, near = 2, 128 // a text in a key has two bytes after it
	inKey = len(key) - textEnd - minKeyPart
	if inKey < 0 {
		return 0, 0, 0
	}
	inValue = bytes.Index(value[:min(len(value), near)], key[inKey:inKey+minKeyPart])
	if inValue < 0 {
		return 0, 0, 0
	}
	for inKey > 0 && inValue > 0 && key[inKey-1] == value[inValue-1] {
		inKey, inValue = inKey-1, inValue-1
	}
	return inKey, inValue, len(commonPrefix(key[inKey:], value[inValue:]))
}

func appendTokens(buf, key, value []byte) []byte {
	done := 0 // the bytes before it have tokens
	for at := nextCandidate(value, 0, 0); at < len(value); at = nextCandidate(value, max(done, at+1), done) {
		rest := value[at:]
		if index, ok := wordAt(rest); ok {
			buf = append(appendLiteral(buf, value[done:at]), firstWord+index)
			done = at + len(dictionary[index])
		} else if n := digitsAt(rest); n >= minDigits {
			buf = appendDigits(appendLiteral(buf, value[done:at]), key, rest[:n])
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
	case longLiteral+n < firstHex:
		buf = append(buf, byte(longLiteral+n))
	default:
		buf = binary.AppendUvarint(append(buf, longLiteral), uint64(n))
	}
	return append(buf, literal...)
}

func appendDigits(buf, key, digits []byte) []byte {
	var packed [maxHexBytes]byte
	n := len(digits) / 2
	for i := range packed[:n] {
		packed[i] = digitValues[digits[2*i]]<<4 | digitValues[digits[2*i+1]]
	}
	if inKey := bytes.Index(key, packed[:n]); inKey >= 0 {
		return append(buf, keyDigits, byte(inKey), byte(n))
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
