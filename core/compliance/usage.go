package compliance

import (
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/stored"
)

// checkStored counts in the state that is the newest when it begins, because counters have no history. Its position is the comparison.
func checkStored(c *checkRun) (done bool) {
	if !stored.ProgressOf(c.v.Now).Complete {
		if feature.StoredBytes.Enabled(c.v.Now) {
			c.result.warning("earlier objects are still being counted, so the limits of stored_objects and stored_bytes do not apply yet; cluster.tasks shows the progress")
		}
		return true
	}

	var x stored.Comparison
	if state.Unmarshal(c.After, &x) != nil || x.Revision == 0 || x.Revision > c.v.Now.Revision() {
		x = stored.Compare(c.v.Now)
	}

	count := func(v state.View) {
		for h := range objects.After(v, x.After) {
			if c.Budget == 0 {
				return
			}
			x.Subtract(v, h)
			if !stored.HasOwner(v, h) {
				c.violation(h.ID, "its owner is missing from the owners in its organization, so org.objects omits it")
			}
			if _, ok := objects.Find(c.v, h.ID); ok { // later objects do not change the report of a revision
				c.result.Checked++
			}
			c.Budget -= int(min(h.Version, uint64(c.Budget)))
		}

		done = !x.HasMembers || subtractMembers(c, v, &x)
	}
	if x.Revision == c.v.Now.Revision() {
		count(c.v.Now)
	} else {
		c.v.AtRevision(x.Revision, count)
	}

	if done && x.Sum != 0 {
		c.result.violation("stored_objects or stored_bytes of an organization differs from its objects")
	}

	if done && x.HasMembers && x.Members != 0 {
		c.result.violation("the number of members by which an organization is charged differs from its memberships")
	}

	c.After, _ = state.Marshal(&x) // numbers and text cannot fail
	return done
}

// subtractMembers continues a comparison with the memberships, and reports whether it has reached the last one.
func subtractMembers(c *checkRun, v state.View, x *stored.Comparison) (done bool) {
	for m := range tenancy.AllMemberships(v, x.Membership) {
		if c.Budget == 0 {
			return false
		}
		x.SubtractMember(v, m)
		c.Budget--
	}
	return true
}
