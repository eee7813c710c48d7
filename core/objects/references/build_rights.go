package references

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// No check has seen the values from before a declaration, so any user can have stored any ID. A build links only those
// that a write would have accepted.

// couldBeSet reports whether the owner of a referrer could set a value now, or its author could when it wrote it. The
// second case covers editors, deleted targets, and owners that are suspended or have left the organization.
func (p *planner) couldBeSet(h, target *objects.Header, past *history) bool {
	v := p.walk.View
	owner := viewOf(v, h.OwnerID)
	_, byOwner := p.declared.Target(owner, target.ID, h.OrgID)
	byOwner = byOwner && h.Accepted(v, v.Time) && p.declared.MeetsOwned(v, v.Time, h.OwnerID, h, target)

	cascades := p.declared.OnDelete == contract.Cascade
	if byOwner && !cascades {
		return true
	}

	x := past.versionThatSet(target.ID)
	author := cmp.Or(x.OnBehalfOf, x.CreatedBy)

	// Otherwise an editor could delete the object by deleting a target of its own.
	needsDelete := cascades && x.Number > 1 && author != h.OwnerID
	if byOwner && !needsDelete {
		return true
	}

	allowed := false
	v.AtRevision(p.revisionOf(x), func(then state.View) {
		may := func(action string, need op.Level, id urn.ID) bool {
			return viewOf(v, author).DecideAt(then, x.CreatedAt, action, need, op.Object(id)).Allowed
		}

		meetsOwned := func(principal urn.ID) bool {
			at := func(id urn.ID) *objects.Header { return state.OrZero(objects.Find(then, id)) }

			return p.declared.MeetsOwned(then, x.CreatedAt, principal, at(h.ID), at(target.ID))
		}

		if principal, ok := identity.Find(then, author); ok && principal.Holds(then, x.CreatedAt, op.WriteData) {
			allowed = byOwner || meetsOwned(h.OwnerID) // it acts as any owner
			return
		}

		allowed = byOwner || (may("read", op.Read, target.ID) && meetsOwned(author))
		allowed = allowed && (!needsDelete || may("delete", op.Admin, h.ID))
	})

	return allowed
}

// viewOf returns the view of a task for a principal, with public access.
func viewOf(v *op.View, principal urn.ID) *op.View {
	as := v.WithPublicIn(op.AnyScope)
	as.Caller = op.Caller{ID: principal}
	as.IgnoresBlocks = true

	return as
}

// history searches the versions of an object for its current values. It reads each version at most once, so the work
// that a user can cause is limited by the content that the user has stored.
type history struct {
	planner *planner
	object  *objects.Header
	current []urn.ID
	// found has, by the number of a version, the current values that it contains.
	found map[uint64][]urn.ID
}

func (p *planner) historyOf(h *objects.Header, values []contract.Occurrence) *history {
	return &history{planner: p, object: h, current: slicesx.Map(values, contract.Occurrence.ID)}
}

// has reports whether a version has one of the current values.
func (past *history) has(version uint64, target urn.ID) bool {
	if past.found == nil {
		past.found = map[uint64][]urn.ID{}
	}

	found, ok := past.found[version]
	if !ok {
		past.planner.walk.Charge(1)
		values, _ := past.planner.valuesIn(past.object.ID, version)
		all := slicesx.SortUnique(slicesx.Map(values, contract.Occurrence.ID))
		found = slices.DeleteFunc(slices.Clone(past.current), func(id urn.ID) bool {
			_, present := slices.BinarySearch(all, id)
			return !present
		})
		past.found[version] = found
	}

	return slices.Contains(found, target)
}

// versionThatSet returns a version that has a current value, and follows none that has it. That is the first version
// for most objects. For others it bisects the history.
func (past *history) versionThatSet(target urn.ID) *objects.Version {
	h := past.object
	without := uint64(1)
	with := h.Version
	if with > 1 && past.has(1, target) {
		with = 1
	}

	for with-without > 1 {
		if middle := without + (with-without)/2; past.has(middle, target) {
			with = middle
		} else {
			without = middle
		}
	}

	x, _ := objects.FindVersion(past.planner.walk.View, h.ID, with) // has or visit has read it

	return x
}

// revisionOf returns the revision of the command that wrote a version.
func (p *planner) revisionOf(x *objects.Version) uint64 {
	return p.walk.FirstRevision(p.walk.View.Revision(), func(past state.View) bool {
		return state.OrZero(objects.Find(past, x.ObjectID)).Version >= x.Number
	})
}
