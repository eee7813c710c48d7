package seal

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"fmt"
)

// SaltSize is the length of the salt of SaltedCipher.
const SaltSize = 16

const saltedLabel = "weir/idem-seal"

// SaltedCipher returns the cipher for one salt. Each salt is random and used once, so a
// constant nonce is safe.
func SaltedCipher(key string, salt []byte) (cipher.AEAD, error) {
	k, err := hkdf.Key(sha256.New, []byte(key), salt, saltedLabel, 32)
	if err != nil {
		return nil, fmt.Errorf("seal: derive: %w", err)
	}
	block, err := aes.NewCipher(k)
	if err != nil {
		return nil, fmt.Errorf("seal: cipher: %w", err)
	}
	aead, err := cipher.NewGCM(block)
	if err != nil {
		return nil, fmt.Errorf("seal: cipher: %w", err)
	}
	return aead, nil
}
