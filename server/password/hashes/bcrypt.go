package hashes

import (
	"crypto/sha256"
	"encoding/hex"
	"regexp"

	"golang.org/x/crypto/bcrypt"
)

const (
	maxBcryptCost = 15
	// bcryptBytes is the part of a password that bcrypt reads.
	bcryptBytes = 72
	// bcryptMemory is the size of the state of Blowfish, in KiB.
	bcryptMemory = 5
)

var bcryptForm = regexp.MustCompile(`^\$2[aby]\$(\d\d)\$[./A-Za-z0-9]{53}$`)

// parseBcrypt parses $2b$COST$ with the salt and the hash. The variants 2a, 2b and 2y are equal for passwords in UTF-8. With
// digested, the hash is of the SHA-256 of the password, in hexadecimal digits.
func parseBcrypt(text string, digested bool) (Hash, error) {
	match := bcryptForm.FindStringSubmatch(text)
	if len(match) < 2 || number(match[1]) < uint64(bcrypt.MinCost) {
		return Hash{}, malformed("bcrypt", "$2b$COST$ and 53 characters, with a cost from 04 on")
	}
	if cost := number(match[1]); cost > maxBcryptCost {
		return Hash{}, tooCostly("the cost of bcrypt", cost, maxBcryptCost)
	}
	return Hash{Memory: bcryptMemory, Matches: func(password string) bool {
		key := []byte(password)
		if digested {
			sum := sha256.Sum256(key)
			key = hex.AppendEncode(nil, sum[:])
		}
		return bcrypt.CompareHashAndPassword([]byte(text), key[:min(len(key), bcryptBytes)]) == nil
	}}, nil
}
