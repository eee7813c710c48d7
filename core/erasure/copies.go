package erasure

import (
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// maxPredicted is the number of objects of a subject that are read to rule out copies before the step objects.
const maxPredicted = 1000

// leavesCopies reports whether partners may keep copies of the subject's objects. No erasure waits for a partner.
func (e *Row) leavesCopies(v state.View) bool {
	_, connected := state.First(connector.All(v, ""))

	switch {
	case !connected || !feature.PartnerRecords.Enabled(v):
		return connected
	case e.PurgedAt == 0:
		return e.mayHaveCopies(v)
	case !e.KnowsCopies:
		return true
	}

	return exchange.HasUnconfirmedPurges(v, e.ID)
}

// mayHaveCopies reports whether partners may have objects that the erasure has yet to reach.
func (e *Row) mayHaveCopies(v state.View) (found bool) {
	read := 0
	visit := func(h *objects.Header) bool {
		state.Charge(v, state.RecordWork)
		read++
		found = read > maxPredicted || (h != nil && exchange.MayBeAtPartner(v, h, ""))

		return !found
	}

	if !isOrg(e.SubjectID) {
		objects.OwnedAfter(v, e.SubjectID, op.Personal, objects.Position{}, visit)
		return found
	}

	for _, h := range objects.OfOrg(v, e.SubjectID, nil) {
		if !visit(h) {
			break
		}
	}

	return found
}

// hasUnnotedCopies reports whether an object of the subject was purged earlier, and may have a copy that the erasure
// does not know of.
func hasUnnotedCopies(s *personal.Subject, erasure urn.ID, h *objects.Header) bool {
	return h.ErasedAt != 0 && !h.IsFile() && feature.PartnerRecords.Enabled(s.View) && belongs(s, h) &&
		exchange.MayBeAtPartner(s.View, h, erasure)
}
