package unique

import (
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// batchSize is the number of objects or rows in one step. A failed constraint keeps maxDuplicates IDs.
const (
	batchSize     = 500
	maxDuplicates = 20
)

// Work is an unfinished build, a review or the removal of its rows, or a search.
type Work struct {
	OrgID urn.ID `cbor:"1,keyasint,omitempty"`
	Build uint64 `cbor:"2,keyasint"`
	// ConstraintID is empty for a removal.
	ConstraintID urn.ID `cbor:"3,keyasint,omitempty"`
	// Position is the key at which the last step ended, in hexadecimal.
	Position string `cbor:"4,keyasint,omitempty"`

	// Review is the revision whose objects a review walks, and Duplicates are some that it has found.
	Review     uint64   `cbor:"5,keyasint,omitempty"`
	Duplicates []urn.ID `cbor:"6,keyasint,omitempty"`
	// Renamings is set for the search for the constraints that need a review. Build is then the revision of the change.
	Renamings []Renaming `cbor:"7,keyasint,omitempty"`
}

var work = state.TableOn(workSpace, func(w *Work) []any { return []any{string(w.OrgID), w.Build} })

func (w *Work) position() key.Key {
	k, _ := hex.AppendDecode(nil, []byte(w.Position)) // the task and remove encode it
	return k
}

// begin starts a build. From here on, writes add their own values.
func (c *Constraint) begin(tx *op.Tx, keyCheck string) {
	c.Status, c.Build, c.KeyCheck = Building, tx.Revision(), keyCheck
	c.Cause = ""
	c.Duplicates = nil
	work.Put(tx.Tx, &Work{OrgID: c.OrgID, Build: c.Build, ConstraintID: c.ID()})
}

// discard ends a build, and leaves the removal of its rows to the leader.
func (c *Constraint) discard(tx *op.Tx) {
	if _, some := state.First(values.Under(tx, c.Build)); some {
		work.Put(tx.Tx, &Work{OrgID: c.OrgID, Build: c.Build})
	} else {
		work.Delete(tx.Tx, work.Key(string(c.OrgID), c.Build))
	}
}

// BuildInput is one step of a build or removal, or the restart of a build.
type BuildInput struct {
	OrgID        urn.ID      `json:"org_id,omitempty" op:"id=org" doc:"the organization of the constraint"`
	Build        uint64      `json:"build" op:"required" doc:"the revision at which the build began"`
	ConstraintID string      `json:"constraint_id,omitempty" doc:"the constraint; absent for a removal"`
	After        string      `json:"after,omitempty" doc:"the position at which the step begins"`
	Next         string      `json:"next,omitempty" doc:"the position at which it ends; absent for the last step"`
	Items        []BuildItem `json:"items,omitempty" op:"max=500" doc:"the objects that have values"`
	Unreadable   bool        `json:"unreadable,omitempty" doc:"the creator of the constraint could not read an object"`
	KeyCheck     string      `json:"key_check,omitempty" doc:"restarts the build, because the cluster has this new key"`

	Review uint64 `json:"review,omitempty" op:"schema=2,since=13" doc:"the revision at which a review of the rows began"`
}

// BuildItem is an object as it was when the build began.
type BuildItem struct {
	ID      urn.ID `json:"id" op:"required,id=obj" doc:"the object"`
	Version uint64 `json:"version" op:"required" doc:"its version"`
	Digest  digest `json:"digest" op:"required" doc:"keyed digest of its values"`
}

// Build applies a step that the leader has planned. A step that does not continue the stored progress changes nothing.
var Build = op.NewCommand(Ops, op.Spec[BuildInput, op.Nothing]{
	Name:    "build",
	Since:   feature.UniqueFields,
	Schema:  2,
	Summary: "Add existing objects to a unique constraint, or remove the rows of a former one.",
	Access:  op.Internal("update"),
	Example: BuildInput{Build: 1},
	Undo:    op.Final(NotReversible),
	Growth:  true,
}, func(tx *op.Tx, in BuildInput) (op.Nothing, error) {
	c, _ := find(tx, urn.ID(in.ConstraintID))
	w, ok := work.Find(tx, string(in.OrgID), in.Build)

	switch {
	case in.KeyCheck != "":
		if c != nil && c.enforcing() && c.KeyCheck != in.KeyCheck {
			before := *c
			c.discard(tx)
			c.begin(tx, in.KeyCheck)
			c.save(tx, "update", &before)
		}
	case !ok || string(w.ConstraintID) != in.ConstraintID || w.Position != in.After:
	case w.Renamings != nil:
		w.search(tx)
	case c == nil:
		w.remove(tx)
	case c.Status == Active:
		c.correct(tx, w, &in)
	default:
		c.advance(tx, w, &in)
	}
	return op.Nothing{}, nil
})

// advance adds the objects of a step, and ends the build if it is complete or has failed.
func (c *Constraint) advance(tx *op.Tx, w *Work, in *BuildInput) {
	before := *c
	state.Charge(tx, len(in.Items)*2*state.RecordWork)
	for _, item := range in.Items {
		c.add(tx, item)
	}

	switch {
	case in.Unreadable:
		c.Status, c.Cause = Failed, Unreadable
	case c.Duplicates != nil:
		c.Status, c.Cause = Failed, Duplicate
	case in.Next != "":
		w.Position = in.Next
		work.Put(tx.Tx, w)
		return
	default:
		c.Status = Active
		if w.Review != 0 {
			c.planReview(tx)
		} else {
			work.Delete(tx.Tx, work.Key(string(w.OrgID), w.Build))
		}
		c.save(tx, ActionActivate, &before)
		return
	}

	c.discard(tx)
	c.save(tx, ActionFail, &before)
}

// The actions of the audit entries that end a build.
const (
	ActionActivate = "activate"
	ActionFail     = "fail"
)

// add gives an existing object its values, unless a write has done so or has changed them since.
func (c *Constraint) add(tx *op.Tx, item BuildItem) {
	h, ok := objects.Find(tx, item.ID)
	if !ok || h.Version != item.Version || h.Lifecycle != objects.Active || h.HomeID != "" {
		return
	}
	if _, adopted := byHolder.Find(tx, c.Build, h.ID); adopted { // an adoption changes the range, but not the version
		return
	}
	if other := c.take(tx, h.ID, item.Digest, true); other != "" {
		c.Duplicates = withDuplicates(c.Duplicates, other, h.ID)
	}
}

// withDuplicates adds the holder of some values and another object that has them, if there is room.
func withDuplicates(ids []urn.ID, holder, other urn.ID) []urn.ID {
	if len(ids) >= maxDuplicates-1 {
		return ids
	}

	if !slices.Contains(ids, holder) {
		ids = append(ids, holder)
	}

	return append(ids, other)
}

// remove deletes a batch of rows. The position keeps the next step from reading their deletions again.
func (w *Work) remove(tx *op.Tx) {
	rows := state.Take(values.Scan(tx, state.Range{Prefix: values.Key(w.Build), After: w.position()}), batchSize)
	for _, x := range rows {
		values.Delete(tx.Tx, x.key())
	}
	if len(rows) < batchSize {
		work.Delete(tx.Tx, work.Key(string(w.OrgID), w.Build))
		return
	}
	w.Position = hex.EncodeToString(rows[len(rows)-1].key())
	work.Put(tx.Tx, w)
}
