package references

import (
	"fmt"
	"iter"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxNamed is the number of referrers that a refusal names.
	maxNamed = 10
	// appliedSearch is the number of referrers that a command examines itself. If none of them counts, the rehearsal examines
	// rehearsedSearch of them, so that private objects of others neither slow the log nor use up the budget of the deleter.
	appliedSearch   = 32
	rehearsedSearch = 100_000
)

var isReferenced = fault.Reason("reference-restricts", "other objects refer to this one with on_delete restrict; delete them or change their references first")

var hasHiddenReferrers = fault.Reason("reference-restricts-hidden",
	"objects that you cannot read refer to this one with on_delete restrict; an owner of the organization gets their IDs")

// unnamed stands for all referrers that count, and whose IDs the caller must not learn.
const unnamed urn.ID = ""

// InUse is the objects.Check.Applies of CheckDelete.
func InUse(v state.View, _ string, _ urn.ID) bool { return inUse(v) }

// CheckDelete refuses the deletion of an object while a referrer restricts it for the caller.
func CheckDelete(tx *op.Tx, c *objects.Mutation) error {
	v, target := tx.View(), c.Before
	if !takesPart(target) || c.After.IsDraft() { // the merge checks it, and may delete the referrers too
		return nil
	}
	state.Charge(tx, 2*state.RecordWork)
	found, complete := restricting(v, target, appliedSearch)
	if len(found) == 0 && !complete {
		var err error
		if found, err = askRestricting(tx, target); err != nil {
			return err
		}
	}
	if len(found) == 0 {
		return nil
	}

	found = slices.DeleteFunc(found, func(id urn.ID) bool { return id == unnamed })
	if len(found) == 0 {
		return fault.New(fault.PreconditionFailed, "%s", hasHiddenReferrers)
	}

	f := fault.New(fault.PreconditionFailed, "%s", isReferenced)
	if objects.HasReadScope(v, target.ID) {
		f = f.With("referrers", slicesx.Strings(found))
	}
	return f
}

// askRestricting returns the result of a long search from the basis. It misses a referrer that is set after the rehearsal.
func askRestricting(tx *op.Tx, target *objects.Header) (found []urn.ID, _ error) {
	question := op.Subject{}.Question("restrict", string(target.ID), strconv.FormatUint(target.Version, 10))
	answer, err := tx.Ask(question, func(*op.Rehearsal) ([]byte, error) {
		found, _ := restricting(tx.View(), target, rehearsedSearch)
		return state.MustMarshal(found), nil
	})
	if err != nil {
		return nil, err
	}
	if err := state.Unmarshal(answer, &found); err != nil {
		return nil, fmt.Errorf("references: decode an answer: %w", err)
	}
	return found, nil
}

// restricting returns some referrers that keep the caller of v from deleting a target. It examines a limited number, and reports whether
// these were all.
func restricting(v *op.View, target *objects.Header, limit int) (found []urn.ID, complete bool) {
	state.AsExempt(v.Now, func() {
		for r := range candidates(v, target) {
			if limit == 0 || len(found) == maxNamed {
				return
			}
			limit--
			if name, counts := r.restricts(v, target); counts && !slices.Contains(found, name) {
				found = append(found, name)
			}
		}
		complete = true
	})
	return found, complete
}

// candidates returns the referrers that may restrict a target. For a personal one they have its owner. In an organization the
// caller's come first.
func candidates(v *op.View, target *objects.Header) iter.Seq[*referrer] {
	if target.OrgID == "" {
		return byTarget.Under(v, target.ID, contract.Restrict, string(target.OwnerID))
	}
	return func(yield func(*referrer) bool) {
		for r := range byTarget.Under(v, target.ID, contract.Restrict, string(v.Caller.ID)) {
			if !yield(r) {
				return
			}
		}
		for r := range byTarget.Under(v, target.ID, contract.Restrict) {
			if r.OwnerID != v.Caller.ID && !yield(r) {
				return
			}
		}
	}
}

// restricts reports whether the referrer counts for the caller. name is its ID, or unnamed.
func (r *referrer) restricts(v *op.View, target *objects.Header) (name urn.ID, counts bool) {
	h, declared := r.binding(v, target, contract.Restrict)
	if len(declared) > 0 && h.Accepted(v, v.Time) && isVisible(v.WithoutOffers(), h, declared) {
		return r.ID, true
	}

	if target.OrgID == "" || !slices.ContainsFunc(declared, contract.Declared.CountsAllReferrers) {
		return unnamed, false
	}

	if contract.OwnsOrg(v, target.OrgID) {
		return r.ID, true
	}

	return unnamed, true
}

// Restricting returns the referrers with on_delete restrict that the caller of a query can read, whether or not they
// count for it. The target can be deleted.
func Restricting(v *op.View, target *objects.Header) iter.Seq[*objects.Header] {
	return func(yield func(*objects.Header) bool) {
		reader := v.WithPublicIn(op.AnyScope)
		left := rehearsedSearch
		for r := range byTarget.Under(v.Now, target.ID, contract.Restrict) {
			h, declared := r.binding(v.Now, target, contract.Restrict)
			if len(declared) > 0 && isVisible(reader, h, declared) && !yield(h) {
				return
			}

			left--
			if left == 0 {
				return
			}
		}
	}
}

// isVisible reports whether the caller can read an object, and the path of one of some references in it.
func isVisible(v *op.View, h *objects.Header, declared []contract.Declared) bool {
	if !v.Decide("read", op.Read, op.Object(h.ID)).Allowed {
		return false
	}
	mask := v.Mask(h.ID)
	return slices.ContainsFunc(declared, func(d contract.Declared) bool { return !mask.Affects(d.Names) })
}
