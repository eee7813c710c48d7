package unique

import (
	"cmp"
	"slices"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/backfill"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

var unfinished = backfill.Queue[Work]{
	Space: workSpace,
	Scan:  work.Scan,
	Place: func(w *Work) (urn.ID, key.Key) { return w.OrgID, work.Key(string(w.OrgID), w.Build) },
}

// Turns selects unfinished work in turn. The zero value is ready.
type Turns struct{ backfill.Turns }

// Next returns the work whose turn it is; false if there is none.
func (t *Turns) Next(v state.View) (*Work, bool) { return unfinished.Next(v, &t.Turns) }

// Tenant returns the organization of the constraint; empty for the cluster.
func (w *Work) Tenant() urn.ID { return w.OrgID }

// Plan returns the next step. v must have a Sealer.
func (w *Work) Plan(v *op.View) (in BuildInput, err error) {
	in = BuildInput{OrgID: w.OrgID, Build: w.Build, ConstraintID: string(w.ConstraintID), After: w.Position}
	c, ok := find(v, w.ConstraintID)
	if !ok {
		return in, nil
	}

	if c.Status == Active {
		in.Review = w.Review
	}

	v.AtRevision(c.Revision, func(created state.View) {
		p := &planner{c: c, v: v, created: created}
		p.walk = backfill.Walk{View: v, Type: c.Type, OrgID: c.OrgID, Began: cmp.Or(in.Review, c.Build)}
		in.Next, err = p.walk.Run(w.Position, func(h *objects.Header) (bool, error) { return p.add(h, &in) })
	})

	return in, err
}

// planner reads the objects of one step.
type planner struct {
	c    *Constraint
	v    *op.View
	walk backfill.Walk
	// created is the state at the creation of the constraint. A restart begins the build later.
	created state.View
}

// add adds an object to the step if it has values, and reports whether the step ends with it.
func (p *planner) add(h *objects.Header, in *BuildInput) (full bool, err error) {
	if in.Review == 0 && p.c.OrgID != "" && p.private(h.ID) {
		in.Items = nil
		in.Unreadable = true

		return true, nil
	}

	if h.Lifecycle != objects.Active {
		return false, nil
	}

	if in.Review != 0 {
		err = p.review(h, in)
		return len(in.Items) == batchSize, err
	}

	d, err := p.c.digest(p.v, h, p.walk.Content(h.ID, h.Version))
	if d != (digest{}) {
		in.Items = append(in.Items, BuildItem{h.ID, h.Version, d})
	}

	return len(in.Items) == batchSize, err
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
	isDeleted := func(past state.View) bool { return objects.LastDeletion(past, id) == last }

	return p.walk.FirstRevision(p.c.Revision, isDeleted) - 1
}

// masked reports whether a redaction rule hides a path of the constraint in an object from the caller.
func (c *Constraint) masked(v *op.View, object urn.ID) bool {
	return slices.ContainsFunc(c.Members, v.Mask(object).Affects)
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
