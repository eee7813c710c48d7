package template

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
)

// The limits on the history that isForeign reads.
const (
	maxVersions = 1000
	maxBytes    = 4 << 20
)

// isForeign reports whether a version, whose content is data, may contain input of another principal than the caller. Its author does not
// decide that, because a patch, a restore and a rollback copy the changes of others into a version of the caller.
func isForeign(v *op.View, h *objects.Header, x *objects.Version, data canon.Value) bool {
	number := h.NumberOf(x)
	if h.IsDraft() || !isAuthor(&v.Caller, x) || number > maxVersions { // the own history of a draft omits the authors of its base
		return true
	}
	before, size := canon.Value{Kind: canon.Object}, uint64(0)
	for n := uint64(1); n < number; n++ {
		earlier, after, ok := load(v, h, n)
		if !ok {
			return true
		}
		size += earlier.Size
		if size > maxBytes || !isAuthor(&v.Caller, earlier) && remains(before, after, data) {
			return true
		}
		before = after
	}
	return false
}

// isAuthor reports whether the caller wrote a version. An agent or an impersonator is not the user for whom it acts.
func isAuthor(c *op.Caller, x *objects.Version) bool {
	return x.CreatedBy == c.Actor() && x.OnBehalfOf == c.OnBehalfOf()
}

// remains reports whether a part of the change from before to after is still in effect in now. An absent member counts as null.
func remains(before, after, now canon.Value) bool {
	if after.Kind != canon.Object || now.Kind != canon.Object || before.Kind != canon.Object && len(now.Members) == 0 {
		return after.Equal(now) && !after.Equal(before)
	}
	set := func(m canon.Member) bool {
		was, _ := before.Get(m.Name)
		is, _ := now.Get(m.Name)
		return remains(was, m.Value, is)
	}
	removed := func(m canon.Member) bool {
		_, kept := after.Get(m.Name)
		is, _ := now.Get(m.Name)
		return !kept && remains(m.Value, canon.Value{}, is)
	}
	return slices.ContainsFunc(after.Members, set) || slices.ContainsFunc(before.Members, removed)
}
