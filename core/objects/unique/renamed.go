package unique

import (
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// A constraint reads whichever path of a renamed field is present. After a change of the entries, an object that has
// only another path than the constraint therefore has the wrong row, or none. A review corrects these rows.
//
// It is not a new build, which would forget the correct rows meanwhile, and would end the constraint at a duplicate.

// searchedSets is the number of enforced sets that one step of a search looks at.
const searchedSets = 250

// Renaming has the fields of a type whose paths a command has changed, as they were and as they are.
type Renaming struct {
	Type   string        `cbor:"1,keyasint"`
	Fields rename.Fields `cbor:"2,keyasint"`
}

// FollowRenames is contract.Wiring.Renamed. Any number of organizations can have constraints for the type, so it leaves
// the search for them to the leader.
func FollowRenames(tx *op.Tx, typ string, changed rename.Fields) {
	if !Exist(tx) {
		return
	}

	var org urn.ID
	if state.OrZero(work.Find(tx, "", tx.Revision())).ConstraintID != "" {
		org = objects.OfferedOrg // a rollback in this command has begun a build; no constraint has this organization
	}

	w := state.OrZero(work.Find(tx, string(org), tx.Revision()))
	all := append(slices.Clip(w.Renamings), Renaming{typ, changed})
	work.Put(tx.Tx, &Work{OrgID: org, Build: tx.Revision(), Renamings: all})
}

// concerns reports whether the work is a search that starts a review of a constraint.
func (w *Work) concerns(c *Constraint) bool {
	return c.Build < w.Build && slices.ContainsFunc(w.Renamings, func(r Renaming) bool {
		isRenamed := func(names []string) bool { return r.Fields.Aliases(names) != nil }

		return r.Type == c.Type && slices.ContainsFunc(c.Members, isRenamed)
	})
}

// search starts the reviews of some constraints. One that is being built gets its review after that.
func (w *Work) search(tx *op.Tx) {
	sets := state.Take(enforced.Scan(tx, state.Range{Prefix: enforced.Key(), After: w.position()}), searchedSets)
	for _, set := range sets {
		state.Charge(tx, (1+len(set.Constraints))*state.RecordWork)
		for i := range set.Constraints {
			if c := &set.Constraints[i]; w.concerns(c) {
				c.planReview(tx)
			}
		}
	}

	if len(sets) < searchedSets {
		work.Delete(tx.Tx, work.Key(string(w.OrgID), w.Build))
		return
	}

	last := sets[len(sets)-1]
	w.Position = hex.EncodeToString(enforcedKey(last.Type, last.OrgID))
	work.Put(tx.Tx, w)
}

func (c *Constraint) planReview(tx *op.Tx) {
	w := &Work{OrgID: c.OrgID, Build: c.Build, ConstraintID: c.ID(), Review: tx.Revision()}
	if c.Status == Building {
		w.Position = state.OrZero(work.Find(tx, string(c.OrgID), c.Build)).Position
	}

	work.Put(tx.Tx, w)
}

// review adds an object to the step of a review if its row is wrong. A later write has corrected that itself.
func (p *planner) review(was *objects.Header, in *BuildInput) error {
	h, ok := objects.Find(p.v.Now, was.ID)
	if !ok || h.Version != was.Version || h.Lifecycle != objects.Active {
		return nil
	}

	content := p.walk.Content(h.ID, h.Version)
	d, err := p.c.valuesDigest(p.v.Sealer, p.c.values(p.v.Now, content))
	if d.in(p.c.rangeOf(h)) != state.OrZero(byHolder.Find(p.v.Now, p.c.Build, h.ID)).Digest {
		in.Items = append(in.Items, BuildItem{h.ID, h.Version, d})
	}

	return err
}

// correct applies a step of a review. Its digests have no range, which an adoption may have changed since the plan.
func (c *Constraint) correct(tx *op.Tx, w *Work, in *BuildInput) {
	if in.Review != w.Review {
		return
	}

	state.Charge(tx, len(in.Items)*3*state.RecordWork)
	for _, item := range in.Items {
		h, ok := objects.Find(tx, item.ID)
		if !ok || h.Version != item.Version || h.Lifecycle != objects.Active || h.HomeID != "" {
			continue
		}

		if other := c.take(tx, h.ID, item.Digest.in(c.rangeOf(h)), false); other != "" {
			c.release(tx, h.ID)
			w.Duplicates = withDuplicates(w.Duplicates, other, h.ID)
		}
	}

	if in.Next != "" {
		w.Position = in.Next
		work.Put(tx.Tx, w)

		return
	}

	work.Delete(tx.Tx, work.Key(string(w.OrgID), w.Build))
	c.noteDuplicates(tx, w.Duplicates)
}

// noteDuplicates stores the result of a review, unless the constraint has it.
func (c *Constraint) noteDuplicates(tx *op.Tx, ids []urn.ID) {
	if slices.Equal(c.Duplicates, ids) {
		return
	}

	before := *c
	c.Duplicates = ids
	c.Cause = ""
	if ids != nil {
		c.Cause = Duplicate
	}

	c.save(tx, "update", &before)
}

// HasDuplicates reports whether a review has found equal values under the active constraint, and some may be left.
func (c *Constraint) HasDuplicates(v *op.View) bool {
	if c.Status != Active {
		return false
	}

	return len(c.Duplicates) >= maxDuplicates-1 || slices.ContainsFunc(c.Duplicates, func(id urn.ID) bool {
		h, ok := objects.Find(v.Now, id)

		return ok && c.differsFromRow(v, h)
	})
}

// listedAs returns the constraint as a list shows it: building until its review has ended, and without duplicates that
// are gone.
func (c *Constraint) listedAs(v *op.View) *Constraint {
	if c.Status != Active || v.Past() {
		return c
	}

	shown := *c
	if c.awaitsReview(v) {
		shown.Status = Building
	}

	if !shown.HasDuplicates(v) {
		shown.Cause = ""
		shown.Duplicates = nil
	}

	return &shown
}

// awaitsReview reports whether some rows may be from before a change of the entries.
func (c *Constraint) awaitsReview(v state.View) bool {
	started := state.OrZero(work.Find(v, string(c.OrgID), c.Build)).Review != 0
	_, planned := state.First(state.Where(work.Under(v, ""), func(w *Work) bool { return w.concerns(c) }))

	return started || planned
}
