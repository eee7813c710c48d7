// Package backfill plans the steps in which the leader applies a new guard, such as a unique constraint or a reference,
// to the objects that exist already. Replicas never run this code: they get the planned steps.
package backfill

import (
	"encoding/hex"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// stepWork limits the planning of one step. An object or a seek costs 1, and each 2 KiB of content 1 more.
const stepWork = 2000

// Walk reads the objects of one step, and limits the work for them.
type Walk struct {
	// View is the current state. It must have a Sealer.
	View *op.View
	// Type and OrgID select the objects. An empty OrgID selects all of the type.
	Type  string
	OrgID urn.ID
	// Began is the revision at which the build began. The walk has the objects as they were then, so that a transfer
	// cannot move one past its position.
	Began uint64

	work int
}

// Run calls visit for the objects after a position, deleted ones included, until the step is full. It returns the
// position for the next step; empty after the last object. Positions are keys in hexadecimal.
func (w *Walk) Run(after string, visit func(h *objects.Header) (full bool, err error)) (next string, err error) {
	start, _ := hex.AppendDecode(nil, []byte(after)) // an earlier call has encoded it
	w.View.AtRevision(w.Began, func(began state.View) {
		for position, h := range objects.OfType(began, w.Type, w.OrgID, start) {
			full := false
			if h != nil && !h.IsImport() && h.HomeID == "" {
				if full, err = visit(h); err != nil {
					return
				}
			}

			w.work++
			if full || w.work >= stepWork {
				next = hex.EncodeToString(position)
				return
			}
		}
	})

	return next, err
}

// Charge adds work to the step, in the units of an object.
func (w *Walk) Charge(work int) { w.work += work }

// Content is the function Content, and adds its work to the step.
func (w *Walk) Content(object urn.ID, version uint64) op.JSON {
	content := Content(w.View, object, version)
	w.work += len(content) >> 11

	return content
}

// Content returns the unmasked content of a version of any time; nil if it was erased or is damaged. Only the current
// state has all versions.
func Content(v *op.View, object urn.ID, version uint64) op.JSON {
	x, _ := objects.FindVersion(v.Now, object, version)
	content, _, _ := x.Unmasked(v)

	return content
}

// FirstRevision returns the first revision of a condition that holds from then until a later revision, the last one.
func (w *Walk) FirstRevision(last uint64, holds func(past state.View) bool) uint64 {
	before := uint64(1)
	first := last
	for ; first-before > 1; w.work++ {
		middle := before + (first-before)/2
		w.View.AtRevision(middle, func(past state.View) {
			if holds(past) {
				first = middle
			} else {
				before = middle
			}
		})
	}

	return first
}
