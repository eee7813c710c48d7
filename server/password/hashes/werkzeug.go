package hashes

import (
	"encoding/hex"
	"slices"
	"strings"
)

// parseWerkzeug parses the hashes of Flask applications: the method with its cost, the salt as text, and the hash in hexadecimal.
func parseWerkzeug(text string) (Hash, error) {
	bad := malformed("Werkzeug", "pbkdf2:sha256:ITERATIONS$SALT$HASH or scrypt:N:R:P$SALT$HASH")
	fields := strings.Split(text, "$")
	if len(fields) != 3 {
		return Hash{}, bad
	}
	method, salt := strings.Split(fields[0], ":"), []byte(fields[1])
	sum, err := hex.DecodeString(fields[2])
	if err != nil || number(method[len(method)-1]) == 0 {
		return Hash{}, bad
	}
	switch {
	case method[0] == "pbkdf2" && len(method) == 3 && slices.Contains([]string{"sha1", "sha256", "sha512"}, method[1]):
		if digest := digestOf(method[1]); len(sum) == digest().Size() {
			return newPBKDF2(digest, number(method[2]), salt, sum)
		}
	case method[0] == "scrypt" && len(method) == 4 && number(method[2]) > 0 && len(sum) == werkzeugScryptSum:
		return newScrypt(number(method[1]), number(method[2]), number(method[3]), salt, sum)
	}
	return Hash{}, bad
}

// werkzeugScryptSum is the size of Werkzeug's derived keys, in bytes.
const werkzeugScryptSum = 64
