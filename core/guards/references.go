package guards

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// awaitsNewValues reports whether the on_delete of a reference has an effect, and only on values that are set later.
func awaitsNewValues(r contract.ObjectReference) bool {
	return r.OnDelete != contract.Keep && !r.CoversExisting()
}

// ofUnreadReferrers returns a finding for each new reference of the cluster that may leave out existing objects, unless
// found has one for it. A cluster administrator reads few objects, but may learn that a type has some.
func ofUnreadReferrers(v *op.View, c *contract.Contract, found []finding) (more []finding) {
	isNew := func(r contract.ObjectReference) bool { return awaitsNewValues(r) && r.Since == c.Version }
	if c.OrgID != "" || !mayListTypes(v) || !slices.ContainsFunc(c.References, isNew) {
		return nil
	}

	if !isUsedBefore(v, c, c.Version) || !contract.MayHaveObjects(v, c.Type) {
		return nil
	}

	for i, r := range c.References {
		x := r.Uncovered("", "/references/"+strconv.Itoa(i)+"/on_delete")
		isSame := func(other finding) bool { return other.Code == x.Code && other.Pointer == x.Pointer }
		if isNew(r) && !slices.ContainsFunc(found, isSame) {
			more = append(more, x)
		}
	}

	return more
}

// isUsedBefore reports whether the type of a contract can have had objects when a version of it was written.
func isUsedBefore(v *op.View, c *contract.Contract, version uint64) bool {
	t, used := objects.FindType(v, c.Type)
	then, ok := contract.FindVersion(v, c.ID, version)

	return used && ok && t.CreatedAt <= then.UpdatedAt
}

// ofPersonalTargets returns a finding for each reference with all_referrers whose target type has personal objects.
func ofPersonalTargets(v *op.View, c *contract.Contract) (found []finding) {
	for i, r := range c.References {
		if !r.CountsAllReferrers() {
			continue
		}

		for h := range newestObjects(v, r.Type, typedObjects) {
			if h.OrgID != "" || h.IsImport() {
				continue
			}

			found = append(found, finding{
				Code: "targets-personal", Pointer: "/references/" + strconv.Itoa(i) + "/all_referrers",
				Detail: fmt.Sprintf("all_referrers does not protect personal targets such as %s", h.ID),
				Fix:    "hand the targets and their referrers over to an organization with org.adopt",
			})

			break
		}
	}

	return found
}
