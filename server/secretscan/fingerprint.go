package secretscan

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/hex"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/weir-store/weir/core/slicesx"
)

const (
	// window is the length of the shortest form, and of the prefix that the rolling hash looks for.
	window = 12
	// minBits is the least length × log2(different characters) of a value that has a fingerprint.
	minBits = 40
	// format is the first byte of a fingerprint.
	format = 1
)

// digest is a truncated HMAC-SHA256.
type digest [16]byte

// hasher computes the keyed hashes of forms and texts.
type hasher struct {
	// base is the odd base of a polynomial hash modulo 2^64. Its collisions cost an HMAC, and never cause a match.
	base uint64
	key  []byte
}

// newHasher returns the hasher for a key of 32 bytes.
func newHasher(key []byte) hasher {
	return hasher{base: binary.BigEndian.Uint64(key) | 1, key: key[8:]}
}

// extend returns the polynomial hash of a text that follows one with the hash sum.
func (h hasher) extend(sum uint64, text string) uint64 {
	for i := range len(text) {
		sum = (sum + uint64(text[i])) * h.base
	}
	return sum
}

// power returns base^n.
func (h hasher) power(n int) uint64 {
	result := uint64(1)
	for square := h.base; n > 0; n, square = n>>1, square*square {
		if n&1 == 1 {
			result *= square
		}
	}
	return result
}

func (h hasher) digest(text string) digest {
	mac := hmac.New(sha256.New, h.key)
	mac.Write([]byte(text))
	return digest(mac.Sum(nil))
}

// fingerprint returns nil for a value that could be ordinary text. Otherwise it returns, for each form, the length, the polynomial
// hashes of the first 12, 24, 48, … bytes and of the whole, and the digest.
func (h hasher) fingerprint(value string) []byte {
	value = strings.TrimSpace(strings.TrimPrefix(value, "\uFEFF"))
	if !distinctive(value) {
		return nil
	}
	out := []byte{format}
	for _, form := range forms(value) {
		out = binary.BigEndian.AppendUint32(out, uint32(len(form)))
		for n := window; n <= len(form); n *= 2 {
			out = binary.BigEndian.AppendUint64(out, h.extend(0, form[:n]))
		}
		d := h.digest(form)
		out = append(binary.BigEndian.AppendUint64(out, h.extend(0, form)), d[:]...)
	}
	return out
}

func distinctive(value string) bool {
	different := map[rune]bool{}
	for _, r := range value {
		different[r] = true
	}
	n := utf8.RuneCountInString(value)
	return n >= window && float64(n)*math.Log2(float64(len(different))) >= minBits
}

// forms returns the texts to look for. Percent encoding and JSON escapes have too many variants, so the scan decodes them instead.
func forms(value string) []string {
	digits := hex.EncodeToString([]byte(value))
	all := []string{value, joinLines(value), strings.ReplaceAll(value, " ", "+"), digits, strings.ToUpper(digits)}
	for offset := range 3 {
		// Inside a longer text, the characters at both ends also depend on the neighboring bytes.
		shifted := append(make([]byte, offset), value...)
		from, to := (offset*8+5)/6, len(shifted)*8/6
		all = append(all, base64.RawStdEncoding.EncodeToString(shifted)[from:to], base64.RawURLEncoding.EncodeToString(shifted)[from:to])
	}
	return slices.DeleteFunc(slicesx.SortUnique(all), func(form string) bool { return len(form) < window })
}

var joinLines = strings.NewReplacer("\r", "", "\n", "").Replace
