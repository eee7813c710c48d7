package hashes

import (
	"errors"
	"strings"

	"golang.org/x/crypto/argon2"
)

const (
	maxArgon2Lanes = 64
	// maxArgon2Passes and maxArgon2Work, which is the memory in KiB times the passes, limit the time.
	maxArgon2Passes = 256
	maxArgon2Work   = 2 << 20
	// minLaneMemory is the least memory of a lane, in KiB.
	minLaneMemory = 8
)

// parseArgon2 parses the fields v=19, m=MEMORY,t=PASSES,p=LANES, the salt and the hash.
func parseArgon2(variant string, fields []string) (Hash, error) {
	bad := malformed("Argon2", "$argon2id$v=19$m=MEMORY,t=PASSES,p=LANES$SALT$HASH")
	if fields[0] == "v=16" || len(fields) == 3 && strings.HasPrefix(fields[0], "m=") {
		return Hash{}, errors.New("uses version 16 of Argon2, and only version 19 is supported")
	}
	if len(fields) != 4 || fields[0] != "v=19" {
		return Hash{}, bad
	}
	cost := parameters(fields[1], "m", "t", "p")
	memory, passes, lanes := cost["m"], cost["t"], cost["p"]
	switch {
	case len(cost) != 3 || memory < minLaneMemory*lanes:
		return Hash{}, bad
	case memory > MaxMemory:
		return Hash{}, tooCostly("the memory of Argon2 in KiB", memory, MaxMemory)
	case lanes > maxArgon2Lanes:
		return Hash{}, tooCostly("the number of lanes of Argon2", lanes, maxArgon2Lanes)
	case passes > min(maxArgon2Passes, maxArgon2Work/memory):
		return Hash{}, tooCostly("the number of passes of Argon2 with this memory", passes, min(maxArgon2Passes, maxArgon2Work/memory))
	}
	salt, sum := decode(fields[2]), decode(fields[3])
	if err := checkSizes(salt, sum); err != nil {
		return Hash{}, err
	}
	derive := argon2.IDKey
	if variant == "argon2i" {
		derive = argon2.Key
	}
	return Hash{Memory: uint32(memory), Matches: func(password string) bool {
		return equal(derive([]byte(password), salt, uint32(passes), uint32(memory), uint8(lanes), uint32(len(sum))), sum)
	}}, nil
}
