package branch

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
)

// The state of a proposal is followed by a digest of its effects, if it has any that do not follow from its versions:
// the referrers of a deletion, or the audience of a proposed scope.

// stateLength is the length of both parts.
const stateLength = 32

// splitState returns the state of a proposal, and the digest of its effects, which may be empty.
func splitState(state string) (own, effects string) {
	n := min(len(state), stateLength)

	return state[:n], state[n:]
}

func digestOf(values ...any) string {
	sum := sha256.Sum256(fmt.Appendln(nil, values...))

	return hex.EncodeToString(sum[:stateLength/2])
}
