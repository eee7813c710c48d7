package branch

import (
	"cmp"
	"math"
	"slices"

	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// itemWork is the price of an item, without its writes, its content and its access decisions.
const itemWork = 12 * state.RecordWork

// merger is one call of Merge.
type merger struct {
	tx      *op.Tx
	in      *MergeInput
	branch  *environments.Environment
	results []MergeResult
	// written is the size of the changed data.
	written uint64
	// indexes has the position of each item. digest caches digestOfInput.
	indexes map[urn.ID]int
	digest  string
	// applied counts the successful steps, and named the referrers in their results.
	applied, named int
}

func newMerger(tx *op.Tx, in *MergeInput, branch *environments.Environment) *merger {
	m := &merger{tx: tx, in: in, branch: branch, results: make([]MergeResult, len(in.Items)), indexes: map[urn.ID]int{}}
	for i, item := range in.Items {
		m.indexes[item.ID] = i
	}

	return m
}

// step is an item that has passed the checks which precede its writes.
type step struct {
	proposal
	index int
	// result is the value of MergeResult.Result, and merge is set for a draft that is not rejected.
	result string
	merge  *objects.Merge
	// destination is set for a new object, and cascade for a deletion.
	destination destination
	cascade     reviewedCascade
}

// order lists the results in the order of their steps: an update can refer to a new object, and drop a reference to a deleted one.
var order = []string{Rejected, Unchanged, Created, Changed, Deleted}

func (m *merger) run() error {
	var steps []*step
	for i, item := range m.in.Items {
		m.results[i].ID = item.ID
		s, err := m.plan(i)
		if err == nil {
			steps = append(steps, s)
		} else if err := m.refuse(i, err); err != nil {
			return err
		}
	}
	slices.SortStableFunc(steps, func(a, b *step) int { return cmp.Compare(slices.Index(order, a.result), slices.Index(order, b.result)) })
	for _, s := range steps { // objects can exchange their unique values, or take them from a deleted one
		if s.result == Changed || s.result == Deleted {
			unique.Release(m.tx, s.original.ID)
		}
		if s.result == Created {
			m.tx.Promoted = append(m.tx.Promoted, s.object.ID)
		}
	}
	defer func() { m.tx.Promoted = nil }()

	steps, err := m.checkReviewer(steps)
	if err != nil {
		return err
	}

	if err := m.applyAll(steps); err != nil {
		return err
	}
	if slices.ContainsFunc(steps, func(s *step) bool { return s.result != Rejected }) {
		m.branch.MarkPromoted(m.tx)
	}
	return nil
}

// refuse returns the error of an item. A dry run reports it in the result instead.
func (m *merger) refuse(index int, err error) error {
	f, ok := fault.Of(err)
	switch {
	case !ok || m.tx.Outdated:
		return err
	case m.in.DryRun:
		m.results[index].Code = string(f.Code)
		return nil
	case len(f.Items) == 1 && f.Items[0].Pointer == "/level":
		return err
	}
	_ = f.With("object_id", string(m.in.Items[index].ID)) // err wraps or equals f
	return op.AtItem(err, "items", index)
}

// plan checks that an item is the reviewed change, and that the caller may make it.
func (m *merger) plan(index int) (*step, error) {
	tx, item := m.tx, m.in.Items[index]
	state.Charge(tx, itemWork)
	if err := tx.RequireLevel("read", op.Read, op.Object(item.ID)); err != nil {
		return nil, err
	}

	if feature.ReviewedMerges.Enabled(tx) {
		item.State, _ = splitState(item.State)
	}

	p, ok := findProposal(tx.View(), m.branch.ScopeID, item.ID)
	isReviewed, err := p.hasFieldState(tx, ok, item.State)
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, fault.New(fault.VersionConflict, "the branch has no change of this object; it may have been merged or rejected, so review the branch again")
	case !isReviewed && item.State != "" && item.State != p.state(false) && item.State != p.state(true):
		return nil, fault.New(fault.VersionConflict, "the draft or the object has changed since the review; review it again")
	case item.Resolve == ResolveReject:
		return &step{proposal: p, index: index, result: Rejected}, nil
	case p.original == nil:
		return m.planNew(&step{proposal: p, index: index, result: Created})
	}

	merge, err := p.object.PlanMerge(tx, p.original, resolutions[item.Resolve])
	if err != nil {
		return nil, err
	}
	s := &step{proposal: p, index: index, result: p.change(), merge: merge}
	if merge.Effects == 0 {
		s.result = Unchanged
	}
	if err := s.checkRights(tx); err != nil {
		return nil, err
	}

	return s, m.planCascade(s)
}

