package unique

import (
	"fmt"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/backfill"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Verify compares the current values of an object with its rows under each constraint, and returns the differences. It needs
// the keyring to compare the values of an active object.
func Verify(v *op.View, object urn.ID) (problems []string) {
	h, ok := objects.Find(v.Now, object)
	if !ok || h.IsFile() {
		return nil
	}
	for _, c := range applying(v.Now, h.Type, h.OrgID) {
		if c.differsFromRow(v, h) && !c.awaitsReview(v.Now) {
			problems = append(problems, fmt.Sprintf("its values differ from its row under the unique constraint %s", c.ID()))
		}
	}
	return problems
}

// differsFromRow is Verify for one constraint.
func (c *Constraint) differsFromRow(v *op.View, h *objects.Header) bool {
	var want digest

	stored := state.OrZero(byHolder.Find(v.Now, c.Build, h.ID)).Digest
	if h.Lifecycle == objects.Active && !h.IsImport() && h.HomeID == "" {
		if v.Sealer == nil || (c.Status == Building && stored == want) {
			return false
		}

		want, _ = c.digest(v, h, backfill.Content(v, h.ID, h.Version)) // an error shows as a difference
	}

	return stored != want
}
