package unique

import (
	"cmp"
	"encoding/hex"
	"math"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// stepWork limits the planning of one step. An object or a seek costs 1, and each 2 KiB of content 1 more.
const stepWork = 2000

// Turns selects unfinished work so that organizations take turns, and the builds of each one do too. The zero value is ready.
type Turns struct {
	org urn.ID
	// last is the build that each organization continued last.
	last map[urn.ID]uint64
}

// Next returns the work whose turn it is; false if there is none.
func (t *Turns) Next(v state.View) (*Work, bool) {
	first, ok := state.First(work.Under(v))
	if !ok {
		t.last = nil
		return nil, false
	}
	if w, ok := state.First(work.Scan(v, state.Range{Prefix: work.Key(), After: work.Key(string(t.org), uint64(math.MaxUint64))})); ok {
		first = w
	}
	if w, ok := state.First(work.Scan(v, state.AfterPart(t.last[first.OrgID], workSpace, string(first.OrgID)))); ok {
		first = w
	}
	if t.last == nil {
		t.last = map[urn.ID]uint64{}
	}
	t.org, t.last[first.OrgID] = first.OrgID, first.Build
	return first, true
}

// Plan returns the next step. A build walks the objects as they were when it began, so a transfer cannot move one past its
// position. v must have a Sealer.
func (w *Work) Plan(v *op.View) (in BuildInput, err error) {
	in = BuildInput{OrgID: w.OrgID, Build: w.Build, ConstraintID: string(w.ConstraintID), After: w.Position}
	c, ok := find(v, w.ConstraintID)
	if !ok {
		return in, nil
	}

	if c.Status == Active {
		in.Review = w.Review
	}

	v.AtRevision(cmp.Or(in.Review, c.Build), func(began state.View) {
		v.AtRevision(c.Revision, func(created state.View) {
			err = (&planner{c: c, v: v, began: began, created: created}).plan(w, &in)
		})
	})
	return in, err
}

// planner reads the objects of one step.
type planner struct {
	c *Constraint
	v *op.View
	// began and created are the states at the start of the build and at the creation of the constraint. They differ after a restart.
	began, created state.View
	work           int
}

func (p *planner) plan(w *Work, in *BuildInput) error {
	for position, h := range objects.OfType(p.began, p.c.Type, p.c.OrgID, w.position()) {
		if h != nil && !h.IsImport() && h.HomeID == "" {
			if in.Review == 0 && p.c.OrgID != "" && p.private(h.ID) {
				in.Items, in.Unreadable = nil, true
				return nil
			}
			if err := p.add(h, in); err != nil {
				return err
			}
		}
		p.work++
		if p.work >= stepWork || len(in.Items) == batchSize {
			in.Next = hex.EncodeToString(position)
			break
		}
	}
	return nil
}

// add adds an object to the step if it has values.
func (p *planner) add(h *objects.Header, in *BuildInput) error {
	if h.Lifecycle != objects.Active {
		return nil
	}
	if in.Review != 0 {
		return p.review(h, in)
	}
	content := contentOf(p.v, h)
	p.work += len(content) >> 11
	d, err := p.c.digest(p.v, h, content)
	if d != (digest{}) {
		in.Items = append(in.Items, BuildItem{h.ID, h.Version, d})
	}
	return err
}

// private reports whether the creator of the constraint could not read the paths of an object that existed at its creation.
// A deleted object counts unless its owner deleted it: the owners of an organization can delete what they cannot read.
func (p *planner) private(id urn.ID) (private bool) {
	c := p.c
	h, ok := objects.Find(p.created, id)
	switch {
	case !ok || h.OrgID != c.OrgID || h.HomeID != "":
		return false
	case h.Lifecycle == objects.Active:
		return !c.creatorReads(p.v, p.created, id) || c.masked(c.asCreator(p.v), id)
	case objects.DeletedBy(p.created, id, h.OwnerID):
		return false
	}
	p.v.AtRevision(p.beforeDeletion(id), func(past state.View) { private = !c.creatorReads(p.v, past, id) })
	return private
}

// beforeDeletion returns the last revision before the deletion that was in effect when the constraint was created.
func (p *planner) beforeDeletion(id urn.ID) uint64 {
	last := objects.LastDeletion(p.created, id)
	before, after := uint64(1), p.c.Revision
	for ; after-before > 1; p.work++ {
		middle := before + (after-before)/2
		p.v.AtRevision(middle, func(past state.View) {
			if objects.LastDeletion(past, id) == last {
				after = middle
			} else {
				before = middle
			}
		})
	}
	return before
}

// masked reports whether a redaction rule hides a path of the constraint in an object from the caller.
func (c *Constraint) masked(v *op.View, object urn.ID) bool {
	return slices.ContainsFunc(c.Members, v.Mask(object).Affects)
}

// contentOf returns the content of the version that a header of any time names; nil if it was erased. Only the current state has all versions.
func contentOf(v *op.View, h *objects.Header) op.JSON {
	x, _ := objects.FindVersion(v.Now, h.ID, h.Version)
	content, _, _ := x.Unmasked(v)
	return content
}

// Restarts returns a step for each constraint whose digests have another key than the cluster, which was restored with a new
// keyring.
func Restarts(v *op.View) (steps []BuildInput, err error) {
	check, err := keyCheck(v.Sealer)
	if err != nil {
		return nil, err
	}
	for c := range listed.Under(v) {
		if c.enforcing() && c.KeyCheck != check {
			steps = append(steps, BuildInput{Build: c.Build, ConstraintID: string(c.ID()), KeyCheck: check})
		}
	}
	return steps, nil
}

// Exist reports whether the cluster has a constraint that checks writes.
func Exist(v state.View) bool {
	_, ok := state.First(enforced.Under(v))
	return ok
}