// planNew is plan for a new object that is not rejected.
func (m *merger) planNew(s *step) (*step, error) {
	v := m.tx.View()
	if s.hasHiddenFiles(v, math.MaxInt) {
		return nil, objects.HiddenChanges(s.object.ID)
	}

	hides, err := s.object.HidesValues(m.tx, v.Mask(s.object.ID))
	if err != nil {
		return nil, err
	}

	if hides {
		return nil, objects.HiddenChanges(s.object.ID)
	}

	if err := op.Require(flow.Promote.Operation, v, flow.PromoteInput{}); err != nil {
		return nil, err
	}

	return s, m.planDestination(s)
}

// checkRights returns an error unless the caller could make the changes of the original with its own calls.
func (s *step) checkRights(tx *op.Tx) error {
	id := s.original.ID
	for _, call := range []struct {
		effect    change.Effect
		operation *op.Operation
		input     any
	}{
		{change.Restore, objects.Restore.Operation, objects.RestoreInput{ID: id}},
		{change.Update, objects.Update.Operation, objects.UpdateInput{ID: id}},
		{change.Delete, objects.Delete.Operation, objects.DeleteInput{ID: id}},
	} {
		if s.merge.Effects&call.effect == 0 {
			continue
		}
		if err := op.Require(call.operation, tx.View(), call.input); err != nil {
			return err
		}
	}
	return nil
}

// applyAll applies the steps. A reference can restrict one deletion until another one is made, so those that it refuses are tried again,
// in reverse order, until none succeeds.
func (m *merger) applyAll(steps []*step) error {
	for len(steps) > 0 {
		var waiting []*step
		var errs []error
		for _, s := range steps {
			err := m.tx.Attempt(func() error { return m.apply(s) })
			switch {
			case err == nil:
			case s.result == Deleted && fault.Is(err, fault.PreconditionFailed):
				waiting, errs = append(waiting, s), append(errs, err)
			default:
				if err := m.refuse(s.index, err); err != nil {
					return err
				}
			}
		}
		if len(waiting) == len(steps) {
			for i, s := range waiting {
				if err := m.refuse(s.index, errs[i]); err != nil {
					return err
				}
			}
			return nil
		}
		slices.Reverse(waiting)
		steps = waiting
	}
	return nil
}

// checkCascade refuses a deletion that cascades, unless the review has shown that. It follows the earlier steps, which can add referrers.
func (m *merger) checkCascade(s *step, result *MergeResult) (err error) {
	if s.result != Deleted {
		return nil
	}

	if feature.ReviewedMerges.Enabled(m.tx) {
		result.Referrers, err = m.checkReferrers(s)
		return err
	}

	if m.in.Items[s.index].State == s.state(true) || !(references.Preview{}).Cascades(m.tx.View(), s.original.ID) {
		return nil
	}
	return fault.New(fault.VersionConflict,
		"the deletion would also delete objects that refer to this one, which the review has not shown; merge the other changes first, and review it again")
}

// apply makes the writes of a step, and sets its result.
func (m *merger) apply(s *step) error {
	state.Charge(m.tx, itemWork)
	result := MergeResult{ID: m.in.Items[s.index].ID, Allowed: true, Result: s.result}
	switch s.result {
	case Rejected:
		s.object.Delete(m.tx, objects.ReasonRejected)
	case Created:
		if err := m.promote(s, &result); err != nil {
			return err
		}
	default:
		if err := m.checkCascade(s, &result); err != nil {
			return err
		}
		h, size, err := s.merge.Apply(m.tx)
		if err != nil {
			return err
		}
		if m.written+size > MaxBytes {
			return fault.New(fault.PayloadTooLarge, "one merge can change at most %d bytes of data; merge fewer items at once", MaxBytes).With("limit", int64(MaxBytes))
		}
		m.written += size
		if s.result == Changed {
			result.Version = h.Version
		}
	}

	m.results[s.index] = result
	m.applied++

	return nil
}
