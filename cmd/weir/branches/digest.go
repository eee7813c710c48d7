package branches

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"

	"github.com/weir-store/weir/core/environments/branch"
)

// digestLength is the number of digits in the value of --state.
const digestLength = 32

var digestPattern = regexp.MustCompile(fmt.Sprintf(`^[0-9a-f]{%d}$`, digestLength))

// pinnedState returns the state of a change that a digest covers, and that a merge with --state sends. Nodes of
// earlier releases have no field state.
func pinnedState(c *branch.Change) string { return cmp.Or(c.FieldState, c.State) }

// digestOf returns the value of --state for all changes of a branch.
func digestOf(changes []*branch.Change) string {
	sum := sha256.New()
	for _, c := range changes {
		_, _ = fmt.Fprintln(sum, c.ID, pinnedState(c), c.Hidden, len(c.Conflicts), c.ProposedBy) // a hash has no errors
	}

	return hex.EncodeToString(sum.Sum(nil))[:digestLength]
}
