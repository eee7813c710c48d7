package grants

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/backfill"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// OfferID returns the target of the audit entries with which a receiver answers the offer of an object.
func (h *Held) OfferID(object urn.ID, to *Receiver) urn.ID { return offerID(object, h.Name, to) }

// ChangedAt reports whether a revision has changed the access that the data of an object give.
func ChangedAt(v *op.View, revision uint64, h *objects.Header) (changed bool) {
	if _, used := PolicyOf(v.Now, h.Type); !used {
		return false
	}

	changed = true
	v.AtRevision(revision-1, func(before state.View) {
		v.AtRevision(revision, func(after state.View) { changed = !load(after, h.ID).equal(load(before, h.ID)) })
	})

	return changed
}

// Verify returns the declarations for which the current row of an object differs from its data. It skips those that a
// build has yet to apply, and content that the view cannot open.
func Verify(v *op.View, object urn.ID) (differing []*Declaration) {
	h, ok := objects.Find(v.Now, object)
	if !ok || !Applies(v.Now, h.Type, "") || !takesPart(h) || h.ErasedAt != 0 {
		return nil
	}

	p, _ := PolicyOf(v.Now, h.Type)
	data, f := canon.Parse(backfill.Content(v, h.ID, h.Version))
	e, err := newEvaluator(v.Now, v.Now, p)
	if f != nil || err != nil {
		return nil
	}

	stored := load(v.Now, h.ID)
	built := state.OrZero(builds.Find(v.Now, h.Type)).Completed
	for i, result := range e.results(h, data) {
		d := &p.Declarations[i]
		if d.Evaluated <= built && !stored.agrees(v.Now, d, h, &result) {
			differing = append(differing, d)
		}
	}

	return differing
}

// agrees reports whether the row has the result of a declaration.
func (r *row) agrees(v state.View, d *Declaration, h *objects.Header, want *Result) bool {
	got := r.entryOf(d.Name)
	if got.Since != d.Since {
		got = &entry{}
	}

	sameCondition := got.Holds == want.Holds || d.Inherits() // the admission of a target depends on past rights
	if len(got.Receivers) > 0 && (!sameCondition || r.OrgID != h.OrgID || r.Type != h.Type) {
		return false
	}

	ids := want.receivers(v, d, h)
	isExtra := func(to Receiver) bool { return !slices.Contains(ids, to.ID) && !slices.Contains(want.IDs, to.ID) }
	isMissing := func(id urn.ID) bool {
		_, has := got.receiver(id)

		return !has && (!d.IsToPrincipals() || couldReceiveAt(v, id, h))
	}

	return !slices.ContainsFunc(got.Receivers, isExtra) && !slices.ContainsFunc(ids, isMissing)
}

// couldReceiveAt reports whether a principal is older than the last write of an object. An ID that named no principal
// then gives nothing.
func couldReceiveAt(v state.View, id urn.ID, h *objects.Header) bool {
	p, _ := identity.Peek(v, id) // receivers has found it
	written, ok := objects.FindVersion(v, h.ID, h.Version)

	return ok && p.CreatedAt < written.CreatedAt
}

// Named is Target for any object that the reference names, whatever its type and its organization are.
func Named(v state.View, h *objects.Header) (*objects.Header, bool) {
	for held := range Of(v, h) {
		if held.Inherits() {
			return objects.Find(v, held.Receivers[0].ID)
		}
	}

	return nil, false
}
