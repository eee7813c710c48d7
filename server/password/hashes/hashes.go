// Package hashes parses Weir's own and imported password hashes, and checks passwords against them. It accepts only
// hashes whose check needs at most a few seconds and MaxMemory.
package hashes

import (
	"crypto/subtle"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// MaxMemory is the most memory that a hash may ask for, in KiB.
const MaxMemory = 256 << 10

const (
	maxLength = 512
	// minSum and maxSum limit the derived key, in bytes. Wrong passwords could match a shorter one.
	minSum, maxSum = 16, 128
)

// Hash is a parsed hash.
type Hash struct {
	// Memory is the memory that Matches needs, in KiB.
	Memory uint32
	// Matches reports whether a password, exactly as given, has this hash.
	Matches func(password string) bool
}

// Parse parses a hash. Its errors complete a sentence about the hash, and contain no part of it except its cost.
func Parse(text string) (Hash, error) {
	if len(text) > maxLength {
		return Hash{}, fmt.Errorf("is longer than %d characters", maxLength)
	}
	if IsUnusable(text) {
		return Hash{}, errors.New("marks an account without a password; omit it")
	}
	if rest, isPHC := strings.CutPrefix(text, "$"); isPHC {
		return parsePHC(rest)
	}
	if strings.HasPrefix(text, "pbkdf2:") || strings.HasPrefix(text, "scrypt:") {
		return parseWerkzeug(text)
	}
	return parseDjango(text)
}

// IsUnusable reports whether a text is the marker with which Django and Unix disable the password of an account.
func IsUnusable(text string) bool { return strings.HasPrefix(text, "!") || text == "*" }

// parsePHC parses the PHC string format and its predecessor, the format of crypt(3), after the first dollar sign.
func parsePHC(text string) (Hash, error) {
	id, rest, _ := strings.Cut(text, "$")
	fields := strings.Split(rest, "$")
	switch id {
	case "2a", "2b", "2y":
		return parseBcrypt("$"+text, false)
	case "argon2id", "argon2i":
		return parseArgon2(id, fields)
	case "scrypt":
		return parseScrypt(fields)
	case "pbkdf2", "pbkdf2-sha1", "pbkdf2-sha256", "pbkdf2-sha512":
		return parsePBKDF2(id, fields)
	}
	return Hash{}, unsupported(id)
}

// parseDjango parses the formats of django.contrib.auth.hashers, which begin with the name of the hasher.
func parseDjango(text string) (Hash, error) {
	hasher, rest, found := strings.Cut(text, "$")
	if !found {
		return Hash{}, unsupported("")
	}
	switch hasher {
	case "bcrypt", "bcrypt_sha256":
		return parseBcrypt(rest, hasher == "bcrypt_sha256")
	case "argon2":
		return parsePHC(rest)
	case "scrypt":
		return parseDjangoScrypt(strings.Split(rest, "$"))
	case "pbkdf2_sha1", "pbkdf2_sha256":
		return parseDjangoPBKDF2(hasher, strings.Split(rest, "$"))
	}
	return Hash{}, unsupported(hasher)
}

// otherAlgorithms names known algorithms that Parse refuses. An error cannot quote an unknown one, since it may be a password.
var otherAlgorithms = map[string]string{
	"1": "MD5-crypt", "5": "SHA-256-crypt", "6": "SHA-512-crypt", "y": "yescrypt", "P": "phpass", "H": "phpass",
	"2": "the first version of bcrypt", "2x": "the defective variant 2x of bcrypt", "argon2d": "Argon2d",
	"md5": "MD5", "sha1": "SHA-1", "crypt": "crypt",
}

func unsupported(id string) error {
	const supported = "use bcrypt, Argon2i, Argon2id, scrypt or PBKDF2, in the form of PHC, Django or Werkzeug"
	if name, known := otherAlgorithms[id]; known {
		return fmt.Errorf("uses %s, which is not supported; %s", name, supported)
	}
	return errors.New("has an unknown format; " + supported)
}

func malformed(algorithm, form string) error {
	return fmt.Errorf("is not a complete %s hash; it must have the form %s", algorithm, form)
}

func tooCostly(what string, value, limit uint64) error {
	return fmt.Errorf("is too costly to check: %s is %d, and the limit is %d", what, value, limit)
}

// number returns a positive number of at most 32 bits; 0 if the text is not one.
func number(text string) uint64 {
	n, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0
	}
	return n
}

// parameters parses a list such as m=8,t=1. It returns nil if a name is repeated or not allowed, or a value is not a positive number.
func parameters(list string, allowed ...string) map[string]uint64 {
	values := map[string]uint64{}
	for item := range strings.SplitSeq(list, ",") {
		name, value, _ := strings.Cut(item, "=")
		if !slices.Contains(allowed, name) || values[name] != 0 || number(value) == 0 {
			return nil
		}
		values[name] = number(value)
	}
	return values
}

// decode returns the bytes of base64 with or without padding; nil if the text is invalid. Passlib writes a period for the plus sign.
func decode(text string) []byte {
	b, err := base64.RawStdEncoding.DecodeString(strings.ReplaceAll(strings.TrimRight(text, "="), ".", "+"))
	if err != nil {
		return nil
	}
	return b
}

// checkSizes returns an error unless a salt and a derived key can be used.
func checkSizes(salt, sum []byte) error {
	switch {
	case len(salt) == 0:
		return errors.New("has a salt that is empty or not base64")
	case len(sum) < minSum || len(sum) > maxSum:
		return fmt.Errorf("does not end with %d to %d bytes in base64; check that it is complete", minSum, maxSum)
	}
	return nil
}

// checkDjangoSum returns an error unless a derived key has the size that its hasher writes. A column that was too narrow leaves less.
func checkDjangoSum(sum []byte, size int) error {
	if len(sum) != size {
		return fmt.Errorf("does not end with %d bytes in base64; check that it is complete", size)
	}
	return nil
}

func equal(a, b []byte) bool { return subtle.ConstantTimeCompare(a, b) == 1 }
