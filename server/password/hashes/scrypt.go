package hashes

import (
	"errors"
	"math/bits"

	"golang.org/x/crypto/scrypt"
)

const (
	maxScryptBlock, maxScryptParallel = 64, 64
	// maxScryptWork limits N times r times p, and so the time.
	maxScryptWork = 1 << 22
	// djangoScryptSum is the size of Django's derived keys, in bytes.
	djangoScryptSum = 64
)

// parseScrypt parses the fields ln=LOG_N,r=R,p=P, the salt and the hash. Some libraries write n=N in place of ln.
func parseScrypt(fields []string) (Hash, error) {
	cost := parameters(fields[0], "ln", "n", "r", "p")
	n := cost["n"]
	if exponent := cost["ln"]; exponent > 0 {
		n = 1 << min(exponent, 32)
	}
	if len(fields) != 3 || len(cost) != 3 || cost["r"] == 0 || cost["p"] == 0 {
		return Hash{}, malformed("scrypt", "$scrypt$ln=LOG_N,r=R,p=P$SALT$HASH")
	}
	return newScrypt(n, cost["r"], cost["p"], decode(fields[1]), decode(fields[2]))
}

// parseDjangoScrypt parses the fields N, the salt as text, r, p and the hash.
func parseDjangoScrypt(fields []string) (Hash, error) {
	if len(fields) != 5 || number(fields[2]) == 0 || number(fields[3]) == 0 {
		return Hash{}, malformed("scrypt", "scrypt$N$SALT$R$P$HASH")
	}
	sum := decode(fields[4])
	if err := checkDjangoSum(sum, djangoScryptSum); err != nil {
		return Hash{}, err
	}
	return newScrypt(number(fields[0]), number(fields[2]), number(fields[3]), []byte(fields[1]), sum)
}

func newScrypt(n, r, p uint64, salt, sum []byte) (Hash, error) {
	memory := n * r / 8 // 128 bytes for each block, in KiB
	switch {
	case n < 2 || bits.OnesCount64(n) != 1:
		return Hash{}, errors.New("has an N of scrypt that is not a power of two above 1")
	case r > maxScryptBlock:
		return Hash{}, tooCostly("r of scrypt", r, maxScryptBlock)
	case p > maxScryptParallel:
		return Hash{}, tooCostly("p of scrypt", p, maxScryptParallel)
	case memory > MaxMemory:
		return Hash{}, tooCostly("the memory of scrypt in KiB", memory, MaxMemory)
	case n*r*p > maxScryptWork:
		return Hash{}, tooCostly("the product of N, r and p of scrypt", n*r*p, maxScryptWork)
	}
	if err := checkSizes(salt, sum); err != nil {
		return Hash{}, err
	}
	return Hash{Memory: uint32(memory), Matches: func(password string) bool {
		derived, err := scrypt.Key([]byte(password), salt, int(n), int(r), int(p), len(sum))
		return err == nil && equal(derived, sum)
	}}, nil
}
