package hashes

import (
	"crypto/pbkdf2"
	"crypto/sha1" // other systems have used it
	"crypto/sha256"
	"crypto/sha512"
	"hash"
	"strings"
)

// maxIterations limits the iterations for all blocks of a derived key together.
const maxIterations = 5_000_000

// digestOf returns the hash function that the name of an algorithm ends with. SHA-1 is the default of PBKDF2.
func digestOf(algorithm string) func() hash.Hash {
	switch {
	case strings.HasSuffix(algorithm, "sha256"):
		return sha256.New
	case strings.HasSuffix(algorithm, "sha512"):
		return sha512.New
	}
	return sha1.New
}

// parsePBKDF2 parses the fields i=ITERATIONS,l=LENGTH, the salt and the hash. The length is optional, and Passlib writes only the
// number of iterations.
func parsePBKDF2(algorithm string, fields []string) (Hash, error) {
	bad := malformed("PBKDF2", "$pbkdf2-sha256$i=ITERATIONS$SALT$HASH")
	if len(fields) != 3 {
		return Hash{}, bad
	}
	cost, sum := parameters(fields[0], "i", "l"), decode(fields[2])
	iterations := max(cost["i"], number(fields[0]))
	if iterations == 0 || cost["l"] != 0 && cost["l"] != uint64(len(sum)) {
		return Hash{}, bad
	}
	return newPBKDF2(digestOf(algorithm), iterations, decode(fields[1]), sum)
}

// parseDjangoPBKDF2 parses the iterations, the salt as text, and the hash.
func parseDjangoPBKDF2(hasher string, fields []string) (Hash, error) {
	if len(fields) != 3 || number(fields[0]) == 0 {
		return Hash{}, malformed("PBKDF2", hasher+"$ITERATIONS$SALT$HASH")
	}
	digest, sum := digestOf(hasher), decode(fields[2])
	if err := checkDjangoSum(sum, digest().Size()); err != nil {
		return Hash{}, err
	}
	return newPBKDF2(digest, number(fields[0]), []byte(fields[1]), sum)
}

func newPBKDF2(digest func() hash.Hash, iterations uint64, salt, sum []byte) (Hash, error) {
	if err := checkSizes(salt, sum); err != nil {
		return Hash{}, err
	}
	size := digest().Size()
	blocks := uint64((len(sum) + size - 1) / size)
	if iterations > maxIterations/blocks {
		return Hash{}, tooCostly("the number of iterations of PBKDF2", iterations, maxIterations/blocks)
	}
	return Hash{Matches: func(password string) bool {
		derived, err := pbkdf2.Key(digest, password, salt, int(iterations), len(sum))
		return err == nil && equal(derived, sum)
	}}, nil
}
