package references

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/urn"
)

// Check verifies the references that a change sets, and stores those that restrict or cascade.
func Check(tx *op.Tx, c *objects.Mutation) error {
	declared := contract.ReferencesOf(tx, c.After.Type, c.After.OrgID)
	if len(declared) == 0 {
		return nil
	}

	c.ChargeParse(tx)
	x := newComparison(tx, c, declared)
	differences, err := x.ask(tx)
	if err != nil || c.Draft {
		return err
	}

	for i := range differences {
		if err := x.admit(tx, &x.declared[i], &differences[i]); err != nil {
			return err
		}
	}

	if takesPart(c.After) {
		return x.store(tx, differences)
	}
	return nil
}

// A new object of a branch can still be rejected or discarded, which no reference could restrict.
var targetInBranch = fault.Reason("reference-into-branch",
	"the data refer to a new object of a branch, which is not live yet; merge that object first, or together with this change")

// admit returns an error unless the caller may set the added values of a reference. In a change that cannot be refused for them, it
// removes the values from the difference instead.
func (x *comparison) admit(tx *op.Tx, d *contract.Declared, diff *difference) error {
	h := x.change.After
	isDraft := h.IsDraft()
	if isDraft {
		h, _ = objects.Find(tx, h.OriginalID)
	}

	setter := tx.Caller.ID
	if tx.Caller.AllData {
		setter = h.OwnerID
	}

	for i := 0; x.verifies && i < len(diff.Added); i++ {
		id := objectID(diff.Added[i])
		target, ok := d.Target(tx.View(), id, h.OrgID)
		if !ok || !d.MeetsOwned(tx, tx.Time(), setter, h, target) {
			return x.refuse(tx, d, id)
		}
		if home := target.HomeID; home.IsBranch() && home != x.change.After.HomeID && !slices.Contains(tx.Promoted, id) {
			return fault.New(fault.ValidationFailed, "%s", targetInBranch).With("path", d.Path).With("target_id", string(id))
		}
	}

	if d.OnDelete != contract.Cascade || len(diff.Added) == 0 || x.before == nil || isDraft { // the merge of a draft makes this check
		return nil
	}
	// Otherwise an editor could delete the object by deleting a target of its own.
	err := op.Require(objects.Delete.Operation, tx.View(), objects.DeleteInput{ID: h.ID})
	if x.verifies {
		return err
	}
	if err != nil { // the value is restored, and does not cascade
		diff.Added = nil
	}
	return nil
}

// store applies the differences to the row of the object. It drops the links of references that are no longer declared.
func (x *comparison) store(tx *op.Tx, differences []difference) error {
	h, was := x.change.After, &referrer{}
	if x.before != nil {
		was = currentRow(tx, x.change.Before)
	}

	next := &referrer{ID: h.ID, Version: h.Version, LinkedLate: was.LinkedLate}
	for i, diff := range differences {
		d := &x.declared[i]
		if d.OnDelete == contract.Keep {
			continue
		}

		left, err := x.nextRemainder(tx, was, d, &diff)
		if err != nil {
			return err
		}

		next.Remainders = append(next.Remainders, left...)
		kept, err := x.keptTargets(tx, was, d)
		if err != nil {
			return err
		}
		if targets := diff.applyTo(kept); len(targets) > 0 {
			next.Links = append(next.Links, linkOf(d, targets))
		}
	}

	next.charge(tx)
	next.store(tx, h)
	return nil
}

// applyTo returns the sorted targets after the change.
func (diff *difference) applyTo(targets []urn.ID) []urn.ID {
	targets = slices.Clone(targets)
	for _, removed := range diff.Removed {
		if at, found := slices.BinarySearch(targets, objectID(removed)); found {
			targets = slices.Delete(targets, at, at+1)
		}
	}
	for _, added := range diff.Added {
		targets = append(targets, objectID(added))
	}
	slices.Sort(targets)
	return slices.Compact(targets)
}
