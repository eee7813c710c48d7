package canon

import "crypto/sha256"

// HMAC returns the HMAC-SHA256 of the concatenated parts. It has the same result as crypto/hmac, but
// allocates no memory, which makes it several times as fast for short messages.
func HMAC(key []byte, parts ...[]byte) (sum [sha256.Size]byte) {
	var pad [sha256.BlockSize]byte
	if len(key) > len(pad) {
		sum = sha256.Sum256(key)
		key = sum[:]
	}
	copy(pad[:], key)
	for i := range pad {
		pad[i] ^= 0x36
	}
	h := sha256.New()
	h.Write(pad[:])
	for _, part := range parts {
		h.Write(part)
	}
	h.Sum(sum[:0])
	for i := range pad {
		pad[i] ^= 0x36 ^ 0x5C
	}
	h.Reset()
	h.Write(pad[:])
	h.Write(sum[:])
	h.Sum(sum[:0])
	return sum
}
